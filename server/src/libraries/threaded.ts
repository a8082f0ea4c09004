/**
 * Runs the third-party libraries (X.509, OCSP, PGP, cron, QR codes) on a worker thread, so that loading and calling them does not
 * block requests.
 */

import { FairQueue } from '@holdfast/core/base/fair-queue';
import type { Owner } from '@holdfast/core/base/shares';
import { Thread } from '../threads/thread.ts';
import type { directLibraries } from './direct.ts';

/** An idle thread holds some 20 MB. */
const thread = new Thread<typeof directLibraries>('libraries', { callsMax: 2048, idleMsMax: 30_000 });

export const threadLibraries: typeof directLibraries = librariesOn(thread);

/**
 * A call takes some milliseconds, and the thread serves them in order. So calls from mounts are queued fairly, and reach it a few
 * at a time.
 */
const queue = new FairQueue(32);

/** The libraries for one tenant, whose calls are queued fairly against those of other tenants. */
export function librariesOf(owner: Owner): typeof directLibraries {
  return librariesOn({ call: (name, ...input) => queue.run(owner, () => thread.call(name, ...input)) });
}

/** Returns proxies that run each library function through `thread`. */
export function librariesOn(thread: Pick<Thread<typeof directLibraries>, 'call'>): typeof directLibraries {
  return {
    createAuthority: (...input) => thread.call('createAuthority', ...input),
    createLeaf: (...input) => thread.call('createLeaf', ...input),
    pgpEncrypt: (...input) => thread.call('pgpEncrypt', ...input),
    pgpFingerprint: (...input) => thread.call('pgpFingerprint', ...input),
    validatePath: (...input) => thread.call('validatePath', ...input),
    encodeProfile: (...input) => thread.call('encodeProfile', ...input),
    encodeRequestInfo: (...input) => thread.call('encodeRequestInfo', ...input),
    encodeOcspRequest: (...input) => thread.call('encodeOcspRequest', ...input),
    decodeOcspResponse: (...input) => thread.call('decodeOcspResponse', ...input),
    nextCronDate: (...input) => thread.call('nextCronDate', ...input),
    gunzip: (...input) => thread.call('gunzip', ...input),
    qrModules: (...input) => thread.call('qrModules', ...input),
  };
}
