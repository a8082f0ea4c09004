/** A row of the mount table (secrets engines) or of the auth table. */

import { assert } from '../../base/assert.ts';
import { type Namespace, namespacePath } from '../../base/namespace.ts';

/** A mount's user lockout settings. An absent field falls back to the server's configuration. */
export type LockoutOptions = {
  readonly threshold?: number;
  readonly durationMs?: number;
  readonly counterResetMs?: number;
  readonly disabled?: boolean;
};

export type MountConfig = {
  /** ms, 0 = system default. */
  readonly defaultLeaseTtlMs: number;
  readonly maxLeaseTtlMs: number;
  readonly forceNoCache: boolean;
  readonly listingVisibility: '' | 'hidden' | 'unauth';
  readonly auditNonHmacRequestKeys: readonly string[];
  readonly auditNonHmacResponseKeys: readonly string[];
  readonly passthroughRequestHeaders: readonly string[];
  readonly allowedResponseHeaders: readonly string[];
  readonly tokenType: 'default-service' | 'default-batch' | 'service' | 'batch';
  /** Absent: never tuned. */
  readonly userLockout?: LockoutOptions;
  /** Secondaries that hold a write before it is acknowledged. Absent: as the server's configuration says. */
  readonly durability?: number | undefined;
};

export type MountEntry = {
  readonly table: 'mounts' | 'auth';
  /** Absent in the root namespace. */
  readonly namespace?: Namespace | undefined;
  /** The path within its namespace, with trailing slash and without `auth/`: `secret/`, `userpass/`. */
  readonly path: string;
  /** The name of its backend: `kv`, `system`, `token`, `userpass`. Clients see `publicType`. */
  readonly type: string;
  /** Present exactly when `type` is EXTERNAL (external-plugins.ts). */
  readonly plugin?: MountPlugin | undefined;
  /** The former name of `type` with which it was mounted, such as `generic`. Only listings show it. */
  readonly typeAlias?: string;
  readonly description: string;
  readonly uuid: string;
  /** `<type>_<8 hex>`. */
  readonly accessor: string;
  readonly local: boolean;
  readonly sealWrap: boolean;
  readonly externalEntropyAccess: boolean;
  readonly options: Readonly<Record<string, string>> | null;
  readonly config: MountConfig;
  readonly runningVersion: string;
  /** kv only: ms since 1970 when a tune turned version 1 into 2; older entries are converted when first written. */
  readonly versionedSince?: number;
  /**
   * The UUIDs that the mount had before it was recovered from backups for the same tenant, oldest first. Stranded writes to those
   * UUIDs are put back into this mount.
   */
  readonly formerUuids?: readonly string[] | undefined;
  /** Set by a conversion of Vault's data (closed.ts). A closed engine serves no request, and a closed auth method no login. */
  readonly closed?: { readonly reason: string } | undefined;
};

export type MountPlugin = {
  readonly name: string;
  /** Canonical, or '' for the unversioned catalog entry. A migrated mount may have WAS_BUILT_IN. A pin overrides it. */
  readonly version: string;
  /** The mount's ID as the plugin knows it. Plugins put it into their storage keys, so it never changes, not even in a recovery. */
  readonly backendAwareUuid: string;
};

/** The fields that identify a mount and its storage. A remount or a tune changes none of them. */
export type MountId = Pick<MountEntry, 'table' | 'local' | 'uuid'>;

/** The type in responses, audit entries, events and metrics. It says nothing about how the mount's data is stored. */
export function publicType({ type, plugin }: Pick<MountEntry, 'type' | 'plugin'>): string {
  return plugin?.name ?? type;
}

/** Storage prefix of a mount's data, with trailing slash. Local mounts never reach performance secondaries. */
export function mountPrefix(mount: MountId): string {
  return `${mount.local ? 'local' : 'shared'}/${mount.table === 'auth' ? 'auth' : 'logical'}/${mount.uuid}/`;
}

/** The inverse of `mountPrefix`. */
export function parseMountPrefix(prefix: string): MountId {
  const [, keyClass, kind, uuid] = /^(shared|local)\/(auth|logical)\/([^/]+)\/$/.exec(prefix) ?? [];
  assert(uuid !== undefined, `${prefix} is not the storage prefix of a mount`);
  return { table: kind === 'auth' ? 'auth' : 'mounts', local: keyClass === 'local', uuid };
}

/** Storage prefix of what a mount keeps on this cluster and its DR secondaries, whether it is local itself or not. */
export function localPrefix(mount: MountId): string {
  return mountPrefix({ ...mount, local: true });
}

/** Path of a mount as requests in its namespace name it: `auth/userpass/`, `secret/`. */
export function pathInNamespace(mount: Pick<MountEntry, 'table' | 'path'>): string {
  return mount.table === 'auth' ? `auth/${mount.path}` : mount.path;
}

/** Like `pathInNamespace`, but from the root namespace: `team/auth/userpass/`. Leases, quotas, filters and reports use it. */
export function mountRequestPath(mount: Pick<MountEntry, 'namespace' | 'table' | 'path'>): string {
  return namespacePath(mount.namespace) + pathInNamespace(mount);
}

/**
 * The first character of every slot (see `slotIn`) outside the root namespace. It sorts after every character that a mount path
 * may have.
 */
export const FIRST_NAMESPACE_SLOT = '\uffff';

/**
 * The slot of `path`, which is its sort key in a table: first the root namespace, then each other namespace in a range of its
 * own.
 */
export function slotIn(namespace: Pick<Namespace, 'id'> | undefined, path: string): string {
  if (namespace !== undefined) return `${FIRST_NAMESPACE_SLOT}${namespace.id}/${path}`;
  return path.startsWith(FIRST_NAMESPACE_SLOT) ? `/${path}` : path;
}

export function slotOf({ namespace, path }: MountEntry): string {
  return slotIn(namespace, path);
}

/** Splits a request path into its mount table and the path there: `auth/x/` is `x/` in the table `auth`. */
export function splitTable(path: string): { readonly table: MountEntry['table']; readonly path: string } {
  return path.startsWith('auth/')
    ? { table: 'auth', path: path.slice('auth/'.length) }
    : { table: 'mounts', path };
}

/** All but the last group of a UUID, with at least 74 random bits. A mount that is recovered from a snapshot keeps it. */
export function uuidStem(uuid: string): string {
  return uuid.slice(0, uuid.lastIndexOf('-') + 1) || uuid;
}

/** Whether they are one mount, perhaps before and after a recovery. The caller compares their namespaces. */
export function isSameMount(a: MountEntry, b: MountEntry): boolean {
  return a.type === b.type && uuidStem(a.uuid) === uuidStem(b.uuid);
}

/** The UUID that identifies a mount across its recoveries. */
export function firstUuid({ uuid, formerUuids }: MountEntry): string {
  return formerUuids?.[0] ?? uuid;
}
