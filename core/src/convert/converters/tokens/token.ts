/**
 * Converts a service token and its lease from Vault or OpenBao. Their entry holds the plaintext of the token and of its parent,
 * from which Holdfast's storage IDs are derived. `mustBeTaken` fails if a stored field is set and was never read.
 */

import { isObject } from '@holdfast/api/values';
import { withTimeTexts } from '../../../base/as-migrated.ts';
import { base62 } from '../../../base/ids.ts';
import { namespacePath, namespaceSuffixOf, withNamespaceSuffix } from '../../../base/namespace.ts';
import { mountRequestPath } from '../../../model/mounts/mount.ts';
import { putToken } from '../../../model/tokens/create.ts';
import { sanitizePolicies } from '../../../model/tokens/policies.ts';
import type { TokenEntry } from '../../../model/tokens/token.ts';
import { ensureTokenId, RANDOM_LENGTH } from '../../../model/tokens/token-text.ts';
import type { Item } from '../../contract/converter.ts';
import { Unconvertible } from '../../source/storage.ts';
import { indexCubbyhole } from './cubbyhole.ts';
import { lastRenewalOf } from './source-lease.ts';
import { type LiveToken, liveTokenIn, reportedPath } from './source-token.ts';

/** The entries of Vault before 1.0 have 0. */
const SERVICE_TYPES: readonly number[] = [0, 1];

export async function convertToken(item: Item): Promise<void> {
  const found = liveTokenIn(item);
  // A dead token is not counted. One that cannot be read fails inside its part.
  if (
    await found.then(
      (token) => token === undefined,
      () => false,
    )
  )
    return;
  await item.part(reportedPath(item.name, item.value), async () => {
    const token = await found;
    if (token === undefined) return;
    const entry = await entryOf(item, token);
    putToken(item.tx, entry);
    await indexCubbyhole(item, token, entry);
    // This refuses an `inline_policy`, and the `internal_meta` of a response that waits for a control group.
    token.stored.ignore('namespace_id', 'DisplayName', 'CreationTime', 'ExplicitMaxTTL').mustBeTaken();
  });
}

async function entryOf(item: Item, token: LiveToken): Promise<TokenEntry> {
  const { namespace } = item.mount;
  const { stored, mount } = token;
  const policies = sanitizePolicies(stored.texts('policies'), false);
  if (!SERVICE_TYPES.includes(stored.number('type'))) throw new Unconvertible('its token type is unknown');
  if (namespace !== undefined && policies.includes('root'))
    throw new Unconvertible('Holdfast has root tokens only in the root namespace');
  // OpenBao adds the suffix to an older entity ID when it reads the token.
  const suffixed = (id: string) =>
    id === '' || namespaceSuffixOf(id) === namespace?.id ? id : withNamespaceSuffix(id, namespace);
  const times = timesOf(token);
  const boundCidrs = stored.texts('bound_cidrs');
  return {
    type: 'service',
    id: await ensureTokenId(item.tx, item, token.text),
    accessor: suffixed(stored.text('accessor') || base62(item.env.entropy, RANDOM_LENGTH)),
    parent: token.parent && (await ensureTokenId(item.tx, item, token.parent)),
    policies,
    ...(namespace && { namespace }),
    path: namespacePath(namespace) + stored.text('path'),
    displayName: stored.text('display_name') || stored.text('DisplayName'),
    metadata: stored.pairs('meta'),
    ...times,
    ...limitsOf(token),
    numUses: token.numUses,
    role: stored.text('role'),
    entityId: suffixed(stored.text('entity_id')),
    // Neither product binds a token that never expires.
    boundCidrs: times.expireTime === undefined ? [] : boundCidrs,
    noIdentityPolicies: stored.flag('no_identity_policies'),
    mountPath: mount ? mountRequestPath(mount.entry) : '',
    ...(await loginOf(item, token)),
  };
}

function timesOf({ stored, lease }: LiveToken) {
  const auth = lease.object('auth');
  const second = (stored.number('creation_time') || stored.number('CreationTime')) * 1000;
  const issueTime = lease.time('issue_time') ?? second;
  const expireTime = lease.time('expire_time');
  return withTimeTexts(
    {
      // Holdfast has one time for both, and the lease may be from the next second.
      creationTime: second === 0 ? issueTime : Math.min(issueTime, second + 999),
      expireTime,
      creationTtlMs: stored.ms('ttl') || auth.ms('lease'),
      renewable: auth.flag('renewable') && expireTime !== undefined,
      lastRenewalTime: lastRenewalOf(lease, auth.ms('lease')),
    },
    {
      creationTime: lease.text('issue_time'),
      expireTime: lease.text('expire_time'),
      lastRenewalTime: lease.text('last_renewal_time'),
    },
  );
}

/**
 * Returns the token's period and TTL limits. The entry has what the token's creator asked for, and the lease what its role has
 * set. `shown` keeps the former for lookups, if they differ.
 */
function limitsOf({ stored, lease }: LiveToken) {
  const auth = lease.object('auth');
  const shown = {
    explicitMaxTtlMs: stored.ms('explicit_max_ttl') || stored.ms('ExplicitMaxTTL'),
    periodMs: stored.ms('period'),
  };
  const maxima = [shown.explicitMaxTtlMs, auth.ms('explicit_max_ttl')].filter((ms) => ms > 0);
  const explicitMaxTtlMs = maxima.length === 0 ? 0 : Math.min(...maxima);
  const periodMs = auth.has('period') ? auth.ms('period') : shown.periodMs;
  return {
    explicitMaxTtlMs,
    periodMs,
    ...((explicitMaxTtlMs !== shown.explicitMaxTtlMs || periodMs !== shown.periodMs) && { shown }),
    ...(stored.text('role') !== '' && { askedExplicitMaxTtlMs: shown.explicitMaxTtlMs }),
    ...(auth.ms('max_ttl') > 0 && { maxTtlMs: auth.ms('max_ttl') }),
  };
}

/** What an auth method needs to renew the token. */
async function loginOf(
  item: Item,
  { lease, mount }: LiveToken,
): Promise<Pick<TokenEntry, 'mountUuid' | 'groupAliases' | 'internal'>> {
  if (mount === undefined || mount.entry.type === 'token') return {};
  const [auth, whole] = [lease.object('auth'), lease.raw('auth')];
  const internal = await mount.converter?.login?.(item.at(mount), {
    internal: auth.object('internal_data'),
    metadata: auth.pairs('metadata'),
    auth: isObject(whole) ? whole : {},
  });
  return {
    mountUuid: mount.entry.uuid,
    ...(auth.has('group_aliases') && {
      groupAliases: auth.objects('group_aliases').map((alias) => alias.text('name')),
    }),
    ...(internal !== undefined && { internal }),
  };
}
