/**
 * Exports the lease of a secret to Vault or OpenBao (the target), under the same ID. One that has ended is exported too, because
 * its secret may still exist in a database or a cloud. It is exported as expired, and without its failed attempts, so the target
 * revokes it at once. A lease's holder is the token that it belongs to in the target. A stand-in is a random token text that no
 * client has.
 */
import { displayTime } from '../../../base/as-migrated.ts';
import { namespaceId, namespacePath, withNamespaceSuffix } from '../../../base/namespace.ts';
import { ZERO_TIME } from '../../../base/time.ts';
import { leaseAfterFailover } from '../../../model/leases/grace.ts';
import { type LeaseRow, mountUuidOf, type SecretLease } from '../../../model/leases/lease.ts';
import { pendingEndOf } from '../../../model/leases/revoke-prefix.ts';
import type { Json } from '../../../model/logical/request.ts';
import { UNCONVERTED } from '../../../model/mounts/closed.ts';
import { pathInNamespace } from '../../../model/mounts/mount.ts';
import { lastDurationMs } from '../../../model/tokens/assumed-renewal.ts';
import type { AfterFailover, TokenEntry } from '../../../model/tokens/token.ts';
import type { ExportedMount, ExportedNamespace, ExportItem } from '../../contract/exporter.ts';
import { asDuration, durationOf, fieldsOf, omitted } from '../../contract/fields.ts';
import { Unconvertible } from '../../source/storage.ts';
import { LEASES, LEASES_BY_TOKEN } from './source-lease.ts';
import { type TargetToken, type TargetTokens, targetTokens } from './target-tokens.ts';
import { SERVICE_TYPE } from './token-entry-export.ts';
import { putToken } from './token-export.ts';

type Engine = { readonly mount: ExportedMount; readonly home: ExportedNamespace };

/** A lease's expiry and its token in the target. Without a holder, the lease has ended. */
type Life = { readonly expireTime: number; readonly holder?: TargetToken };

const REVOKE_FIRST = 'the target will not revoke its secret, so revoke this lease before the export';

export async function exportLease(root: ExportItem): Promise<void> {
  const lease = root.json<LeaseRow>();
  if (lease.kind !== 'secret') return;
  const engine = (await root.once('mounts', () => mountsByUuid(root))).get(mountUuidOf(lease));
  const item = engine?.mount.exporter === undefined ? root : await root.at(engine.mount);
  await item.part(`/${lease.id}`, async () => {
    try {
      if (engine?.mount.exporter === undefined) throw new Unconvertible('its mount is not exported');
      await putLease(item, engine, lease);
    } catch (error) {
      throw error instanceof Unconvertible ? new Unconvertible(`${error.message}; ${REVOKE_FIRST}`) : error;
    }
  });
}

function mountsByUuid(item: ExportItem): ReadonlyMap<string, Engine> {
  return new Map(
    item
      .namespaces()
      .flatMap((home) => home.mounts.map((mount) => [mount.entry.uuid, { mount, home }] as const)),
  );
}

async function putLease(item: ExportItem, { mount, home }: Engine, lease: SecretLease): Promise<void> {
  const hook = mount.exporter?.lease;
  if (lease.mountType === UNCONVERTED) throw new Unconvertible('it is closed (see sys/closed)');
  if (hook === undefined) throw new Unconvertible('its engine has no leases in the target');
  const tokens = await targetTokens(item);
  const life = await lifeOf(item, tokens, home, lease);
  if (life === 'released') return;
  const { expireTime, holder } = life;
  const { internal, data } = await hook(item, {
    id: lease.id,
    internal: lease.internal,
    issueTime: lease.issueTime,
    expireTime,
  });
  // The target routes a revocation by the path, and the mount may have moved since.
  const atMount = (path: string) => pathInNamespace(mount.entry) + path.slice(lease.mountPath.length);
  const unsuffixed = lease.id.slice(0, lease.id.length - withNamespaceSuffix('', lease.namespace).length);
  const id = withNamespaceSuffix(atMount(unsuffixed), home.namespace);
  const assumed = holder === undefined ? lease : await leaseAfterFailover(item.tx, lease, item.now);
  item.put(`/${home.prefix}${LEASES}${id}`, {
    lease_id: id,
    client_token: (holder ?? tokens.standIn(home, lease.id)).text,
    token_type: SERVICE_TYPE,
    path: atMount(lease.path),
    data,
    secret: {
      ...secretFieldsOf(assumed),
      ...(holder === undefined && { renewable: false }),
      internal_data: internal,
    },
    issue_time: displayTime(lease, 'issueTime'),
    expire_time: displayTime({ ...lease, expireTime }, 'expireTime'),
    last_renewal_time: displayTime(assumed, 'lastRenewal') ?? ZERO_TIME,
    version: 1,
  });
  if (holder === undefined) return;
  const folder = `/${holder.home.prefix}${LEASES_BY_TOKEN}${tokens.nameOf(holder.home, holder.text)}/`;
  item.put(folder + tokens.nameOf(holder.home, id), id);
}

function secretFieldsOf(lease: AfterFailover<SecretLease>): Json {
  const ended = 'the lease arrives expired, and the target begins its own attempts';
  return fieldsOf(lease, {
    ttlMs: (ms) => ({
      lease: durationOf(Math.max(0, lastDurationMs(ms, lease.lastRenewal, lease.expireTime))),
    }),
    maxTtlMs: asDuration('max_ttl'),
    renewable: 'renewable',
    internal: { omitted: 'its engine converts it' },
    ...omitted('the entry has it', 'kind', 'id', 'namespace', 'path', 'tokenId', 'issueTime'),
    ...omitted('the entry has it', 'expireTime', 'lastRenewal', 'asMigrated', 'graceEnd'),
    tokenExpireTime: { omitted: 'the token that holds it in the target expires then' },
    renewingUntil: { omitted: 'no client was told of this end' },
    ...omitted('the target finds the mount by the path', 'mountPath', 'mountType', 'storage', 'left'),
    ...omitted(ended, 'attempts', 'retryTime', 'revokeError', 'revoked'),
    ...omitted(ended, 'irrevocable', 'forced', 'unconfirmed', 'cancelled'),
  });
}

/**
 * Determines a lease's expiry and holder in the target, including the extension that it gets after a failover or restore. Returns
 * 'released' for a lease that a prefix revocation in progress will drop without revoking its secret; it is not exported.
 */
async function lifeOf(
  item: ExportItem,
  tokens: TargetTokens,
  home: ExportedNamespace,
  lease: SecretLease,
): Promise<Life | 'released'> {
  // Its engine may still be creating the secret, so an earlier revocation could miss it.
  if (lease.unconfirmed) return { expireTime: lease.expireTime };
  const ended = { expireTime: Math.min(lease.expireTime, item.now) };
  const token = lease.tokenId === '' ? undefined : await tokens.statusOf(lease.tokenId);
  if (lease.revoked || lease.irrevocable || token?.kind === 'dead') return ended;
  const pending = await pendingEndOf(item.tx, item, lease);
  if (pending !== undefined) return pending === 'released' ? pending : ended;
  const expireTime = (await leaseAfterFailover(item.tx, lease, item.now)).graceEnd ?? lease.expireTime;
  if (expireTime <= item.now) return ended;
  if (token?.kind === 'left-out') {
    item.report(
      'loss',
      `the target revokes this lease at once, because its token is not exported: ${token.reason}`,
      `/${lease.id}`,
    );
    return ended;
  }
  if (token?.home === home && lease.tokenExpireTime === undefined) return { expireTime, holder: token };
  const maxTtlMs = item.mount.entry.config.maxLeaseTtlMs || item.config.maxLeaseTtlMs;
  const end = lease.tokenExpireTime ?? (token ? Math.max(expireTime, item.now + maxTtlMs) : expireTime);
  return { expireTime, holder: await putHolder(item, tokens, token, home, end) };
}

/**
 * Creates a service token without policies to hold a lease that the target would otherwise mishandle. The lease ends with it, and
 * with its parent.
 * - That of a batch token, which is not exported.
 * - One without any token, which `sys/leases/tidy` would revoke.
 * - That of a token from a parent namespace, because OpenBao revokes only the leases in a token's own namespace.
 */
async function putHolder(
  item: ExportItem,
  tokens: TargetTokens,
  parent: TargetToken | undefined,
  home: ExportedNamespace,
  expireTime: number,
): Promise<TargetToken> {
  const { namespace } = home;
  const id = `${namespaceId(namespace)} ${parent?.text ?? ''} ${expireTime}`;
  const holder = tokens.standIn(home, id);
  const path = `${namespacePath(namespace)}auth/token/create`;
  const entry: TokenEntry = {
    type: 'service',
    id,
    accessor: withNamespaceSuffix(tokens.randomTextFor('accessor', id), namespace),
    parent: '',
    policies: [],
    namespace,
    path,
    displayName: 'token-lease-holder',
    metadata: {},
    creationTime: item.now,
    expireTime,
    creationTtlMs: expireTime - item.now,
    explicitMaxTtlMs: 0,
    periodMs: 0,
    renewable: false,
    numUses: 0,
    role: '',
    entityId: '',
    boundCidrs: [],
    noIdentityPolicies: true,
    mountPath: '',
    lastRenewalTime: undefined,
  };
  await putToken(item, tokens, { ...holder, parent, entry });
  return holder;
}
