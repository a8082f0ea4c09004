/**
 * Exports the token store and the leases to Vault or OpenBao (the target). Tokens and leases are one store for the cluster, so
 * the root namespace's mount exports those of all namespaces. A token keeps working only if the operator has supplied it in the
 * `-tokens` file. Its status is `returns` if it is exported. A long token is the signed form of a service token that Vault
 * issues, and the grace is the extension that tokens and leases get after a failover or restore.
 */

import { getRole, ROLE_FIELDS, ROLES } from '../../../backends/auth/token/role.ts';
import { fromBase64, toHex } from '../../../base/bytes.ts';
import { exactNumber } from '../../../base/json.ts';
import { namespaceId } from '../../../base/namespace.ts';
import { paceOf } from '../../../base/pace.ts';
import {
  IMPORTED_BATCH_KEY,
  IMPORTED_HMAC_KEY,
  LEASE_PREFIX,
  ON_CALL_EXPIRY_KEY,
  TOKEN_PREFIX,
} from '../../../model/tokens/keys.ts';
import { JWT_KEY, type StoredKey } from '../../../model/wrapping/jwt.ts';
import type { Exporter, ExportItem, ExportSection } from '../../contract/exporter.ts';
import { decisionsOf, fieldsOf } from '../../contract/fields.ts';
import { Unconvertible } from '../../source/storage.ts';
import { TOKEN_TYPES } from '../system/mount-config.ts';
import { HMAC_KEY, WRAPPING_KEY } from './keys.ts';
import { exportLease } from './lease-export.ts';
import { TOKEN_ROLES } from './role.ts';
import { SALT } from './source-token.ts';
import { targetTokens } from './target-tokens.ts';
import { exportToken } from './token-export.ts';

const BATCH_TOKENS =
  'batch tokens and OIDC access tokens do not work on the target, so their clients must log in again; their leases are exported';

const OF_ROOT: readonly ExportSection[] = [
  rolesAt(ROLES.from),
  // Without it, the long tokens of Vault are refused.
  { keys: IMPORTED_HMAC_KEY, export: exportHmacKey, ifLeftOut: 'nothing' },
  { keys: JWT_KEY, path: '/sys/wrapping/pubkey', export: exportWrappingKey, ifLeftOut: 'nothing' },
  { keys: TOKEN_PREFIX, export: exportToken, ifLeftOut: 'nothing' },
  { keys: LEASE_PREFIX, export: exportLease, ifLeftOut: 'nothing' },
  { keys: IMPORTED_BATCH_KEY, skipped: 'the target opens batch tokens only with its own keyring' },
  { keys: ON_CALL_EXPIRY_KEY, skipped: 'it is for an alert on batch tokens, which do not return' },
  { keys: 'local/token/', skipped: 'the salt, indexes, and revocations in progress, which each token reads' },
  { keys: 'local/lease/grace', skipped: 'each token and lease gets the expiry that the grace gives it' },
  { keys: 'local/lease/', skipped: 'indexes, and revocations in progress, which each lease reads' },
];

export const tokenExporter: Exporter = {
  start,
  sections: ({ entry }) => [rolesAt(ROLES.to), ...(entry.namespace === undefined ? OF_ROOT : [])],
};

/**
 * Exports the token HMAC key, which replaces the target's own key. A root token never has the long form, so that of the target
 * still works.
 */
async function exportHmacKey(item: ExportItem): Promise<void> {
  item.put(HMAC_KEY, item.value);
}

/** Exports the key with which the target verifies the wrapping JWTs that clients hold. */
async function exportWrappingKey(item: ExportItem): Promise<void> {
  const asNumber = (name: string) => (encoded: string) => {
    const bytes = fromBase64(encoded);
    if (!bytes?.length) throw new Unconvertible('it is not a P-521 key');
    return { [name]: exactNumber(BigInt(`0x${toHex(bytes)}`)) };
  };
  item.put(
    WRAPPING_KEY,
    fieldsOf(item.json<StoredKey>(), { type: 'type', x: asNumber('x'), y: asNumber('y'), d: asNumber('d') }),
  );
}

async function exportRole(item: ExportItem): Promise<void> {
  // While roles move to the shared keys, the entry of this item may not be the one in force.
  const role = await getRole(item.tx, item.name);
  if (role === undefined) return;
  const fields = fieldsOf(role, {
    name: 'name',
    ...decisionsOf(ROLE_FIELDS),
    type: (type) => ({ token_type: TOKEN_TYPES.lastIndexOf(type) }),
    old: (old) => fieldsOf(old, decisionsOf(ROLE_FIELDS.old)),
  });
  item.put(TOKEN_ROLES + item.name, fields);
  item.verify(`roles/${item.name}`);
}

/** Builds the section for token roles. Leaving one out is safe: its tokens cannot be renewed, and nobody can create more. */
function rolesAt(keys: string): ExportSection {
  return { keys, path: 'roles/', export: exportRole, ifLeftOut: 'nothing' };
}

/** Writes the salt of a namespace's token store. In the root namespace, it also reports each supplied token that is not exported. */
async function start(item: ExportItem): Promise<void> {
  const tokens = await targetTokens(item);
  const home = item.namespaceOf(namespaceId(item.mount.entry.namespace));
  if (home !== undefined) item.put(SALT, tokens.saltOf(home));
  if (home?.namespace !== undefined) return;
  item.report('note', BATCH_TOKENS, '');
  const pace = paceOf(item.env);
  for (const [at, id] of tokens.givenIds.entries()) {
    const token = id === undefined ? undefined : await tokens.statusOf(id);
    const position = `/token ${at + 1} of the -tokens file`;
    if (token?.kind === 'left-out') item.report('loss', `not exported: ${token.reason}`, position);
    else if (token?.kind !== 'returns')
      item.report(
        'loss',
        'not exported: it is a batch token, or is unknown, expired or revoked; remove it from the file',
        position,
      );
    await pace();
  }
}
