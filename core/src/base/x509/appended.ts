/**
 * Decides whether a proxy's certificate header holds one client with its CAs, or two clients.
 *
 * A proxy that appends to the header puts the certificate of its client after whatever that client has sent, and such a
 * certificate may claim to be a CA. It is harmless only if its key could issue the first certificate anyway.
 *
 * A chain of valid signatures does not show that: an attacker can certify a real CA's key with a key of their own. So a signature
 * counts only on a certificate that an attacker cannot have created.
 */
import { equalConstantTime } from '../bytes.ts';
import type { Env } from '../env.ts';
import type { Certificate } from './certificate.ts';
import type { Chain } from './chain.ts';
import { isStandardKey } from './key-info.ts';
import { isSignedByAllowingSha1 } from './signature.ts';

/**
 * Returns the first of `appended` that could belong to another client. `appended` are the certificates after the first in the
 * header. `chain` is the first certificate, followed by any of its issuers that the caller has validated. `named` are further
 * certificates that the caller trusts. It verifies at most one signature for each key that has really signed, and one that fails.
 */
export async function findUnrelatedCertificate(
  env: Pick<Env, 'crypto'>,
  appended: readonly Certificate[],
  chain: Chain,
  named: readonly Certificate[] = [],
): Promise<Certificate | undefined> {
  const known = [...chain, ...named];
  const top = chain.at(-1);
  for (const one of appended) {
    if (known.some(({ publicKey }) => equalConstantTime(publicKey, one.publicKey))) continue;
    const mayHaveSigned =
      top !== undefined && equalConstantTime(one.subject, top.issuer) && isStandardKey(one.publicKey);
    if (!mayHaveSigned || !(await isSignedByAllowingSha1(env, top, one.publicKey))) return one;
    known.push(one);
  }
  return undefined;
}
