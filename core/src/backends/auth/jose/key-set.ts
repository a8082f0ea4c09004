/** Verifies tokens against the keys that issuers publish as JSON Web Key Sets (RFC 7517). */

import { objectOf } from '@holdfast/api/values';
import { Outage } from '../../../base/outage.ts';
import { redactedUrl } from '../../../base/outside.ts';
import { Fault } from '../../../base/refusal.ts';
import { type FetchContext, reasonOf } from './fetch.ts';
import { type DocumentSource, documentCache } from './published.ts';
import { isSignedBy, type PublicKey, type SignedToken } from './signed-token.ts';

/** The maximum number of keys tried for one token. A set may have more, if its keys and tokens have IDs. */
const KEYS_MAX = 100;

/** A key in a set. `key` parses it on first use. */
type KeySetEntry = { readonly keyId: string | undefined; key(): readonly PublicKey[] };

const keySets = documentCache((document, { url }, env): readonly KeySetEntry[] => {
  const { keys } = objectOf(document);
  if (!Array.isArray(keys)) throw new Fault(`${redactedUrl(url)} has no JSON Web Key Set`);
  const signing = keys.map(objectOf).filter(({ kty, use }) => kty !== undefined && use !== 'enc');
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

function keysFor({ keyId }: SignedToken, listed: readonly KeySetEntry[]): readonly PublicKey[] {
  return listed
    .filter((one) => keyId === undefined || (one.keyId ?? keyId) === keyId)
    .slice(0, KEYS_MAX)
    .flatMap((one) => one.key());
}

/** Fetches the key set now. Throws Fault with the reason on failure. */
export async function checkKeySet(external: FetchContext, page: DocumentSource): Promise<void> {
  await keySets.fetched(external, page);
}

/**
 * Verifies a token against the published keys. Returns why it failed, or undefined on success. Throws Outage while that cannot be
 * determined.
 */
export async function signatureError(
  external: FetchContext,
  token: SignedToken,
  page: DocumentSource,
): Promise<string | undefined> {
  try {
    if (await isSignedBy(external.env, token, keysFor(token, await keySets.current(external, page))))
      return undefined;
    // The issuer may have published a new key since.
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
