/** Keys that issuers publish as JSON Web Key Sets (RFC 7517). */

import { Outage } from '../../../base/outage.ts';
import { redactedUrl } from '../../../base/outside.ts';
import { Fault } from '../../../base/refusal.ts';
import { type Asking, membersOf, reasonOf } from './answer.ts';
import { type Page, published } from './published.ts';
import { isSignedBy, type PublicKey, type SignedToken } from './signed-token.ts';

/** Most keys that are tried for one token. A set may have more, if its keys and tokens have IDs. */
const KEYS_MAX = 100;

/** `key` reads it at its first use. */
type Listed = { readonly keyId: string | undefined; key(): readonly PublicKey[] };

const keySets = published((document, { url }, env): readonly Listed[] => {
  const { keys } = membersOf(document);
  if (!Array.isArray(keys)) throw new Fault(`${redactedUrl(url)} has no JSON Web Key Set`);
  const signing = keys.map(membersOf).filter(({ kty, use }) => kty !== undefined && use !== 'enc');
  return signing.map((jwk) => {
    const keyId = typeof jwk['kid'] === 'string' && jwk['kid'] !== '' ? jwk['kid'] : undefined;
    const read = (): readonly PublicKey[] => {
      const key = env.crypto.keys.readJwk(jwk);
      return key === undefined ? [] : [{ keyId, kind: key.kind, der: key.publicKey }];
    };
    let known: readonly PublicKey[] | undefined;
    return { keyId, key: () => (known ??= read()) };
  });
});

function keysFor({ keyId }: SignedToken, listed: readonly Listed[]): readonly PublicKey[] {
  return listed
    .filter((one) => keyId === undefined || (one.keyId ?? keyId) === keyId)
    .slice(0, KEYS_MAX)
    .flatMap((one) => one.key());
}

/** Asks for the key set now. Throws Fault with why there is none. */
export async function checkKeySet(external: Asking, page: Page): Promise<void> {
  await keySets.fetched(external, page);
}

/** Why no published key signed the token, or undefined when one did. Throws Outage while that cannot be known. */
export async function unsigned(
  external: Asking,
  token: SignedToken,
  page: Page,
): Promise<string | undefined> {
  try {
    if (await isSignedBy(external.env, token, keysFor(token, await keySets.current(external, page))))
      return undefined;
    // The issuer may have a new key since.
    const renewed = await keySets.renewed(external, page);
    if (renewed !== undefined && (await isSignedBy(external.env, token, keysFor(token, renewed))))
      return undefined;
    return 'failed to verify id token signature';
  } catch (failure) {
    const reason = reasonOf(failure);
    if (reason === undefined) throw failure;
    if (failure instanceof Outage) throw new Outage(`fetching keys: ${reason}`);
    return `fetching keys: ${reason}`;
  }
}
