/**
 * Code shared by rate limit and lease count quotas: parsing their scope (`path`, `role` and `inheritable`), and storing them.
 * Under performance replication a quota is shared by all clusters, unless it is local: one that a secondary has set for a local
 * mount, and stores only for itself.
 */

import { trimSlashes } from '@holdfast/api/text';
import { namespacePath, relativeTo } from '../../../base/namespace.ts';
import { badRequest } from '../../../base/refusal.ts';
import type { Context } from '../../../model/logical/context.ts';
import { type Json, type Response, warnedWith200 } from '../../../model/logical/request.ts';
import {
  LOCAL_SUBJECT,
  type Subject,
  subjectOfMounts,
  unknownMount,
} from '../../../model/logical/subject.ts';
import { builtinMount } from '../../../model/mounts/builtin.ts';
import { backendAt } from '../../../model/mounts/catalog.ts';
import { descendShown } from '../../../model/mounts/hidden.ts';
import { type MountEntry, mountRequestPath, pathInNamespace } from '../../../model/mounts/mount.ts';
import { quoted } from '../../../model/mounts/mount-path.ts';
import { isInheritable } from '../../../model/mounts/quota-index.ts';
import {
  getQuota,
  haveSameTarget,
  isOfOtherCluster,
  listQuotas,
  type Quota,
  type QuotaScope,
  type Quotas,
  type QuotaType,
  quotaFolder,
  quotaKey,
} from '../../../model/mounts/quotas.ts';
import { findMount } from '../../../model/mounts/table.ts';
import { getJson, putJson } from '../../../storage/barrier/json-entry.ts';
import { inNamespace } from '../../../storage/barrier/namespace-view.ts';
import { isSetReadOnly } from '../../../storage/barrier/set-keys.ts';
import type { ReadTx, Tx } from '../../../storage/barrier/store.ts';
import type { Feature } from '../../../storage/ledger/features.ts';
import type { Core } from '../../kernel/core.ts';

type ScopeFields = {
  readonly path: string;
  readonly role: string;
  readonly inheritable?: boolean | undefined;
};

/** Maximum number of quotas of each type. Every namespace has its own allowance, so none can use up another's. */
const ROOT_QUOTAS_MAX = 1000;
const NAMESPACE_QUOTAS_MAX = 100;

const TEXT_CHARACTERS_MAX = 1024;

/**
 * Parses the scope of a quota, or throws Refusal 400 with Vault's texts. `path` is relative to the namespace of `tx`, and may
 * lead into a descendant.
 */
export async function scopeOf(
  core: Core,
  tx: ReadTx,
  type: QuotaType,
  fields: ScopeFields,
): Promise<QuotaScope> {
  const { role, inheritable } = fields;
  if (Math.max(fields.path.length, role.length) > TEXT_CHARACTERS_MAX)
    throw badRequest(`'path' and 'role' have at most ${TEXT_CHARACTERS_MAX} characters`);
  const { namespace, inside, found } = await resolveQuotaPath(tx, fields.path);
  if (inside !== '' && found === undefined)
    throw await unknownMount(tx, `invalid mount path ${quoted(inside)}`);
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
    ...(found?.mount.local && { localMount: found.mount.uuid }),
    ...(isCaseless && { caselessIn: mountRequestPath(found.mount) }),
  };
}

/** The fields of a read that both types have. */
export function shownScope(tx: ReadTx, type: QuotaType, quota: Quota): Json {
  const { name, path, role = '' } = quota;
  return {
    inheritable: isInheritable(quota),
    name,
    path: relativeTo(tx.namespace, path),
    role,
    type,
    ...(quota.isLocal && { local: true }),
  };
}

/**
 * Names the `path` and `role` of the stored quota if a write leaves them out, or returns undefined. The quota would then cover
 * more than its author expects.
 */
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

/**
 * Returns another quota of the same namespace with the same path and role, if any. A new local quota does not conflict with a
 * shared one, which it overrides.
 */
export async function conflictingQuota(
  tx: ReadTx,
  type: QuotaType,
  quota: Quota,
): Promise<Quota | undefined> {
  return (await listQuotas(tx, type)).find(
    (other) => other.name !== quota.name && (other.isLocal || !quota.isLocal) && haveSameTarget(other, quota),
  );
}

/** Handles a client's write. A quota is local if a performance secondary has set it for a local mount. Returns the warnings. */
export async function writeQuota<T extends QuotaType>(
  core: Core,
  tx: Tx,
  type: T,
  quota: Quotas[T],
): Promise<readonly string[]> {
  const before = await getQuota(tx, type, quota.name);
  const isSecondary = await isSetReadOnly(tx);
  if (quota.localMount !== undefined && (isSecondary || before?.isLocal)) {
    await storeQuota(core, tx, type, { ...quota, isLocal: true });
    return namesakeWarnings(tx, type, quota.name);
  }
  if (before?.isLocal) {
    if (isSecondary)
      throw badRequest(
        'this quota limits a local mount, and is stored on this cluster only: delete it before you give its name to a replicated quota',
      );
    tx.delete(quotaKey(type, before));
  }
  await storeQuota(core, tx, type, quota);
  return [];
}

export async function deleteQuota(tx: Tx, type: QuotaType, name: string): Promise<Response> {
  const quota = await getQuota(tx, type, name);
  if (quota !== undefined) tx.delete(quotaKey(type, quota));
  return warnedWith200(await namesakeWarnings(tx, type, name));
}

/** Returns warnings for whatever a read of the quota cannot show in Vault's fields. */
export async function readWarnings(tx: ReadTx, type: QuotaType, quota: Quota): Promise<readonly string[]> {
  if (quota.isLocal) return namesakeWarnings(tx, type, quota.name);
  if (await isOfOtherCluster(tx, quota))
    return ['This quota limits a local mount of another cluster, and does not apply here.'];
  const rival = await conflictingQuota(tx, type, quota);
  return rival?.isLocal
    ? [`On this cluster the local quota ${quoted(rival.name)} applies in its place.`]
    : [];
}

async function namesakeWarnings(tx: ReadTx, type: QuotaType, name: string): Promise<readonly string[]> {
  const shared = await getJson<Quota>(tx, quotaKey(type, { name }));
  if (shared === undefined || (await isOfOtherCluster(tx, shared))) return [];
  const path = quoted(relativeTo(tx.namespace, shared.path));
  return [
    `A replicated quota for the path ${path} has the same name. This request concerns only the local one.`,
  ];
}

/**
 * Stores a quota. Throws Refusal 400 if its namespace has a conflicting one or too many, or while a node or secondary would
 * ignore it.
 */
export async function storeQuota<T extends QuotaType>(
  core: Core,
  tx: Tx,
  type: T,
  quota: Quotas[T],
): Promise<void> {
  const rival = await conflictingQuota(tx, type, quota);
  if (rival !== undefined)
    throw badRequest(`quota rule with similar properties exists under the name ${quoted(rival.name)}`);
  const names = await tx.list(quotaFolder(type, quota.isLocal));
  const max = tx.namespace === undefined ? ROOT_QUOTAS_MAX : NAMESPACE_QUOTAS_MAX;
  if (names.length >= max && !names.includes(quota.name))
    throw badRequest(`the limit of ${max} ${type.replace('-', ' ')} quotas is reached`);
  const feature = featureOf(tx, quota);
  if (feature !== undefined) await core.replication.versionGate.use(inNamespace(tx, undefined), feature);
  putJson(tx, quotaKey(type, quota), quota);
}

/**
 * Returns the mounts by which performance replication decides where a quota request runs. A secondary handles its local quotas
 * itself, and cannot name a mount or a namespace that it lacks.
 */
export async function subjectOfQuota(
  {
    tx,
    request,
    fields,
  }: Pick<Context, 'tx' | 'request'> & { readonly fields: { readonly name: string; readonly path: string } },
  type: QuotaType,
): Promise<Subject> {
  const mountAt = async (given: string) => {
    const { namespace, found } = await resolveQuotaPath(tx, given);
    return found?.mount ?? (namespace && builtinMount(namespace, 'system'));
  };
  const stored = await getQuota(tx, type, fields.name);
  if (stored?.isLocal) return LOCAL_SUBJECT;
  // Only the primary knows which mount a shared quota is about.
  const limited = request.forwarded && stored && !(await isOfOtherCluster(tx, stored)) ? stored : undefined;
  return subjectOfMounts(
    await mountAt(request.operation === 'delete' ? '' : fields.path),
    limited && (await mountAt(relativeTo(tx.namespace, limited.path))),
  );
}

function featureOf({ namespace }: ReadTx, quota: Quotas[QuotaType]): Feature | undefined {
  if (quota.isLocal) return 'local-quotas';
  if ('maxLeases' in quota) return 'lease-count-quotas';
  return (namespace ?? quota.role ?? quota.groupBy) === undefined ? undefined : 'rate-limit-scopes';
}

/** The namespace that `given` leads into, the rest with a trailing slash, and its mount. */
async function resolveQuotaPath(tx: ReadTx, given: string) {
  const bare = trimSlashes(given.trim());
  const { chain, rest: inside } = await descendShown(tx, tx.namespace, bare === '' ? '' : `${bare}/`);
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
