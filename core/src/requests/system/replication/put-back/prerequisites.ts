/**
 * Which lost restrictions a lost write has to wait for. The former primary made the write under all of its earlier restrictions.
 * While one of them is not in force here, the write could give somebody what they never had.
 *
 * | The write                  | Waits for an earlier                                                                     |
 * |----------------------------|------------------------------------------------------------------------------------------|
 * | is in a secrets engine     | restriction of a policy, a token or a login that has access to its path                  |
 * | is a key or an issuer      | also: restriction of a role or a setting in its mount                                    |
 * | is a role                  | also: removal of a key or an issuer in its mount                                         |
 * | moves a mount              | the same as a write at the destination, and every restriction in the mount               |
 * | grants access              | change of a policy that it names; move, disable or lock of what it would grant access to |
 * | is in an auth method       | also: MFA enforcement, and restriction of its role or of the method's settings           |
 */

import { isWithin, type Namespace, namespacePath, sameNamespace } from '../../../../base/namespace.ts';
import { type Pace, paceOf } from '../../../../base/pace.ts';
import { Refusal } from '../../../../base/refusal.ts';
import { OPEN_GROUPS } from '../../../../model/identity/keys.ts';
import { SINGLETON_TYPES } from '../../../../model/mounts/catalog.ts';
import { type MountEntry, mountRequestPath } from '../../../../model/mounts/mount.ts';
import { inAncestors } from '../../../../model/namespaces/lineage.ts';
import type { Acl } from '../../../../model/policy/acl.ts';
import { ALL_PATHS, mayAllowMore, overlap, type PathRange } from '../../../../model/policy/grants.ts';
import {
  getPolicy,
  POLICY_PREFIX,
  type PolicyEntry,
  sameSettings,
} from '../../../../model/policy/policies.ts';
import { roleOnlyWidens } from '../../../../model/policy/widening.ts';
import type { TokenEntry } from '../../../../model/tokens/token.ts';
import { getJson, parseJsonEntry } from '../../../../storage/barrier/json-entry.ts';
import { inNamespace } from '../../../../storage/barrier/namespace-view.ts';
import { type ReadTx, type Tx, withoutWrites } from '../../../../storage/barrier/store.ts';
import type { Core } from '../../../kernel/core.ts';
import { type Return, rulesBelow } from '../../../kernel/provenance.ts';
import { keyOfOwner, type LostChange, type Owner } from '../stranded/lost-changes.ts';
import {
  type PolicyNames,
  policiesIn,
  policiesOfGroups,
  policiesOfMethod,
  rangesOf,
} from './login-policies.ts';
import { movedTo } from './of-mounts.ts';
import type { LostWrite } from './plan.ts';

/** A restriction of the set that this cluster lacked when the request began. */
export type Prerequisite = {
  readonly kind: string;
  readonly path: string;
  readonly owner: Owner;
  /** The lost write that it is part of, or else the lost change of a credential. */
  readonly source: LostWrite | LostChange;
  /** The mount that it moves or disables. */
  readonly closedMount?: MountEntry | undefined;
  /** The path of the namespace that it deletes or locks. */
  readonly closedNamespace?: string | undefined;
  readonly changedSince: boolean;
  /** Undefined once it is in force. */
  readonly findIn: (tx: Tx) => Promise<unknown>;
};

/** The mount in which a write takes effect, and its path there. */
export type Target = Pick<Return, 'below'> & { readonly mount: MountEntry };

/** `covers` says whether it concerns the secret at a path below the mount. */
type Governing = { readonly restriction: Prerequisite; readonly covers?: (below: string) => boolean };

/** What a write gives to those who hold it or log in with it. */
type Granted = {
  readonly namespace: Namespace | undefined;
  readonly policies: PolicyNames;
  readonly ranges: () => Promise<readonly PathRange[]>;
};

const KEYS = ['key', 'issuer'];
const RULES = ['role', 'config'];
/** These record that something was revoked, spent or issued, and give nobody access. */
const RECORDS = ['revocation', 'code', 'certificate', 'one-time-password', 'check-out'];
const OF_IDENTITY = /^(?:entity|group|member|mfa-)/;
const TOKENS = ['token', 'token-uses'];
/** With more restrictions on one mount, each is taken to concern all of its secrets. */
const COMPARED_BY_PATH_MAX = 1000;

export class Prerequisites {
  readonly #core: Core;
  readonly #pace: Pace;
  readonly #byKind: ReadonlyMap<string, readonly Prerequisite[]>;
  readonly #byMount: ReadonlyMap<string, readonly Prerequisite[]>;
  /** Those that may be in the way of any write in a secrets engine. */
  readonly #ofAccess: readonly Prerequisite[];
  readonly #governing = new Map<string, Promise<Set<Governing>>>();
  readonly #ofLogins = new Map<string, Promise<readonly PathRange[]>>();
  readonly #inForce = new Set<Prerequisite>();

  constructor(core: Core, restrictions: readonly Prerequisite[]) {
    this.#core = core;
    this.#pace = paceOf(core.env);
    const sorted = restrictions.toSorted((a, b) => firstIndexOf(a) - firstIndexOf(b));
    this.#byKind = Map.groupBy(sorted, ({ kind }) => kind);
    this.#byMount = Map.groupBy(sorted, ({ owner }) => owner.mount.uuid);
    this.#ofAccess = sorted.filter(
      (one) => TOKENS.includes(one.kind) || policyOf(one.source) !== undefined || loginOf(one) !== undefined,
    );
  }

  /** The restrictions that `write` waits for, as `tx` sees them. */
  async *missing(tx: Tx, write: LostWrite, target: Target): AsyncGenerator<Prerequisite> {
    if (this.#byKind.size === 0 || (await onlyNarrows(tx, write))) return;
    for await (const restriction of this.#before(tx, write, target)) {
      const { source } = restriction;
      if (this.#inForce.has(restriction) || ('id' in source && source.id === write.id)) continue;
      if ((await restriction.findIn(withoutWrites(tx))) === undefined) this.#inForce.add(restriction);
      else yield restriction;
    }
  }

  async *#before(tx: Tx, write: LostWrite, { mount, below }: Target): AsyncGenerator<Prerequisite> {
    const { kind } = write.how;
    const isEarlier = (restriction: Prerequisite) => firstIndexOf(restriction) < write.lastIndex;
    const inMount = this.#byMount.get(mount.uuid) ?? [];
    const ofKinds = (...kinds: string[]) => kinds.flatMap((one) => this.#byKind.get(one) ?? []);
    if (movedTo(write.item)) yield* inMount.filter(({ source }) => lastIndexOf(source) < write.lastIndex);
    if (mount.table === 'mounts' && !SINGLETON_TYPES.has(mount.type)) {
      if (RECORDS.includes(kind)) return;
      const governing = await this.#governingOf(mount);
      const isByPath = kind === 'secret' && below !== undefined && governing.size <= COMPARED_BY_PATH_MAX;
      for (const one of governing) {
        if (!isEarlier(one.restriction)) break;
        if (this.#inForce.has(one.restriction)) governing.delete(one);
        else if (!isByPath || (one.covers?.(below) ?? true)) yield one.restriction;
      }
      const others = KEYS.includes(kind) ? RULES : kind === 'role' ? KEYS : [];
      if (others.length > 0) yield* inMount.filter((one) => others.includes(one.kind) && isEarlier(one));
      return;
    }
    const granted = await this.#grantedBy(tx, write, mount);
    if (granted === undefined) return;
    const { namespace, policies } = granted;
    for (const one of ofKinds('policy')) {
      const name = policyOf(one.source)?.name;
      if (name === undefined || !sameNamespace(one.owner.mount.namespace, namespace)) continue;
      // A later one counts too if this cluster has given its name to other rules.
      if ((policies === 'any' || policies.includes(name)) && (isEarlier(one) || one.changedSince)) yield one;
    }
    const closing = ofKinds('mount', 'namespace', 'namespace-lock').filter(isEarlier);
    const ranges = closing.length > 0 ? await granted.ranges() : [];
    yield* closing.filter(({ closedMount, closedNamespace }) => {
      const path = closedMount ? mountRequestPath(closedMount) : closedNamespace;
      return path !== undefined && reaches(ranges, namespace, folder(path));
    });
    if (mount.table !== 'auth') return;
    const isOwnRule = (one: Prerequisite) => one.kind === 'config' || write.path.startsWith(`${one.path}/`);
    yield* ofKinds('config', 'role').filter(
      (one) => one.owner.mount.uuid === mount.uuid && isOwnRule(one) && isEarlier(one),
    );
    yield* ofKinds('mfa-enforcement').filter(
      (one) => isWithin(namespace, one.owner.mount.namespace) && isEarlier(one),
    );
  }

  /** The restrictions on who may use a secrets engine at its location, oldest first. */
  #governingOf(mount: MountEntry): Promise<Set<Governing>> {
    const path = mountRequestPath(mount);
    const known = this.#governing.get(path) ?? this.#findGoverning(mount, path);
    this.#governing.set(path, known);
    return known;
  }

  async #findGoverning(mount: MountEntry, path: string): Promise<Set<Governing>> {
    const { store } = this.#core;
    const found = new Set<Governing>();
    const hasForeignMembers = await this.#hasForeignMembers(mount.namespace);
    const acls = new Map<string, Acl | undefined>();
    for (const restriction of this.#ofAccess) {
      await this.#pace();
      const { source, owner } = restriction;
      const { namespace } = owner.mount;
      if (TOKENS.includes(restriction.kind) && 'key' in source) {
        const token = await store.read((tx) => getJson<TokenEntry>(tx, source.key));
        if (token === undefined) continue;
        const holder = JSON.stringify([token.namespace, token.policies, token.entityId]);
        if (!acls.has(holder)) acls.set(holder, await this.#rulesOf(token, path));
        const acl = acls.get(holder);
        if (acl?.root) found.add({ restriction });
        else if (acl?.reaches(''))
          found.add({ restriction, covers: (below) => acl.capabilities(below).includes('read') });
        continue;
      }
      const login = loginOf(restriction);
      const home = login ? login.namespace : namespace;
      const isAbove = isWithin(mount.namespace, home) && !sameNamespace(mount.namespace, home);
      const ranges =
        login === undefined
          ? await store.read((tx) => this.#excess(tx, source, 'here'))
          : isAbove && hasForeignMembers
            ? [ALL_PATHS]
            : await this.#rangesOfLogin(restriction, login);
      const covers = (below: string) => reaches(ranges, home, { stem: path + below, matches: 'stem' });
      if (reaches(ranges, home, folder(path))) found.add({ restriction, covers });
    }
    return found;
  }

  /** Undefined for a token that does not work, as when its entity is disabled. */
  #rulesOf(token: TokenEntry, path: string): Promise<Acl | undefined> {
    return rulesBelow(this.#core, { token }, path).catch((error: unknown) => {
      if (error instanceof Refusal && error.status === 403) return undefined;
      throw error;
    });
  }

  /** Where one version of a policy may allow more than the other. */
  async #excess(
    tx: ReadTx,
    source: Prerequisite['source'],
    of: 'here' | 'lost',
  ): Promise<readonly PathRange[]> {
    const policy = policyOf(source);
    if (policy === undefined) return [];
    const { name, lost } = policy;
    const here = await getPolicy(inNamespace(tx, source.owner.mount.namespace), name);
    const [ours, theirs] = of === 'here' ? [here?.text, lost?.policy] : [lost?.policy, here?.text];
    const isComparable = here === undefined || lost === undefined || sameSettings(here, lost);
    return [
      ...(await mayAllowMore(ours ?? '', theirs ?? '', this.#pace)),
      ...(isComparable ? [] : await mayAllowMore(ours ?? '', '', this.#pace)),
    ];
  }

  async #grantedBy(tx: Tx, write: LostWrite, mount: MountEntry): Promise<Granted | undefined> {
    const { namespace } = mount;
    if (policyOf(write)) return { namespace, policies: [], ranges: () => this.#excess(tx, write, 'lost') };
    if (!isOfLogin(mount, write.how.kind)) return undefined;
    const home = inNamespace(tx, namespace);
    const policies = movedTo(write.item)
      ? 'any'
      : [
          ...write.changes.flatMap(({ value }) => policiesIn(value)),
          ...(await policiesOfGroups(home, groupsOf(write))),
        ];
    return { namespace, policies, ranges: () => rangesOf(home, policies, this.#pace) };
  }

  /** Where the logins that a restriction ends or narrows may have access on this cluster. */
  #rangesOfLogin({ source }: Prerequisite, login: MountEntry): Promise<readonly PathRange[]> {
    const groups = 'changes' in source ? groupsOf(source) : [];
    const name = [login.uuid, ...groups].join();
    const known =
      this.#ofLogins.get(name) ??
      this.#core.store.read(async (whole) => {
        const tx = inNamespace(withoutWrites(whole), login.namespace);
        // An entity or an MFA secret concerns tokens with any policies.
        const ofIdentity = groups.length > 0 ? await policiesOfGroups(tx, groups) : 'any';
        const names =
          login.table === 'auth' ? await policiesOfMethod(this.#core, tx, login, this.#pace) : ofIdentity;
        return rangesOf(tx, names, this.#pace);
      });
    this.#ofLogins.set(name, known);
    return known;
  }

  /** Whether a group in `namespace` or above it has members from an ancestor, whose logins then have its policies. */
  #hasForeignMembers(namespace: Namespace | undefined): Promise<boolean> {
    return this.#core.store.read(async (whole) => {
      const tx = inNamespace(whole, namespace);
      for (const home of [tx, ...(await inAncestors(tx))])
        if ((await home.scan(OPEN_GROUPS, 1)).length > 0) return true;
      return false;
    });
  }
}

/** Whether it is a role or a user that certainly allows nothing new. */
async function onlyNarrows(tx: ReadTx, { how, owner, changes }: LostWrite): Promise<boolean> {
  const [change, another] = changes;
  if (!['role', 'user'].includes(how.kind) || change?.value === undefined || another) return false;
  const here = await getJson<unknown>(tx, keyOfOwner(owner, change.key));
  const home = inNamespace(tx, owner.mount.namespace);
  return here !== undefined && roleOnlyWidens(home, parseJsonEntry(change.value), here);
}

/** The ID of the group whose members or policies a write changes. */
function groupsOf({ how, below = '' }: LostWrite): readonly string[] {
  return ['group', 'member'].includes(how.kind) ? below.split('/').slice(2, 3) : [];
}

function isOfLogin({ table, type }: MountEntry, kind: string): boolean {
  return table === 'auth' || (type === 'identity' && OF_IDENTITY.test(kind));
}

/** The auth method or identity store in which a restriction takes a login, or some of its rights, away. */
function loginOf({ kind, owner, closedMount }: Prerequisite): MountEntry | undefined {
  const mount = closedMount ?? owner.mount;
  return isOfLogin(mount, kind) ? mount : undefined;
}

function firstIndexOf({ source }: Prerequisite): number {
  return source.firstIndex ?? 0;
}

function lastIndexOf(source: Prerequisite['source']): number {
  return 'lastIndex' in source ? source.lastIndex : (source.index ?? 0);
}

/** The ACL policy that a write changes, as the former primary left it. */
function policyOf(source: Prerequisite['source']) {
  const change = 'changes' in source && source.how.kind === 'policy' ? source.changes[0] : undefined;
  if (!change?.key.startsWith(POLICY_PREFIX)) return undefined;
  const { key, value } = change;
  return { name: key.slice(POLICY_PREFIX.length), lost: value && parseJsonEntry<PolicyEntry>(value) };
}

function folder(path: string): PathRange {
  return { stem: path, matches: 'all-below' };
}

/** `ranges` are those of a policy in `namespace`, and `target` counts from the root namespace. */
function reaches(ranges: readonly PathRange[], namespace: Namespace | undefined, target: PathRange): boolean {
  return ranges.some((range) => overlap({ ...range, stem: namespacePath(namespace) + range.stem }, target));
}
