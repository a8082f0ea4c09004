/**
 * Computes who has access on this cluster, and to which paths, because a lost restriction is not in force. A restriction is a
 * stranded write that took access away, and a grant is one that gave access. The results err on the side of too much access. A
 * login stands for an auth method or the identity store, and a path range for the paths that a policy rule may match.
 */

import { isWithin, type Namespace, namespacePath, sameNamespace } from '../../../../base/namespace.ts';
import type { Pace } from '../../../../base/pace.ts';
import { Refusal } from '../../../../base/refusal.ts';
import { factorKey, localKey, OPEN_GROUPS } from '../../../../model/identity/keys.ts';
import { callerOf } from '../../../../model/logical/caller.ts';
import { type MountEntry, mountRequestPath } from '../../../../model/mounts/mount.ts';
import { inAncestors } from '../../../../model/namespaces/lineage.ts';
import { ALL_PATHS, mayAllowMore, overlap, type PathRange } from '../../../../model/policy/grants.ts';
import {
  getPolicy,
  POLICY_PREFIX,
  type PolicyEntry,
  sameSettings,
} from '../../../../model/policy/policies.ts';
import type { TokenEntry } from '../../../../model/tokens/token.ts';
import { getJson, parseJsonEntry } from '../../../../storage/barrier/json-entry.ts';
import { inNamespace } from '../../../../storage/barrier/namespace-view.ts';
import { type ReadTx, type Tx, withoutWrites } from '../../../../storage/barrier/store.ts';
import type { Core } from '../../../kernel/core.ts';
import type { KeyOwner, LostChange } from '../stranded/lost-changes.ts';
import {
  hasGroups,
  type PolicyNames,
  policiesIn,
  policiesOfAliases,
  policiesOfGroups,
  policiesOfMethod,
  rangesOf,
} from './login-policies.ts';
import type { LostWrite } from './plan.ts';

/** A restriction of a stranded set that this cluster lacked when the request began. */
export type LostRestriction = {
  readonly kind: string;
  readonly path: string;
  readonly owner: KeyOwner;
  /** The lost write that it is part of, or else the lost change of a credential. */
  readonly source: LostWrite | LostChange;
  /** The mount that it moves or disables. */
  readonly closedMount?: MountEntry | undefined;
  /** The path of the namespace that it deletes or locks. */
  readonly closedNamespace?: string | undefined;
  /** The WAL entry in which it began. 0 when it precedes all entries of the set. */
  readonly firstIndex: number;
  /** Finds the restriction in a transaction. Undefined once it is in force. */
  readonly findIn: (tx: Tx) => Promise<unknown>;
};

/** Whether the secret at a path below a mount can be read. */
export type Covers = (below: string) => boolean;

/** What the lost writes of one namespace grant. */
type LostGrants = {
  readonly namespace: Namespace | undefined;
  /** By name, where a lost policy allows more than this cluster's. */
  readonly policies: Map<string, readonly PathRange[]>;
  /** The policies of its lost users and roles, by the UUID of their auth method. */
  readonly byMount: Map<string, Set<string>>;
  readonly ofIdentity: Set<string>;
};

const OF_IDENTITY = /^(?:entity|group|member|mfa-)/;
const TOKENS = ['token', 'token-uses'];

/** Whether a restriction concerns a policy, a token or a login. */
export function restrictsAccess(restriction: LostRestriction): boolean {
  return (
    TOKENS.includes(restriction.kind) || (policyOf(restriction.source) ?? loginOf(restriction)) !== undefined
  );
}

/** Computes the access that lost restrictions leave open. It caches what it has read, so each request has its own instance. */
export class RevivedAccess {
  readonly #core: Core;
  readonly #pace: Pace;
  readonly #grants: readonly LostWrite[];
  readonly #policies = new Map<string, Promise<PolicyNames>>();
  readonly #ranges = new Map<string, Promise<readonly PathRange[]>>();
  readonly #foreign = new Map<string, Promise<boolean>>();
  readonly #callers = new Map<string, ReturnType<typeof callerAt>>();
  #byNamespace: Promise<ReadonlyMap<string, LostGrants>> | undefined;

  /** `grants` are the lost writes that may give the same tokens and logins more, if they are put back. */
  constructor(core: Core, pace: Pace, grants: readonly LostWrite[]) {
    this.#grants = grants;
    this.#core = core;
    this.#pace = pace;
  }

  /**
   * Returns a test for the paths of a secrets engine that stay accessible while the restriction is missing, or undefined if there
   * are none.
   */
  async to(restriction: LostRestriction, mount: MountEntry): Promise<Covers | undefined> {
    const path = mountRequestPath(mount);
    const present = await this.#presentTo(restriction, mount);
    const ranges = policyOf(restriction.source) ? [] : await this.#grantedIn(restriction, mount.namespace);
    if (!overlapsAny(ranges, folderRange(path))) return present;
    return (below) =>
      overlapsAny(ranges, { stem: path + below, matches: 'stem' }) || present?.(below) === true;
  }

  /** What the lost grants would add to a token or a login, in `namespace` and its ancestors. */
  async #grantedIn(
    restriction: LostRestriction,
    namespace: Namespace | undefined,
  ): Promise<readonly PathRange[]> {
    const found: (readonly PathRange[])[] = [];
    for (const home of (await this.#grantsByNamespace()).values()) {
      if (!isWithin(namespace, home.namespace)) continue;
      const held = await this.policiesIn(restriction, home.namespace);
      const added = [...(home.byMount.get(loginOf(restriction)?.uuid ?? '') ?? [])];
      if (home.ofIdentity.size > 0 && (await this.hasEntity(restriction, home.namespace)))
        added.push(...home.ofIdentity);
      found.push(await this.#addedBy(home, held, added));
    }
    return found.flat();
  }

  /**
   * Returns the policies that a login may get through a lost write to an auth method or to the identity store. `mount` is where
   * the write would take effect.
   */
  async policiesOfWrite(home: ReadTx, write: LostWrite, mount: MountEntry): Promise<PolicyNames> {
    const { how, changes } = write;
    const named = changes.flatMap(({ value }) => policiesIn(value));
    if (mount.table !== 'auth') return [...named, ...(await policiesOfGroups(home, groupsOf(write)))];
    const isOfAnyRole = admitsToAnyRole(write);
    if (!isOfAnyRole && named.length === 0 && !['role', 'user'].includes(how.kind)) return [];
    const unnamed = await this.#policies.getOrInsertComputed(
      `${mount.uuid}${isOfAnyRole ? '' : ' aliases'}`,
      () =>
        this.#core.store.read((tx) =>
          isOfAnyRole
            ? policiesOfMethod(this.#core, withoutWrites(tx), mount, this.#pace)
            : policiesOfAliases(withoutWrites(tx), mount, this.#pace),
        ),
    );
    if (unnamed === 'any') return 'any';
    const lost = (await this.#grantsByNamespace()).get(namespacePath(write.owner.mount.namespace));
    const ofLostRoles = (isOfAnyRole && lost?.byMount.get(write.owner.mount.uuid)) || [];
    return [...named, ...unnamed, ...ofLostRoles];
  }

  /**
   * Returns the paths that the lost grants would add to a login with the policies `held`. They count because they may be put back
   * later.
   */
  async grantedTo({ namespace }: MountEntry, held: PolicyNames): Promise<readonly PathRange[]> {
    const home = (await this.#grantsByNamespace()).get(namespacePath(namespace));
    return home ? this.#addedBy(home, held, [...home.ofIdentity]) : [];
  }

  /** The paths of the policies that are `added`, and those that lost writes add to these and to the `held` ones. */
  async #addedBy(
    home: LostGrants,
    held: PolicyNames,
    added: readonly string[],
  ): Promise<readonly PathRange[]> {
    const found: (readonly PathRange[])[] = [];
    for (const name of added) found.push(await this.#rangesOfPolicy(home.namespace, name));
    for (const name of held === 'any' ? home.policies.keys() : [...held, ...added])
      found.push(home.policies.get(name) ?? []);
    return found.flat();
  }

  #rangesOfPolicy(namespace: Namespace | undefined, name: string): Promise<readonly PathRange[]> {
    return this.#ranges.getOrInsertComputed(JSON.stringify([namespace?.id, name]), () =>
      this.#core.store.read((tx) => rangesOf(inNamespace(tx, namespace), [name], this.#pace)),
    );
  }

  /** By the path of the namespace. */
  #grantsByNamespace(): Promise<ReadonlyMap<string, LostGrants>> {
    const collect = async () => {
      const all = new Map<string, LostGrants>();
      for (const write of this.#grants) {
        const { namespace, type, uuid } = write.owner.mount;
        const home = all.getOrInsertComputed(namespacePath(namespace), () => ({
          namespace,
          policies: new Map(),
          byMount: new Map(),
          ofIdentity: new Set<string>(),
        }));
        const policy = policyOf(write);
        const names =
          type === 'identity' ? home.ofIdentity : home.byMount.getOrInsert(uuid, new Set<string>());
        if (policy)
          home.policies.set(
            policy.name,
            await this.#core.store.read((tx) => excessOf(tx, write, 'lost', this.#pace)),
          );
        else for (const name of write.changes.flatMap(({ value }) => policiesIn(value))) names.add(name);
        await this.#pace();
      }
      return all;
    };
    this.#byNamespace ??= collect();
    return this.#byNamespace;
  }

  async #presentTo(restriction: LostRestriction, mount: MountEntry): Promise<Covers | undefined> {
    if (TOKENS.includes(restriction.kind)) {
      const acl = (await this.#callerOf(restriction, mount.namespace))?.acl;
      if (acl?.root) return () => true;
      if (!acl?.reaches(mount.path)) return undefined;
      return (below) => acl.capabilities(mount.path + below).includes('read');
    }
    const path = mountRequestPath(mount);
    const ranges = await this.rangesIn(restriction, mount.namespace);
    if (!overlapsAny(ranges, folderRange(path))) return undefined;
    return (below) => overlapsAny(ranges, { stem: path + below, matches: 'stem' });
  }

  /** Returns the policies of `namespace` that the restricted token or login may have. */
  async policiesIn(restriction: LostRestriction, namespace: Namespace | undefined): Promise<PolicyNames> {
    if (TOKENS.includes(restriction.kind)) {
      const caller = await this.#callerOf(restriction, namespace);
      const own = caller ? [{ namespace: caller.token.namespace, policies: caller.policies }] : [];
      return [...own, ...(caller?.memberships ?? [])]
        .filter((held) => sameNamespace(held.namespace, namespace))
        .flatMap(({ policies }) => policies);
    }
    const login = loginOf(restriction);
    if (login === undefined) return [];
    if (sameNamespace(login.namespace, namespace)) return this.#policiesOf(restriction, login);
    return (await this.#mayBeMember(login, namespace)) ? 'any' : [];
  }

  /** Whether the token or the login that it restricts may have an entity, which the identities of `namespace` can give policies. */
  async hasEntity(restriction: LostRestriction, namespace: Namespace | undefined): Promise<boolean> {
    if (TOKENS.includes(restriction.kind)) {
      const token = (await this.#callerOf(restriction, namespace))?.token;
      return Boolean(token?.entityId) && isWithin(namespace, token?.namespace);
    }
    const login = loginOf(restriction);
    if (login === undefined || !isWithin(namespace, login.namespace)) return false;
    if (login.table !== 'auth') return true;
    const aliases = factorKey(login.accessor, '');
    return this.#core.store.read(async (whole) => {
      const tx = inNamespace(whole, login.namespace);
      return (await tx.scan(aliases, 1)).length + (await tx.scan(localKey(aliases), 1)).length > 0;
    });
  }

  /**
   * Returns the paths, relative to the root namespace, that stay accessible while the restriction of a policy or a login is
   * missing, as far as they concern `namespace`.
   */
  async rangesIn(
    restriction: LostRestriction,
    namespace: Namespace | undefined,
  ): Promise<readonly PathRange[]> {
    const { store } = this.#core;
    const login = loginOf(restriction);
    if (login && (await this.#mayBeMember(login, namespace))) return [ALL_PATHS];
    return this.#ranges.getOrInsertComputed(
      login ? nameOfLogin(restriction, login) : restriction.path,
      async () => {
        if (login === undefined)
          return store.read((tx) => excessOf(tx, restriction.source, 'here', this.#pace));
        const names = await this.#policiesOf(restriction, login);
        return store.read((tx) => rangesOf(inNamespace(tx, login.namespace), names, this.#pace));
      },
    );
  }

  #policiesOf(restriction: LostRestriction, login: MountEntry): Promise<PolicyNames> {
    return this.#policies.getOrInsertComputed(nameOfLogin(restriction, login), () =>
      this.#core.store.read(async (whole) => {
        const tx = inNamespace(withoutWrites(whole), login.namespace);
        if (login.table === 'auth') return policiesOfMethod(this.#core, tx, login, this.#pace);
        const groups = groupsOf(restriction.source);
        // An entity or an MFA secret concerns tokens with any policies.
        return groups.length > 0 ? policiesOfGroups(tx, groups) : 'any';
      }),
    );
  }

  /** Whether `namespace` is below that of the login, and a group on the way to it has members from an ancestor. */
  async #mayBeMember(login: MountEntry, namespace: Namespace | undefined): Promise<boolean> {
    if (!isWithin(namespace, login.namespace) || sameNamespace(namespace, login.namespace)) return false;
    return this.#foreign.getOrInsertComputed(namespacePath(namespace), () =>
      this.#core.store.read(async (whole) => {
        const tx = inNamespace(whole, namespace);
        for (const home of [tx, ...(await inAncestors(tx))])
          if ((await home.scan(OPEN_GROUPS, 1)).length > 0) return true;
        return false;
      }),
    );
  }

  async #callerOf({ source }: LostRestriction, namespace: Namespace | undefined) {
    const token =
      'key' in source && (await this.#core.store.read((tx) => getJson<TokenEntry>(tx, source.key)));
    if (!token) return undefined;
    const name = JSON.stringify([namespace, token.namespace, token.policies, token.entityId]);
    return this.#callers.getOrInsertComputed(name, () => callerAt(this.#core, token, namespace));
  }
}

/** The ACL policy that a write changes, as the former primary left it. */
export function policyOf(source: LostRestriction['source']) {
  const change = 'changes' in source && source.how.kind === 'policy' ? source.changes[0] : undefined;
  if (!change?.key.startsWith(POLICY_PREFIX)) return undefined;
  const { key, value } = change;
  return { name: key.slice(POLICY_PREFIX.length), lost: value && parseJsonEntry<PolicyEntry>(value) };
}

/**
 * Returns the path ranges in which one version of the policy that `source` writes may allow more than the other, from the root
 * namespace.
 */
export async function excessOf(
  tx: ReadTx,
  source: LostRestriction['source'],
  version: 'here' | 'lost',
  pace: Pace,
): Promise<readonly PathRange[]> {
  const { name = '', lost } = policyOf(source) ?? {};
  const { namespace } = source.owner.mount;
  const here = await getPolicy(inNamespace(tx, namespace), name);
  const texts = [here?.text ?? '', lost?.policy ?? ''] as const;
  const [ours, theirs] = version === 'here' ? texts : [texts[1], texts[0]];
  const isComparable = here === undefined || lost === undefined || sameSettings(here, lost);
  const ranges = [
    ...(await mayAllowMore(ours, theirs, pace)),
    ...(isComparable ? [] : await mayAllowMore(ours, '', pace)),
  ];
  return ranges.map((range) => ({ ...range, stem: namespacePath(namespace) + range.stem }));
}

/** The ID of the group whose members or policies a write changes. */
export function groupsOf(source: LostRestriction['source']): readonly string[] {
  const isOfGroup = 'changes' in source && ['group', 'member'].includes(source.how.kind);
  return isOfGroup ? (source.below ?? '').split('/').slice(2, 3) : [];
}

/** Whether a write of this kind to this mount decides who logs in, or with which policies. */
export function governsLogin({ table, type }: MountEntry, kind: string): boolean {
  return table === 'auth' || (type === 'identity' && OF_IDENTITY.test(kind));
}

/** Returns the range of all paths below `path`. */
export function folderRange(path: string): PathRange {
  return { stem: path, matches: 'all-below' };
}

export function overlapsAny(ranges: readonly PathRange[], target: PathRange): boolean {
  return ranges.some((range) => overlap(range, target));
}

/** The auth method or identity store in which a restriction takes a login, or some of its rights, away. */
function loginOf({ kind, owner, closedMount }: LostRestriction): MountEntry | undefined {
  const mount = closedMount ?? owner.mount;
  return governsLogin(mount, kind) ? mount : undefined;
}

/**
 * Whether a write to an auth method can let a user log in with roles that the write does not name. A lost mount can, because its
 * secret IDs and settings are put back with it.
 */
function admitsToAnyRole({ how: { kind }, owner, changes }: LostWrite): boolean {
  if (kind === 'mount') return owner.isLost === true;
  return kind === 'secret-id' || kind === 'config' || changes.some(({ value }) => hasGroups(value));
}

function nameOfLogin({ source }: LostRestriction, login: MountEntry): string {
  return [login.uuid, ...groupsOf(source)].join();
}

/** Builds the caller for a token in a namespace. Undefined for a token that does not work, as when its entity is disabled. */
function callerAt({ store, memory, env }: Core, token: TokenEntry, namespace: Namespace | undefined) {
  return store
    .read((tx) => callerOf(inNamespace(tx, namespace), memory, token, '', env))
    .catch((error: unknown) => {
      if (error instanceof Refusal && error.status === 403) return undefined;
      throw error;
    });
}
