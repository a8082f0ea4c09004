/**
 * Records when the last on-call token expires, for the alert rules. Batch tokens are not stored, so issuing one from an on-call
 * role records the time. The time is encrypted with the same key as the token, so whatever revokes the token also makes the entry
 * unreadable: a root key rotation on this cluster, on the performance primary or by an older version, even if a restore follows.
 * The associated data differs, so the entry cannot be used as a token.
 */

import { ON_CALL, onCallRoleOf } from '@holdfast/api/operator-policies';
import { fromBase64, text, toBase64Url, utf8 } from '../../../base/bytes.ts';
import type { TokenDeps } from '../../../model/tokens/deps.ts';
import { ON_CALL_EXPIRY_KEY } from '../../../model/tokens/keys.ts';
import type { TokenEntry } from '../../../model/tokens/token.ts';
import { getJson, putJson } from '../../../storage/barrier/json-entry.ts';
import type { ReadTx, Store, Tx } from '../../../storage/barrier/store.ts';
import { getRole } from './role.ts';

/**
 * `sealed` is the encrypted expiry time, and `role` is the role that issued the token. Version 0.4.0 stores no role, and knows
 * only `on-call`.
 */
type StoredExpiry = { readonly sealed: string; readonly role?: string };

export const ON_CALL_GAUGES: RegExp = /^holdfast\.on_call_token\./;
const AAD = utf8('token/on-call-expiry');
/** The expiry time that is reported when the entry can no longer be decrypted. */
const REVOKED = 0;

/**
 * Records the expiry of an on-call token. Only an orphan batch token of the root namespace counts, because a DR secondary accepts
 * no other.
 */
export async function recordOnCallExpiry(tx: Tx, deps: TokenDeps, token: TokenEntry): Promise<void> {
  const { role, type, parent, namespace, expireTime = 0 } = token;
  if (!onCallRoleOf([role]) || type !== 'batch' || parent !== '' || namespace !== undefined) return;
  if (expireTime <= ((await recordedExpiry(tx, deps)) ?? 0)) return;
  const sealed = toBase64Url(deps.cipher.seal(utf8(String(expireTime)), AAD));
  putJson(tx, ON_CALL_EXPIRY_KEY, { sealed, role } satisfies StoredExpiry);
}

/**
 * Publishes the expiry time as a gauge. Deleting the role withdraws the gauge: a cluster that no longer uses such tokens would
 * otherwise page forever.
 */
export async function gaugeOnCallExpiry(store: Pick<Store, 'read'>, deps: TokenDeps): Promise<void> {
  const expireTime = await store.read((tx) => recordedExpiry(tx, deps));
  if (expireTime === undefined) deps.env.metrics.withdraw(ON_CALL_GAUGES);
  else deps.env.metrics.gauge('holdfast.on_call_token.expiry_time', Math.floor(expireTime / 1000));
}

/** Returns the recorded expiry in ms since 1970; undefined if this cluster never issued an on-call token, or its role is deleted. */
async function recordedExpiry(tx: ReadTx, { cipher }: TokenDeps): Promise<number | undefined> {
  const stored = await getJson<StoredExpiry>(tx, ON_CALL_EXPIRY_KEY);
  if (stored === undefined || (await getRole(tx, stored.role ?? ON_CALL)) === undefined) return undefined;
  const sealed = fromBase64(stored.sealed);
  const plain = sealed && cipher.open(sealed, AAD);
  return plain === undefined ? REVOKED : Number(text(plain));
}
