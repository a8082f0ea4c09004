/** What both types of quota share: their `path`, `role` and `inheritable`, and how they are stored. */
import { putJson } from '../../barrier/json-entry.ts';
import { inNamespace } from '../../barrier/namespace-view.ts';
import type { ReadTx, Tx } from '../../barrier/store.ts';
import { namespacePath, relativeTo } from '../../base/namespace.ts';
import { badRequest } from '../../base/refusal.ts';
import type { Core } from '../../kernel/core.ts';
import type { Feature } from '../../ledger/features.ts';
import type { Json } from '../../logical/request.ts';
import { type Subject, subjectOfMounts } from '../../logical/subject.ts';
import { builtinMount } from '../../mounts/builtin.ts';
import { backendAt } from '../../mounts/catalog.ts';
import { type MountEntry, mountRequestPath, pathInNamespace } from '../../mounts/mount.ts';
import { quoted } from '../../mounts/mount-path.ts';
import { haveSameTarget, isInheritable } from '../../mounts/quota-index.ts';
import {
  getQuota,
  listQuotas,
  type Quota,
  type QuotaScope,
  type Quotas,
  type QuotaType,
  quotaKey,
} from '../../mounts/quotas.ts';
import { findMount } from '../../mounts/table.ts';
import { descend } from '../../namespaces/registry.ts';

type ScopeFields = {
  readonly path: string;
  readonly role: string;
  readonly inheritable?: boolean | undefined;
};

/** Of each type. Every owner has its own allowance, so none can use up another's. */
const ROOT_QUOTAS_MAX = 1000;
const NAMESPACE_QUOTAS_MAX = 100;

const TEXT_CHARACTERS_MAX = 1024;

/** Refusal 400 with Vault's texts. `path` counts from the namespace of `tx`, and may lead into a descendant. */
export async function scopeOf(
  core: Core,
  tx: ReadTx,
  type: QuotaType,
  fields: ScopeFields,
): Promise<QuotaScope> {
  const { role, inheritable } = fields;
  if (Math.max(fields.path.length, role.length) > TEXT_CHARACTERS_MAX)
    throw badRequest(`'path' and 'role' have at most ${TEXT_CHARACTERS_MAX} characters`);
  const { namespace, inside, found } = await placeOf(tx, fields.path);
  if (inside !== '' && found === undefined) throw badRequest(`invalid mount path ${quoted(inside)}`);
  const suffix = found?.rest.replace(/\/$/, '') ?? '';
  if (role !== '') checkRole(core, found?.mount, suffix);
  const path = found === undefined ? namespacePath(namespace) : mountRequestPath(found.mount) + suffix;
  // Earlier releases took either value for every rate limit.
  if (type === 'lease-count' && inheritable === false && path === '')
    throw badRequest('all global quotas must be inheritable');
  if (type === 'lease-count' && inheritable === true && found !== undefined)
    throw badRequest('only namespace quotas can be configured as inheritable');
  const inherited = found === undefined && (inheritable ?? path === namespacePath(tx.namespace));
  const isCaseless = type === 'lease-count' && found?.mount.table === 'auth' && suffix !== '';
  return {
    path,
    ...(namespace && { namespace }),
    ...(inherited !== isInheritable({ path }) && { inheritable: inherited }),
    ...(role !== '' && { role }),
    ...(isCaseless && { caselessIn: mountRequestPath(found.mount) }),
  };
}

/** The fields of a read that both types have. */
export function shownScope(tx: ReadTx, type: QuotaType, quota: Quota): Json {
  const { name, path, role = '' } = quota;
  return { inheritable: isInheritable(quota), name, path: relativeTo(tx.namespace, path), role, type };
}

/** The fields that narrow the stored quota, and that a write leaves out. It would then cover more than its author expects. */
export async function omittedScope(
  { tx, given, fields }: { tx: ReadTx; given: ReadonlySet<string>; fields: { readonly name: string } },
  type: QuotaType,
): Promise<string | undefined> {
  const stored = await getQuota(tx, type, fields.name);
  if (stored === undefined) return undefined;
  const scope = { path: relativeTo(tx.namespace, stored.path), role: stored.role ?? '' };
  const omitted = Object.entries(scope).filter(([name, value]) => value !== '' && !given.has(name));
  return omitted.map(([name, value]) => `${name}=${quoted(value)}`).join(' ') || undefined;
}

/** Another quota of the same owner with the same path and role. */
export async function rivalOf(tx: ReadTx, type: QuotaType, quota: Quota): Promise<Quota | undefined> {
  return (await listQuotas(tx, type)).find(
    (other) => other.name !== quota.name && haveSameTarget(other, quota),
  );
}

/** Refusal 400 when the owner has one like it, or too many, and while a node or secondary would ignore it. */
export async function storeQuota<T extends QuotaType>(
  core: Core,
  tx: Tx,
  type: T,
  quota: Quotas[T],
): Promise<void> {
  const rival = await rivalOf(tx, type, quota);
  if (rival !== undefined)
    throw badRequest(`quota rule with similar properties exists under the name ${quoted(rival.name)}`);
  const names = await tx.list(quotaKey(type));
  const max = tx.namespace === undefined ? ROOT_QUOTAS_MAX : NAMESPACE_QUOTAS_MAX;
  if (names.length >= max && !names.includes(quota.name))
    throw badRequest(`the limit of ${max} ${type.replace('-', ' ')} quotas is reached`);
  const feature = featureOf(tx, quota);
  if (feature !== undefined) await core.replication.versionGate.use(inNamespace(tx, undefined), feature);
  putJson(tx, quotaKey(type, quota.name), quota);
}

/** Quotas are shared, so a performance secondary cannot set one for a local mount, or for a namespace that it lacks. */
export async function subjectOfQuota(
  tx: ReadTx,
  type: QuotaType,
  { name, path }: { readonly name: string; readonly path: string },
): Promise<Subject> {
  const mountAt = async (given: string) => {
    const { namespace, found } = await placeOf(tx, given);
    return found?.mount ?? (namespace && builtinMount(namespace, 'system'));
  };
  const stored = await getQuota(tx, type, name);
  return subjectOfMounts(
    await mountAt(path),
    stored && (await mountAt(relativeTo(tx.namespace, stored.path))),
  );
}

function featureOf({ namespace }: ReadTx, quota: Quotas[QuotaType]): Feature | undefined {
  if ('maxLeases' in quota) return 'lease-count-quotas';
  return (namespace ?? quota.role ?? quota.groupBy) === undefined ? undefined : 'rate-limit-scopes';
}

/** The namespace that `given` leads into, the rest with a trailing slash, and its mount. */
async function placeOf(tx: ReadTx, given: string) {
  const bare = given.trim().replace(/^\/+|\/+$/g, '');
  const { chain, rest: inside } = await descend(tx, tx.namespace, bare === '' ? '' : `${bare}/`);
  const last = chain.at(-1);
  if (last?.isDeleting)
    throw badRequest(`the namespace ${quoted(relativeTo(tx.namespace, last.path))} is being deleted`);
  const namespace = last === undefined ? tx.namespace : { id: last.id, path: last.path };
  return {
    namespace,
    inside,
    found: inside === '' ? undefined : await findMount(inNamespace(tx, namespace), inside),
  };
}

function checkRole({ backends }: Core, mount: MountEntry | undefined, suffix: string): void {
  if (suffix !== '') {
    throw badRequest(
      'Quotas cannot contain both a path suffix and a role. If a role is provided, path must be a valid auth mount with a concept of roles',
    );
  }
  const named = `Mount path ${quoted(mount === undefined ? '' : pathInNamespace(mount))}`;
  if (mount?.table !== 'auth')
    throw badRequest(
      `${named} is not a valid auth method and therefore unsuitable for use with role-based quotas`,
    );
  if (backendAt(backends, mount)?.roleOfToken === undefined)
    throw badRequest(`${named} does not support use with role-based quotas`);
}
