/** Keys that issuers publish as JSON Web Key Sets (RFC 7517). */

import { Outage } from '../../base/outage.ts';
import { shownUrl } from '../../base/outside.ts';
import { Fault } from '../../base/refusal.ts';
import { type Asking, membersOf, reasonOf } from './answer.ts';
import { type Page, published } from './published.ts';
import { isSignedBy, type PublicKey, type SignedToken } from './signed-token.ts';

/** Most keys of one set: each may have to be tried. */
const KEYS_MAX = 100;

const keySets = published((document, { url }, env): readonly PublicKey[] => {
  const { keys } = membersOf(document);
  if (!Array.isArray(keys)) throw new Fault(`${shownUrl(url)} has no JSON Web Key Set`);
  return keys.slice(0, KEYS_MAX).flatMap((jwk): readonly PublicKey[] => {
    const { use, kid } = membersOf(jwk);
    const key = use === 'enc' ? undefined : env.crypto.keys.readJwk(membersOf(jwk));
    if (key === undefined) return [];
    return [
      { keyId: typeof kid === 'string' && kid !== '' ? kid : undefined, kind: key.kind, der: key.publicKey },
    ];
  });
});

/** Asks for the key set now. Throws Fault with why there is none. */
export async function checkKeySet(world: Asking, page: Page): Promise<void> {
  await keySets.fetched(world, page);
}

/** Why no published key signed the token, or undefined when one did. Throws Outage while that cannot be known. */
export async function unsigned(world: Asking, token: SignedToken, page: Page): Promise<string | undefined> {
  try {
    if (await isSignedBy(world.env, token, await keySets.current(world, page))) return undefined;
    // The issuer may have a new key since.
    const renewed = await keySets.renewed(world, page);
    if (renewed !== undefined && (await isSignedBy(world.env, token, renewed))) return undefined;
    return 'failed to verify id token signature';
  } catch (failure) {
    const reason = reasonOf(failure);
    if (reason === undefined) throw failure;
    if (failure instanceof Outage) throw new Outage(`fetching keys: ${reason}`);
    return `fetching keys: ${reason}`;
  }
}
