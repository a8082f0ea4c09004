/**
 * Exports a service token to Vault or OpenBao (the target), with its accessor, its link to its parent, and its lease. A token
 * whose text the operator has not supplied is exported under a random stand-in text, which no client holds. The text is the
 * secret string that a client presents, and `isGiven` means that the operator supplied it.
 */
import { isObject } from '@holdfast/api/values';
import { getRole } from '../../../backends/auth/token/role.ts';
import { displayTime } from '../../../base/as-migrated.ts';
import { EMPTY } from '../../../base/bytes.ts';
import { namespaceId, namespacePath, relativeTo, withNamespaceSuffix } from '../../../base/namespace.ts';
import { ZERO_TIME } from '../../../base/time.ts';
import { type Entity, entityOfToken } from '../../../model/identity/entity.ts';
import { presentGroups } from '../../../model/identity/login.ts';
import type { Json } from '../../../model/logical/request.ts';
import { publicType } from '../../../model/mounts/mount.ts';
import { lastDurationMs } from '../../../model/tokens/assumed-renewal.ts';
import { ROOT_TOKEN } from '../../../model/tokens/create.ts';
import type { TokenEntry } from '../../../model/tokens/token.ts';
import type { ExportItem } from '../../contract/exporter.ts';
import { durationOf, goTimeOf } from '../../contract/fields.ts';
import { Unconvertible } from '../../source/storage.ts';
import { idInTarget } from '../identity/names-export.ts';
import { LEASES } from './source-lease.ts';
import { ACCESSORS, PARENTS, TOKENS, tokenLeaseId } from './source-token.ts';
import { builtInMount, type ExportedToken, type TargetTokens, targetTokens } from './target-tokens.ts';
import { entryFieldsOf, SERVICE_TYPE } from './token-entry-export.ts';

/** Every token of `auth/token/create` and `generate-root` has one of these, unless its creator chose a name. */
const PLAIN_NAMES: readonly string[] = ['', 'token', 'root'];

const LOG_IN = 'these clients must log in again, unless their tokens are in the -tokens file';
const NO_LOGIN =
  'no auth method issued these tokens, so their clients cannot log in again: put each that is still needed into the -tokens file';
const UNREAD =
  'these wrapped responses can no longer be unwrapped, unless their tokens are in the -tokens file';
const CREATOR_REFUSED =
  'the token stops working, because the entity of its creator is disabled or deleted, and the target would ignore that';
const CREATOR_IGNORED =
  'in the target, disabling the entity that created this token from another namespace does not stop the token';
const TIDY_UNLINKS =
  'in OpenBao 2.7, a tidy of tokens unlinks each child in a namespace from its parent, and it then outlives the revocation of that parent';

export async function exportToken(root: ExportItem): Promise<void> {
  const tokens = await targetTokens(root);
  const token = await tokens.statusOf(root.name);
  if (token.kind === 'dead') return;
  const client = clientOf(token.entry);
  if (token.kind === 'left-out') {
    const text = `these tokens are not exported: ${token.reason}`;
    return root.report(token.isReported ? 'login' : 'loss', text, `/${client}`);
  }
  const item = await root.at(builtInMount(root, 'auth/token', token.home));
  await item.part(`/${client}`, async () => {
    const entity = await entityOf(item, token);
    const auth = { ...(await aliasesOf(item, token, entity)), ...(await renewalOf(item, token)) };
    await putToken(item, tokens, { ...token, entry: withEntity(item, token.entry, entity) }, auth);
    if (token.creator === 'refused') return item.report('loss', CREATOR_REFUSED, `/${client}`);
    if (token.creator === 'enabled') item.report('warning', CREATOR_IGNORED, `/${client}`);
    if (token.isGiven) return;
    const type = token.mount?.entry.type;
    item.report('login', type === undefined ? UNREAD : type === 'token' ? NO_LOGIN : LOG_IN, `/${client}`);
  });
}

/** Writes the target's entries for a token. `auth` replaces fields of its lease. */
export async function putToken(
  item: ExportItem,
  tokens: TargetTokens,
  { home, text, parent, entry }: Pick<ExportedToken, 'home' | 'text' | 'parent' | 'entry'>,
  auth: Json = {},
): Promise<void> {
  const { namespace, prefix } = home;
  const name = tokens.nameOf(home, text);
  const namespace_id = namespaceId(namespace);
  item.put(`/${prefix}${TOKENS}${name}`, {
    ...entryFieldsOf(entry),
    id: text,
    parent: parent?.text ?? '',
    namespace_id,
    cubbyhole_id: cubbyholeIdOf(tokens, { text, entry }),
  });
  item.put(`/${prefix}${ACCESSORS}${tokens.nameOf(home, entry.accessor)}`, {
    token_id: text,
    accessor_id: entry.accessor,
    namespace_id,
  });
  if (parent !== undefined) {
    const folder = `/${parent.home.prefix}${PARENTS}${tokens.nameOf(parent.home, parent.text)}/`;
    item.put(folder + withNamespaceSuffix(name, namespace), EMPTY);
    if (namespace !== undefined) item.report('warning', TIDY_UNLINKS, '/auth/token/tidy');
  }
  if (entry.path === ROOT_TOKEN.path && entry.expireTime === undefined) return;
  const path = relativeTo(namespace, entry.path);
  const leaseId = tokenLeaseId(path, name, namespace);
  item.put(`/${prefix}${LEASES}${leaseId}`, {
    lease_id: leaseId,
    client_token: text,
    path,
    auth: { ...authOf(entry), client_token: text, creation_path: path, orphan: !parent, ...auth },
    issue_time: displayTime(entry, 'creationTime'),
    expire_time: entry.graceEnd ? goTimeOf(entry.graceEnd) : (displayTime(entry, 'expireTime') ?? ZERO_TIME),
    last_renewal_time: displayTime(entry, 'lastRenewalTime') ?? ZERO_TIME,
    version: 1,
  });
}

/** Returns a token's cubbyhole ID; '' for a UUID or a custom ID, whose folder follows from its text. */
export function cubbyholeIdOf(
  tokens: TargetTokens,
  { text, entry }: Pick<ExportedToken, 'text' | 'entry'>,
): string {
  return text.includes('.') ? tokens.randomTextFor('cubbyhole', entry.id) : '';
}

/**
 * Returns the name of a token's holder in a report. The path of a plugin's login may contain a credential, so only its mount is
 * named.
 */
export function clientOf({
  namespace,
  mountPath,
  displayName,
  metadata,
  role,
  accessor,
}: TokenEntry): string {
  if (mountPath === '') return `${namespacePath(namespace)}sys/wrapping/ (accessor ${accessor})`;
  const roleName = role || metadata['role_name'] || metadata['role'] || metadata['cert_name'];
  const names = [
    ...(PLAIN_NAMES.includes(displayName) ? [] : [displayName]),
    ...(roleName ? [`role ${roleName}`] : []),
  ];
  return `${mountPath} (${names.join(', ') || `${displayName || 'token'}, accessor ${accessor}`})`;
}

function authOf(token: TokenEntry): Json {
  const { creationTtlMs, lastRenewalTime, expireTime } = token;
  return {
    lease:
      expireTime === undefined ? 0 : durationOf(lastDurationMs(creationTtlMs, lastRenewalTime, expireTime)),
    max_ttl: durationOf(token.maxTtlMs),
    renewable: token.renewable,
    display_name: token.displayName,
    policies: token.policies,
    token_policies: token.policies,
    metadata: token.metadata,
    accessor: token.accessor,
    period: durationOf(token.periodMs),
    explicit_max_ttl: durationOf(token.explicitMaxTtlMs),
    num_uses: token.numUses,
    entity_id: token.entityId,
    bound_cidrs: token.boundCidrs,
    token_type: SERVICE_TYPE,
  };
}

/**
 * Returns the token's entity, and reports if it is left out. Like Holdfast, the target refuses a token whose entity is disabled
 * or absent.
 */
async function entityOf(
  item: ExportItem,
  { entry, home, isGiven }: ExportedToken,
): Promise<Entity | undefined> {
  const entity = entry.entityId === '' ? undefined : await entityOfToken(item.tx, entry.entityId);
  if (entity === undefined || !isGiven) return entity;
  const identity = await item.at(builtInMount(item, 'identity', home));
  if (identity.isLeftOut(`entity/id/${entity.id}`))
    item.report(
      'loss',
      'the target refuses this token, because its entity is not exported',
      `/${clientOf(entry)}`,
    );
  return entity;
}

/** Sets the token's entity ID for the target, which follows only the merges that the entity lists. */
function withEntity(item: ExportItem, token: ExportedToken['entry'], entity: Entity | undefined) {
  const id =
    entity === undefined || entity.mergedEntityIds?.includes(token.entityId) ? token.entityId : entity.id;
  return { ...token, entityId: id && idInTarget(item, id) };
}

/**
 * Returns the alias and group aliases for the token's lease. At a renewal, the target puts the entity into exactly these external
 * groups of the alias's mount, or without an alias, of all mounts. So the current groups are exported: those of the login would
 * restore a membership that a later login has ended.
 */
async function aliasesOf(
  item: ExportItem,
  { entry, mount }: ExportedToken,
  entity: Entity | undefined,
): Promise<Json> {
  if (entity === undefined || mount === undefined) return {};
  const { accessor } = mount.entry;
  const ofMount = { mount_accessor: accessor, mount_type: publicType(mount.entry) };
  const alias = entity.aliases.find(({ mountAccessor }) => mountAccessor === accessor);
  const groups = await presentGroups(item.tx, entry, accessor);
  return {
    alias: { ...ofMount, name: alias?.name ?? '', metadata: alias?.metadata },
    group_aliases: groups.map((name) => ({ ...ofMount, name })),
  };
}

/**
 * Returns the lease fields that a renewal needs. If the token cannot be renewed, that is reported only for a token that a client
 * holds.
 */
async function renewalOf(item: ExportItem, { entry, mount, isGiven }: ExportedToken): Promise<Json> {
  if (!entry.renewable) return {};
  try {
    if (entry.role !== '') return await renewalByRole(item, entry);
    const internal = isObject(entry.internal) ? entry.internal : undefined;
    return (
      (await mount?.exporter?.login?.(await item.at(mount), { internal, metadata: entry.metadata })) ?? {}
    );
  } catch (error) {
    if (!(error instanceof Unconvertible)) throw error;
    if (isGiven)
      item.report(
        'loss',
        `the token works until it expires, but cannot be renewed: ${error.message}`,
        `/${clientOf(entry)}`,
      );
    return { renewable: false };
  }
}

/**
 * Returns the lease fields for a token that was created with a role. At a renewal, the target replaces the token's own
 * `explicit_max_ttl` with that of its role. It keeps `max_ttl`, so that carries the limit instead, except for a periodic token,
 * which it does not bind.
 */
async function renewalByRole(item: ExportItem, token: TokenEntry): Promise<Json> {
  const ownMs = token.askedExplicitMaxTtlMs ?? token.explicitMaxTtlMs;
  if (ownMs === 0) return {};
  const role = await getRole(item.tx, token.role);
  if (
    role !== undefined &&
    role.periodMs > 0 &&
    (role.explicitMaxTtlMs === 0 || role.explicitMaxTtlMs > ownMs)
  )
    throw new Unconvertible(
      'its role is periodic, and the target would renew it beyond its own explicit_max_ttl',
    );
  return { max_ttl: durationOf(Math.min(ownMs, token.maxTtlMs || ownMs)) };
}
