/**
 * Converts the lease of a secret from Vault or OpenBao, under the same ID. One that has expired, or whose token is dead, is
 * converted too: its secret may still exist in a database or a cloud. It is stored as revoked, so it gets no renewal and no
 * extension after a failover, and the expiry job revokes the secret. The holder is the token that a lease belongs to. A lease
 * whose data cannot be converted is closed: it is kept in the source's form, with the mount type UNCONVERTED. `mustBeTaken` fails
 * if a stored field is set and was never read.
 */

import { isObject } from '@holdfast/api/values';
import { withTimeTexts } from '../../../base/as-migrated.ts';
import { LEASE_REVOKE_ATTEMPTS_MAX } from '../../../base/limits.ts';
import { namespacePath } from '../../../base/namespace.ts';
import { Refusal } from '../../../base/refusal.ts';
import { putSecretLease, type SecretLease } from '../../../model/leases/lease.ts';
import type { Json } from '../../../model/logical/request.ts';
import { UNCONVERTED } from '../../../model/mounts/closed.ts';
import { mountPrefix, mountRequestPath, pathInNamespace } from '../../../model/mounts/mount.ts';
import { decryptBatch } from '../../../model/tokens/imported/batch-format.ts';
import { innerToken } from '../../../model/tokens/imported/long-token.ts';
import { ensureTokenId, isBatchText } from '../../../model/tokens/token-text.ts';
import type { Item, SourceMount } from '../../contract/converter.ts';
import { Unconvertible } from '../../source/storage.ts';
import { jsonOf, Stored } from '../../source/stored.ts';
import { lastRenewalOf } from './source-lease.ts';
import { liveToken, tokenStoreOf } from './source-token.ts';

type Holder = Pick<SecretLease, 'tokenId' | 'tokenExpireTime'>;

/** Matches the key of a token's own lease, which ends in the salted token. Below a secrets engine, that is a wrapping token. */
const OF_SOURCE_TOKEN = /\/(?:[0-9a-f]{40}|h[0-9a-f]{64}(?:\.\w+)?)$/;

const OF_EXCLUDED_TOKEN =
  'Holdfast revokes this unexpired lease and its secret, because its token or an ancestor of that token is excluded';

export async function convertLease(item: Item): Promise<void> {
  const { name } = item;
  if (OF_SOURCE_TOKEN.test(name)) return;
  const mount = item.mountOf(name);
  if (mount === undefined) {
    return item.note(
      `/${name.slice(0, name.lastIndexOf('/'))}`,
      'its leases are not converted, because their mount is gone; revoke their secrets manually',
    );
  }
  const engine = item.at(mount);
  if (mount.converter === undefined && !(await engine.isClosed('')))
    return engine.note(
      '',
      'its leases are not converted, so Holdfast will not revoke their secrets; revoke them on the source',
    );
  const path = name.slice(pathInNamespace(mount.entry).length);
  await engine.part(path, async () => {
    const stored = new Stored(jsonOf(item.value));
    const token = stored.text('client_token');
    const hasEnded = item.hasPassed(expireTimeOf(stored)) || stored.text('revokeErr') !== '';
    const holder = hasEnded ? undefined : await holderOf(item, token);
    const lease = leaseOf(item, mount, stored, holder === 'excluded' ? undefined : holder);
    const internal = await internalOf(engine, mount, stored, lease).catch((error: unknown) => {
      if (!(error instanceof Unconvertible || error instanceof Refusal)) throw error;
      engine.close(path, error.message);
      return 'closed' as const;
    });
    if (internal === 'closed') {
      const kept = new Stored(jsonOf(item.value)).ignore('client_token').rest();
      return putSecretLease(item.tx, { ...lease, mountType: UNCONVERTED, internal: kept });
    }
    if (internal === undefined)
      return engine.note('', 'leases whose secrets Holdfast does not revoke are not converted');
    putSecretLease(item.tx, { ...lease, internal });
    if (holder === 'excluded') item.note(`/${name}`, OF_EXCLUDED_TOKEN);
    stored.ignore('lease_id', 'token_type', 'login_role', 'version').mustBeTaken();
  });
}

/**
 * Converts a lease's `internal_data` with its engine's converter. Returns 'closed' if it must keep the source's form, and
 * undefined if Holdfast keeps no lease for such a secret.
 */
async function internalOf(
  engine: Item,
  { converter }: SourceMount,
  stored: Stored,
  { issueTime, expireTime, tokenId, tokenExpireTime }: SecretLease,
): Promise<Json | 'closed' | undefined> {
  if (converter === undefined) return 'closed';
  if (converter.lease === undefined)
    throw new Unconvertible('Holdfast cannot revoke the secret of this lease');
  const data = stored.raw('data');
  const internal = stored.object('secret').object('internal_data').ignore('secret_type');
  const holder = tokenExpireTime === undefined ? tokenId : stored.text('client_token');
  return converter.lease(engine, {
    id: engine.name,
    issueTime,
    expireTime,
    holder,
    internal,
    data: isObject(data) ? data : {},
  });
}

/** Vault revokes a secret without an expiry at once. */
function expireTimeOf(stored: Stored): number {
  return stored.time('expire_time') ?? stored.time('issue_time') ?? 0;
}

function leaseOf(
  item: Item,
  { entry }: SourceMount,
  stored: Stored,
  holder: Holder | undefined,
): SecretLease {
  const { namespace } = entry;
  const secret = stored.object('secret').ignore('LeaseID', 'lease_id');
  const issueTime = stored.time('issue_time') ?? 0;
  const lease: SecretLease = {
    kind: 'secret',
    id: namespacePath(namespace) + item.name,
    ...(namespace && { namespace }),
    path: namespacePath(namespace) + stored.text('path'),
    tokenId: '',
    mountPath: mountRequestPath(entry),
    mountType: entry.type,
    storage: mountPrefix(entry),
    issueTime,
    expireTime: expireTimeOf(stored),
    lastRenewal: lastRenewalOf(stored, secret.ms('lease')),
    ttlMs: secret.ms('lease'),
    maxTtlMs: secret.ms('max_ttl'),
    renewable: secret.flag('renewable'),
    internal: {},
  };
  const revokeError = stored.text('revokeErr');
  const hasExpired = item.hasPassed(lease.expireTime);
  if (holder !== undefined)
    return withTimeTexts(
      { ...lease, ...holder },
      {
        issueTime: stored.text('issue_time'),
        expireTime: stored.text('expire_time'),
        lastRenewal: stored.text('last_renewal_time'),
      },
    );
  return {
    ...lease,
    expireTime: hasExpired ? lease.expireTime : (lease.lastRenewal ?? issueTime),
    revoked: true,
    attempts: 0,
    ...(revokeError !== '' && { irrevocable: true, attempts: LEASE_REVOKE_ATTEMPTS_MAX, revokeError }),
  };
}

/** Returns a lease's holder, or undefined if the token is dead. The lease of a batch token ends with it, and with its parent. */
async function holderOf(item: Item, text: string): Promise<Holder | 'excluded' | undefined> {
  if (!isBatchText(text)) {
    const token = await liveToken(item, text).catch((error: unknown) => {
      if (!(error instanceof Unconvertible)) throw error;
      // The item of the token reports this. A standby goes on without the token, and must still revoke the secret in the end.
      return { text: innerToken(text) };
    });
    if (token === 'excluded') return token;
    return token && { tokenId: await ensureTokenId(item.tx, item, token.text) };
  }
  const batch = decryptBatch(item.env.crypto, item.termKey, text);
  if (batch === undefined) throw new Unconvertible('its batch token cannot be read');
  const store = tokenStoreOf(item, batch.namespaceId);
  const mount = store?.mountOf(batch.path);
  if (store === undefined || (mount !== undefined && mount.converter === undefined)) return 'excluded';
  const parent = batch.parent === '' ? { tokenId: '' } : await holderOf(item, batch.parent);
  if (parent === 'excluded') return parent;
  return parent && { ...parent, tokenExpireTime: batch.expireTime };
}
