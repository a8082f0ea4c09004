/**
 * The certificate authorities of this machine, for connections that name none of their own. Reading them would take a quarter
 * of each start, and most servers never need them. So the first such connection has a thread read them.
 */
import { once } from 'node:events';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { createSecureContext, type SecureContext, type SecureContextOptions } from 'node:tls';
import { Worker } from 'node:worker_threads';
import { certificatesPem } from '@holdfast/api/pem';
import { Fault } from '@holdfast/core/base/refusal';

/** Gives each authority once: a machine has most of them in four places. Node.js complains about a missing folder. */
const PROGRAM = `
const { getCACertificates } = require('node:tls');
const hasFolder = require('node:fs').existsSync(process.env.SSL_CERT_DIR || '/etc/ssl/certs');
const all = ['bundled', 'extra', ...(hasFolder ? ['system'] : [])].flatMap((kind) => getCACertificates(kind));
const distinct = new Map(all.map((pem) => [pem.replace(/\\s/g, ''), pem]));
require('node:worker_threads').parentPort.postMessage([...distinct.values()]);
`;

let known: Promise<readonly string[]> | undefined;
let anonymous: Promise<SecureContext> | undefined;

/** A context that trusts them, with a client's certificate where `options` has one. After a Fault the next call tries again. */
export async function trustingMachine(options: SecureContextOptions = {}): Promise<SecureContext> {
  const authorities = await machineAuthorities();
  if (options.cert !== undefined || options.minVersion === 'TLSv1.3' || options.maxVersion !== undefined)
    return contextOf(authorities, options);
  anonymous ??= contextOf(authorities, {});
  return anonymous;
}

/** Trusts each of these certificates in their place, as Go does: also an intermediate, or that of the server itself. */
export function trusting(ca: string | readonly string[]): { ca: string; allowPartialTrustChain: true } {
  // To Node.js an empty text means every public CA.
  return { ca: [ca].flat().map(certificatesPem).join('') || 'none', allowPartialTrustChain: true };
}

/** As PEM, for a library that takes no context. */
export function machineAuthorities(): Promise<readonly string[]> {
  known ??= read();
  return known;
}

function read(): Promise<readonly string[]> {
  return once(new Worker(PROGRAM, { eval: true, name: 'authorities' }), 'message').then(
    ([authorities]) => authorities,
    (error: unknown) => {
      known = undefined;
      throw new Fault('cannot read the certificate authorities of this machine', error);
    },
  );
}

/** The option `ca` makes the same calls in one piece, which takes 40 ms. */
async function contextOf(
  authorities: readonly string[],
  options: SecureContextOptions,
): Promise<SecureContext> {
  const made = createSecureContext({ ...options, ca: [] });
  for (const authority of authorities) {
    made.context.addCACert(authority);
    await nextTurn();
  }
  return made;
}
