/** The model of a cluster under ordinary changes. It knows nothing of repairs. States are immutable, and share what a change leaves alone. */

import { type Change, isAuth, type MountType, type Rule, split } from './steps.ts';

export type Namespace = {
  readonly id: number;
  readonly path: string;
  /** The IDs from the home namespace down to this one. A reused name has another. */
  readonly chain: readonly number[];
  readonly isLocked: boolean;
};

/** A secret, key or CA with its versions, or a user or role with its valid credentials. */
export type Entry = {
  readonly ids: readonly number[];
  /**
   * For a login: the principal who holds its credentials, and the policies that they grant. A login that is deleted and written
   * again has another holder.
   */
  readonly holder?: {
    readonly principal: number;
    readonly policies: readonly string[];
  };
};

export type Mount = {
  readonly id: number;
  readonly type: MountType;
  readonly entries: ReadonlyMap<string, Entry>;
};

export type Token = { readonly namespace: string; readonly policies: readonly string[] };

export type Group = { readonly members: readonly number[]; readonly policies: readonly string[] };

export type State = {
  /** By path. */
  readonly namespaces: ReadonlyMap<string, Namespace>;
  readonly mounts: ReadonlyMap<string, Mount>;
  /** By `policyKey`. */
  readonly policies: ReadonlyMap<string, readonly Rule[]>;
  readonly tokens: ReadonlyMap<number, Token>;
  /** By the path of their namespace. */
  readonly groups: ReadonlyMap<string, Group>;
};

export const HOME: Namespace = { id: 0, path: '', chain: [0], isLocked: false };

export const EMPTY: State = {
  namespaces: new Map([['', HOME]]),
  mounts: new Map(),
  policies: new Map(),
  tokens: new Map(),
  groups: new Map(),
};

/** Types whose next write adds a version or credential, and keeps the earlier ones. */
const ACCUMULATING: readonly MountType[] = ['kv-v2', 'transit', 'approle'];

export function policyKey(namespace: number, name: string): string {
  return `${namespace}/${name}`;
}

/** Whether a lock of its own or of an ancestor covers `path`. */
export function isLocked({ namespaces }: State, path: string): boolean {
  return [...namespaces.values()].some((one) => one.isLocked && path.startsWith(one.path));
}

/** Whether the entries of this type are keys, which cannot be created again. */
export function hasKeys(type: MountType): boolean {
  return type === 'transit' || type === 'pki';
}

/**
 * The state after a restore from `now` to `then`, in which the keys and locks of `now` remain. A user has both its passwords: the
 * oracle knows which credentials have ended. An issuer's name stays with its replacement, unless the restore `revives`.
 */
export function restored(then: State, now: State, revives: boolean): State {
  const [mounts, namespaces] = [new Map(then.mounts), new Map(then.namespaces)];
  for (const [pathNow, mount] of now.mounts) {
    const [path = pathNow, old] = [...then.mounts].find(([, { id }]) => id === mount.id) ?? [];
    const isKept = hasKeys(mount.type) || mount.type === 'totp' || (mount.type === 'userpass' && old);
    // What was written in another namespace may be another tenant's, and stays in the stranded set.
    if (!isKept || mount.entries.size === 0 || split(path)[0] !== split(pathNow)[0]) continue;
    const chain = [...now.namespaces.values()].filter((one) => path.startsWith(one.path));
    if (chain.some((one) => (namespaces.get(one.path) ?? one).id !== one.id)) continue;
    const here = mounts.get(path) ?? { ...mount, entries: new Map() };
    if (here.id !== mount.id && !(here.type === 'transit' && mount.type === 'transit')) continue;
    for (const one of chain) if (!namespaces.has(one.path)) namespaces.set(one.path, one);
    const entries = new Map(here.entries);
    for (const [name, entry] of mount.entries) {
      const kept = keptEntry(mount.type, entries.get(name), entry, revives);
      if (kept) entries.set(name, kept);
    }
    mounts.set(path, { ...here, entries });
  }
  for (const [path, namespace] of now.namespaces)
    if (namespace.isLocked && namespaces.get(path)?.id === namespace.id) namespaces.set(path, namespace);
  return { ...then, mounts, namespaces };
}

/** The state after `change`, or undefined if the server would refuse it or do nothing. */
export function applied(state: State, change: Change): State | undefined {
  const { namespaces, mounts, policies, tokens, groups } = state;
  const open = (path: string) => (isLocked(state, path) ? undefined : namespaces.get(path));
  if (change.kind === 'revoke-token') {
    const token = tokens.get(change.id);
    return token && open(token.namespace) && { ...state, tokens: without(tokens, (id) => id === change.id) };
  }
  if ('mount' in change) {
    const namespace = open(split(change.mount)[0]);
    const mount = mounts.get(change.mount);
    if (namespace === undefined || (mount === undefined) !== (change.kind === 'enable')) return undefined;
    const others = without(mounts, (path) => path === change.mount);
    if (change.kind === 'enable')
      return {
        ...state,
        mounts: others.set(change.mount, { id: change.id, type: change.type, entries: new Map() }),
      };
    if (mount === undefined || change.kind === 'disable') return { ...state, mounts: others };
    if (change.kind === 'move')
      return open(split(change.to)[0]) && !mounts.has(change.to)
        ? { ...state, mounts: others.set(change.to, mount) }
        : undefined;
    const entries = entriesAfter(mount, change);
    return entries && { ...state, mounts: others.set(change.mount, { ...mount, entries }) };
  }
  const path = change.namespace;
  const namespace = namespaces.get(path);
  const parent = path === '' ? undefined : open(split(path)[0]);
  if (change.kind === 'create-namespace') {
    if (parent === undefined || namespace !== undefined) return undefined;
    const created = { id: change.id, path, chain: [...parent.chain, change.id], isLocked: false };
    return { ...state, namespaces: new Map(namespaces).set(path, created) };
  }
  if (namespace === undefined) return undefined;
  switch (change.kind) {
    case 'lock':
    case 'unlock':
      if (parent === undefined || namespace.isLocked === (change.kind === 'lock')) return undefined;
      return {
        ...state,
        namespaces: new Map(namespaces).set(path, { ...namespace, isLocked: !namespace.isLocked }),
      };
    case 'delete-namespace':
      if (parent === undefined || [...namespaces.keys()].some((one) => one !== path && one.startsWith(path)))
        return undefined;
      return {
        namespaces: without(namespaces, (one) => one === path),
        mounts: without(mounts, (one) => one.startsWith(path)),
        policies: without(policies, (key) => key.startsWith(policyKey(namespace.id, ''))),
        tokens: without(tokens, (id) => tokens.get(id)?.namespace === path),
        groups: without(groups, (one) => one === path),
      };
    case 'write-group':
      return change.members.every((id) => tokens.get(id)?.namespace === path)
        ? open(path) && { ...state, groups: new Map(groups).set(path, change) }
        : undefined;
    case 'delete-group':
      return open(path) && groups.has(path)
        ? { ...state, groups: without(groups, (one) => one === path) }
        : undefined;
    case 'create-token':
      return open(path) && { ...state, tokens: new Map(tokens).set(change.id, change) };
    case 'write-policy':
      return (
        open(path) && {
          ...state,
          policies: new Map(policies).set(policyKey(namespace.id, change.name), change.rules),
        }
      );
    case 'delete-policy': {
      const key = policyKey(namespace.id, change.name);
      return open(path) && policies.has(key)
        ? { ...state, policies: without(policies, (one) => one === key) }
        : undefined;
    }
  }
}

function entriesAfter(
  { type, entries }: Mount,
  change: Extract<Change, { mount: string; name: string }>,
): ReadonlyMap<string, Entry> | undefined {
  const entry = entries.get(change.name);
  const stored = (next: Entry) => new Map(entries).set(change.name, next);
  if (change.kind === 'delete') return entry && without(entries, (name) => name === change.name);
  if (change.kind === 'set-policies')
    return entry?.holder && stored({ ...entry, holder: { ...entry.holder, policies: change.policies } });
  if (change.kind === 'destroy-secret-id')
    return type === 'approle' && entry?.ids.includes(change.id)
      ? stored({ ...entry, ids: entry.ids.filter((id) => id !== change.id) })
      : undefined;
  if (isAuth(type) !== (change.kind === 'write-login') || (type === 'pki' && entry)) return undefined;
  const ids = [...(ACCUMULATING.includes(type) ? (entry?.ids ?? []) : []), change.id];
  if (change.kind === 'write') return stored({ ids });
  return stored({
    ids,
    holder: { principal: entry?.holder?.principal ?? change.id, policies: change.policies },
  });
}

/** A transit key also takes the versions of a later key of its name. A user who was created again stays as it is. */
function keptEntry(
  type: MountType,
  then: Entry | undefined,
  now: Entry,
  revives: boolean,
): Entry | undefined {
  const both = { ...then, ids: [...new Set([...(then?.ids ?? []), ...now.ids])] };
  if (type === 'userpass') return then && (then.holder?.principal === now.holder?.principal ? both : now);
  return type === 'transit' ? both : type === 'pki' && revives ? (then ?? now) : now;
}

function without<K, V>(map: ReadonlyMap<K, V>, isGone: (key: K) => boolean): Map<K, V> {
  return new Map([...map].filter(([key]) => !isGone(key)));
}
