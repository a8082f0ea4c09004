/** The libraries of a server, which load and run on a thread. */
import { Thread } from '../threads/thread.ts';
import type { directLibraries } from './direct.ts';

/** A call takes some milliseconds, so the last one waits some seconds. An idle thread holds some 20 MB. */
const thread = new Thread<typeof directLibraries>('libraries', { callsMax: 2048, idleMsMax: 30_000 });

export const threadLibraries: typeof directLibraries = librariesOn(thread);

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
    qrModules: (...input) => thread.call('qrModules', ...input),
  };
}
