/**
 * Determines which lost restrictions a lost write has to wait for before it is put back. A restriction is a write that took
 * access away, and a grant is one that gave access. The former primary made the write under all of its earlier restrictions.
 * While one of them is not in force here, the write could give somebody what they never had.
 *
 * | The write                | Waits for an earlier                                                                   |
 * |--------------------------|----------------------------------------------------------------------------------------|
 * | is in a secrets engine   | restriction of a policy, a token or a login that has access to its path                |
 * | creates a namespace      | the same                                                                               |
 * | is a key or an issuer    | also: restriction of a role or a setting in its mount                                  |
 * | is a role there          | also: removal of a key or an issuer in its mount                                       |
 * | moves a mount            | the same as a write at the destination, and each restriction or overwrite in the mount |
 * | grants access            | change of a policy that it leads to; move, lock, deletion or restriction of its paths  |
 * | widens a policy          | also: restriction of a token or a login that has it, or of another policy on its paths |
 * | gives an identity rights | also: restriction of a token or a login that has an entity                             |
 * | is in an auth method     | also: MFA enforcement, and restriction of its role, its secret IDs or the settings     |
 *
 * Each also waits for the disable of its mount, and for the deletion or the lock of its namespace, whenever those came. For a
 * grant, the later restrictions of policies, tokens and logins count too: its holders never had what this cluster has written
 * since. They and a later move also count for data that was written under an intermediate version of a policy or login (an
 * interim rule). Put-back never restores such a version, so that data is safe only under the last one.
 */

import { isWithin, type Namespace, namespacePath, sameNamespace } from '../../../../base/namespace.ts';
import { type Pace, paceOf } from '../../../../base/pace.ts';
import { SINGLETON_TYPES } from '../../../../model/mounts/catalog.ts';
import { type MountEntry, mountRequestPath } from '../../../../model/mounts/mount.ts';
import { type NamespaceEntry, nameOf } from '../../../../model/namespaces/registry.ts';
import type { PathRange } from '../../../../model/policy/grants.ts';
import { roleOnlyWidens } from '../../../../model/policy/widening.ts';
import { getJson, parseJsonEntry } from '../../../../storage/barrier/json-entry.ts';
import { inNamespace } from '../../../../storage/barrier/namespace-view.ts';
import { type ReadTx, type Tx, withoutWrites } from '../../../../storage/barrier/store.ts';
import type { Core } from '../../../kernel/core.ts';
import type { CommitMarks } from '../stranded/apply.ts';
import { keyOfOwner } from '../stranded/lost-changes.ts';
import type { InterimRules } from './interim-rules.ts';
import { rangesOf } from './login-policies.ts';
import { movedTo } from './of-mounts.ts';
import type { LostWrite } from './plan.ts';
import {
  type Covers,
  excessOf,
  folderRange,
  governsLogin,
  groupsOf,
  type LostRestriction,
  overlapsAny,
  policyOf,
  RevivedAccess,
  restrictsAccess,
} from './revived-access.ts';

type Restrictions = AsyncGenerator<LostRestriction>;

/** The restrictions of tokens and logins, by the policies that they have in one namespace. */
type Holders = {
  readonly byPolicy: Map<string, LostRestriction[]>;
  readonly ofAny: LostRestriction[];
  readonly withEntity: LostRestriction[];
};

const CLOSING_KINDS = ['mount', 'namespace', 'namespace-lock'];
/** The kinds of writes that hold key material. */
export const KEYS = ['key', 'issuer'];
const RULE_KINDS = ['role', 'config'];
/** These record that something was revoked, spent or issued, and give nobody access. */
const RECORD_KINDS = ['revocation', 'code', 'certificate', 'one-time-password', 'check-out'];
/** With more restrictions than this on one mount, each is assumed to concern all of its secrets. */
const COMPARED_BY_PATH_MAX = 1000;

/**
 * Finds the restrictions (lost writes that took access away) that must be in force on this cluster before a lost write is put
 * back.
 */
export class Prerequisites {
  readonly #pace: Pace;
  readonly #access: RevivedAccess;
  readonly #interim: InterimRules;
  /** All lists are in the order of the WAL. */
  readonly #all: readonly LostRestriction[];
  readonly #ofAccess: readonly LostRestriction[];
  readonly #byKind: ReadonlyMap<string, readonly LostRestriction[]>;
  /** By the UUID of the mount, then by kind. */
  readonly #byMount: ReadonlyMap<string, ReadonlyMap<string, readonly LostRestriction[]>>;
  /** The secrets engines that have any restriction. */
  readonly #engines: readonly MountEntry[];
  /** By the path of a secrets engine. */
  readonly #governing = new Map<string, Promise<Map<LostRestriction, Covers>>>();
  /** By the path of a namespace. */
  readonly #holders = new Map<string, Promise<Holders>>();
  readonly #inForce = new Set<LostRestriction>();

  constructor(
    core: Core,
    restrictions: readonly LostRestriction[],
    grants: readonly LostWrite[],
    interim: InterimRules,
  ) {
    this.#interim = interim;
    this.#pace = paceOf(core.env);
    this.#access = new RevivedAccess(core, this.#pace, grants);
    this.#all = inWalOrder(restrictions);
    this.#ofAccess = this.#all.filter(restrictsAccess);
    const byKind = (some: readonly LostRestriction[]) => Map.groupBy(some, ({ kind }) => kind);
    const byMount = [...Map.groupBy(this.#all, ({ owner }) => owner.mount.uuid)];
    this.#byKind = byKind(this.#all);
    this.#byMount = new Map(byMount.map(([uuid, some]) => [uuid, byKind(some)]));
    this.#engines = byMount.flatMap(([, [first]]) =>
      first && isEngine(first.owner.mount) ? first.owner.mount : [],
    );
  }

  /**
   * Yields the restrictions that `write` waits for and that are not in force in `tx`. `mount` is where it would take effect.
   * `together` identifies the writes that are applied in the same transaction, which do not count.
   */
  async *missing(tx: Tx, write: LostWrite, mount: MountEntry, together?: CommitMarks): Restrictions {
    if (this.#all.length === 0 || (await isHarmless(tx, write))) return;
    for await (const restriction of this.#before(tx, write, mount)) {
      const { source } = restriction;
      if (this.#inForce.has(restriction)) continue;
      if ('mark' in source && (source.mark === write.mark || together?.has(source.mark))) continue;
      if ((await restriction.findIn(withoutWrites(tx))) === undefined) this.#inForce.add(restriction);
      else yield restriction;
    }
  }

  async *#before(tx: Tx, write: LostWrite, mount: MountEntry): Restrictions {
    if (movedTo(write.item)) yield* this.#beforeMove(write, mount);
    const engine = isEngine(mount) ? mount : newNamespaceAsEngine(write);
    if (engine) yield* this.#beforeData(write, engine);
    else if (policyOf(write)) yield* this.#beforePolicy(tx, write);
    else if (governsLogin(mount, write.how.kind)) yield* this.#beforeLogin(tx, write, mount);
  }

  /**
   * Yields the restrictions that a lost move waits for. Moving an auth method to another namespace gives its logins that
   * namespace's policies, so it counts as a grant.
   */
  *#beforeMove(write: LostWrite, mount: MountEntry): Generator<LostRestriction> {
    for (const restriction of [...(this.#byMount.get(mount.uuid)?.values() ?? [])].flat()) {
      const isGrant =
        mount.table === 'auth' && !sameNamespace(restriction.owner.mount.namespace, mount.namespace);
      if (isGrant || precedes(restriction, write)) yield restriction;
    }
  }

  async *#beforeData(write: LostWrite, mount: MountEntry): Restrictions {
    const { how, below } = write;
    const isUnderInterim = this.#interim.mayGovern(write.lastIndex);
    yield* this.#enclosing(mount);
    if (isUnderInterim)
      yield* this.#byKind.get('mount')?.filter(({ closedMount }) => closedMount?.uuid === mount.uuid) ?? [];
    const governing = await this.#governingOf(mount);
    const isByPath = how.kind === 'secret' && below !== undefined && governing.size <= COMPARED_BY_PATH_MAX;
    for (const [restriction, covers] of governing) {
      if (!isUnderInterim && !precedes(restriction, write)) break;
      if (this.#inForce.has(restriction)) governing.delete(restriction);
      else if (!isByPath || covers(below)) yield restriction;
    }
    yield* this.#inMount(
      write,
      mount,
      KEYS.includes(how.kind) ? RULE_KINDS : how.kind === 'role' ? KEYS : [],
    );
  }

  async *#beforePolicy(tx: Tx, write: LostWrite): Restrictions {
    const { namespace } = write.owner.mount;
    const ranges = await excessOf(tx, write, 'lost', this.#pace);
    if (ranges.length === 0) return;
    yield* this.#enclosing(write.owner.mount);
    yield* this.#opened(write, ranges);
    const { byPolicy, ofAny } = await this.#holdersIn(namespace);
    yield* [...(byPolicy.get(policyOf(write)?.name ?? '') ?? []), ...ofAny];
    for (const other of this.#byKind.get('policy') ?? []) {
      await this.#pace();
      const excess = policyOf(other.source) ? await this.#access.rangesIn(other, namespace) : [];
      if (excess.some((range) => overlapsAny(ranges, range))) yield other;
    }
  }

  async *#beforeLogin(tx: Tx, write: LostWrite, mount: MountEntry): Restrictions {
    const { namespace } = mount;
    const home = inNamespace(tx, namespace);
    yield* this.#enclosing(mount);
    const names = movedTo(write.item) ? 'any' : await this.#access.policiesOfWrite(home, write, mount);
    if (names.length > 0 || groupsOf(write).length > 0) {
      for (const restriction of this.#byKind.get('policy') ?? []) {
        const name = policyOf(restriction.source)?.name;
        if (name === undefined || !sameNamespace(restriction.owner.mount.namespace, namespace)) continue;
        if (names === 'any' || names.includes(name)) yield restriction;
      }
      const ranges = [await rangesOf(home, names, this.#pace), await this.#access.grantedTo(mount, names)];
      yield* this.#opened(write, ranges.flat());
      if (mount.type === 'identity') yield* (await this.#holdersIn(namespace)).withEntity;
    }
    if (mount.table !== 'auth') return;
    // A role also waits for restrictions of its secret IDs, because it determines what they allow.
    const kinds = write.how.kind === 'role' ? ['config', 'secret-id'] : RULE_KINDS;
    for (const restriction of this.#inMount(write, mount, kinds)) {
      const { kind, path } = restriction;
      if (kind === 'config' || write.path.startsWith(`${path}/`) || path.startsWith(`${write.path}/`))
        yield restriction;
    }
    for (const enforcement of earlier(write, this.#byKind.get('mfa-enforcement')))
      if (isWithin(namespace, enforcement.owner.mount.namespace)) yield enforcement;
  }

  /** The disable of a mount, and the deletion or the lock of its namespaces. They also govern what was written before them. */
  *#enclosing(mount: MountEntry): Generator<LostRestriction> {
    for (const restriction of CLOSING_KINDS.flatMap((kind) => this.#byKind.get(kind) ?? [])) {
      const { source, closedMount, closedNamespace } = restriction;
      const isDisabled = closedMount?.uuid === mount.uuid && !('item' in source && movedTo(source.item));
      if (isDisabled || (closedNamespace && namespacePath(mount.namespace).startsWith(closedNamespace)))
        yield restriction;
    }
  }

  /** The earlier restrictions of the namespaces, mounts, secrets, keys and roles that are within `ranges`. */
  *#opened(write: LostWrite, ranges: readonly PathRange[]): Generator<LostRestriction> {
    for (const restriction of earlier(write, ...CLOSING_KINDS.map((kind) => this.#byKind.get(kind)))) {
      const { closedMount, closedNamespace } = restriction;
      const path = closedMount ? mountRequestPath(closedMount) : closedNamespace;
      if (path !== undefined && overlapsAny(ranges, folderRange(path))) yield restriction;
    }
    for (const mount of this.#engines) {
      if (!overlapsAny(ranges, folderRange(mountRequestPath(mount)))) continue;
      yield* this.#inMount(write, mount, [...KEYS, 'role']);
      let compared = 0;
      for (const restriction of this.#inMount(write, mount, ['secret', 'overwrite'])) {
        const { source } = restriction;
        const below = 'how' in source && source.how.kind === 'secret' ? source.below : undefined;
        const isByPath = below !== undefined && ++compared <= COMPARED_BY_PATH_MAX;
        if (!isByPath || overlapsAny(ranges, { stem: mountRequestPath(mount) + below, matches: 'stem' }))
          yield restriction;
      }
    }
  }

  /** The earlier restrictions in a mount. */
  #inMount(write: LostWrite, { uuid }: MountEntry, kinds: readonly string[]): Generator<LostRestriction> {
    return earlier(write, ...kinds.map((kind) => this.#byMount.get(uuid)?.get(kind)));
  }

  /** The restrictions on who may use a secrets engine at its location. */
  #governingOf(mount: MountEntry): Promise<Map<LostRestriction, Covers>> {
    return this.#governing.getOrInsertComputed(mountRequestPath(mount), async () => {
      const found = new Map<LostRestriction, Covers>();
      for (const restriction of this.#ofAccess) {
        const covers = await this.#access.to(restriction, mount);
        if (covers !== undefined) found.set(restriction, covers);
        await this.#pace();
      }
      return found;
    });
  }

  #holdersIn(namespace: Namespace | undefined): Promise<Holders> {
    return this.#holders.getOrInsertComputed(namespacePath(namespace), async () => {
      const holders: Holders = { byPolicy: new Map(), ofAny: [], withEntity: [] };
      for (const restriction of this.#ofAccess) {
        const names = await this.#access.policiesIn(restriction, namespace);
        if (names === 'any') holders.ofAny.push(restriction);
        else for (const name of new Set(names)) holders.byPolicy.getOrInsert(name, []).push(restriction);
        if (await this.#access.hasEntity(restriction, namespace)) holders.withEntity.push(restriction);
        await this.#pace();
      }
      return holders;
    });
  }
}

export function inWalOrder<T extends LostRestriction>(restrictions: readonly T[]): readonly T[] {
  return restrictions.toSorted((a, b) => a.firstIndex - b.firstIndex);
}

/** Whether it began before the last change of the write. */
function precedes({ firstIndex }: LostRestriction, write: LostWrite): boolean {
  return firstIndex < write.lastIndex;
}

function* earlier(
  write: LostWrite,
  ...lists: readonly (readonly LostRestriction[] | undefined)[]
): Generator<LostRestriction> {
  for (const list of lists) {
    for (const restriction of list ?? []) {
      if (!precedes(restriction, write)) break;
      yield restriction;
    }
  }
}

/** Represents a new namespace as a secrets engine of the same name, because the policies of its ancestors govern both alike. */
function newNamespaceAsEngine({ how, changes: [change], owner }: LostWrite): MountEntry | undefined {
  if (how.kind !== 'namespace' || change?.value === undefined || change.was) return undefined;
  const entry = parseJsonEntry<NamespaceEntry>(change.value);
  const path = `${nameOf(entry)}/`;
  const parent = { id: entry.parentId, path: entry.path.slice(0, -path.length) };
  return { ...owner.mount, namespace: parent.path === '' ? undefined : parent, path };
}

function isEngine({ table, type }: MountEntry): boolean {
  return table === 'mounts' && !SINGLETON_TYPES.has(type);
}

/**
 * Whether a write grants nothing: it only records an event in a secrets engine (`RECORD_KINDS`), or it is a role or a user that
 * certainly allows nothing new.
 */
export async function isHarmless(tx: ReadTx, { how, owner, changes }: LostWrite): Promise<boolean> {
  if (isEngine(owner.mount) && RECORD_KINDS.includes(how.kind)) return true;
  const [change, another] = changes;
  if (!['role', 'user'].includes(how.kind) || change?.value === undefined || another) return false;
  const here = await getJson<unknown>(tx, keyOfOwner(owner, change.key));
  const home = inNamespace(tx, owner.mount.namespace);
  return here !== undefined && roleOnlyWidens(home, parseJsonEntry(change.value), here);
}
