/**
 * Which lost restrictions a lost write has to wait for. The former primary made the write under all of its earlier restrictions.
 * While one of them is not in force here, the write could give somebody what they never had.
 *
 * | The write              | Waits for an earlier                                                                     |
 * |------------------------|------------------------------------------------------------------------------------------|
 * | is in a secrets engine | restriction of a policy, a token or a login that has access to its path                  |
 * | is a key or an issuer  | also: restriction of a role or a setting in its mount                                    |
 * | is a role there        | also: removal of a key or an issuer in its mount                                         |
 * | moves a mount          | the same as a write at the destination, and every restriction in the mount               |
 * | grants access          | change of a policy that it names; move, disable or lock of what it would grant access to |
 * | widens a policy        | also: restriction of a token or a login that has it, or of another policy on its paths   |
 * | is in an auth method   | also: MFA enforcement, and restriction of its role or of the method's settings           |
 */

import { isWithin, sameNamespace } from '../../../../base/namespace.ts';
import { type Pace, paceOf } from '../../../../base/pace.ts';
import { SINGLETON_TYPES } from '../../../../model/mounts/catalog.ts';
import { type MountEntry, mountRequestPath } from '../../../../model/mounts/mount.ts';
import type { PathRange } from '../../../../model/policy/grants.ts';
import { roleOnlyWidens } from '../../../../model/policy/widening.ts';
import { getJson, parseJsonEntry } from '../../../../storage/barrier/json-entry.ts';
import { inNamespace } from '../../../../storage/barrier/namespace-view.ts';
import { type ReadTx, type Tx, withoutWrites } from '../../../../storage/barrier/store.ts';
import type { Core } from '../../../kernel/core.ts';
import { keyOfOwner } from '../stranded/lost-changes.ts';
import { policiesIn, policiesOfGroups, rangesOf } from './login-policies.ts';
import { movedTo } from './of-mounts.ts';
import type { LostWrite } from './plan.ts';
import {
  type Covers,
  excessOf,
  folder,
  groupsOf,
  isOfAccess,
  isOfLogin,
  type LostRestriction,
  policyOf,
  RevivedAccess,
  reaches,
} from './revived-access.ts';

type Restrictions = AsyncGenerator<LostRestriction>;

const KEYS = ['key', 'issuer'];
const RULES = ['role', 'config'];
/** These record that something was revoked, spent or issued, and give nobody access. */
const RECORDS = ['revocation', 'code', 'certificate', 'one-time-password', 'check-out'];
/** With more restrictions on one mount, each is taken to concern all of its secrets. */
const COMPARED_BY_PATH_MAX = 1000;

export class Prerequisites {
  readonly #pace: Pace;
  readonly #access: RevivedAccess;
  /** All lists are in the order of the WAL. */
  readonly #byKind: ReadonlyMap<string, readonly LostRestriction[]>;
  readonly #byMount: ReadonlyMap<string, readonly LostRestriction[]>;
  readonly #ofAccess: readonly LostRestriction[];
  /** By the path of a secrets engine. */
  readonly #governing = new Map<string, Promise<Map<LostRestriction, Covers>>>();
  readonly #inForce = new Set<LostRestriction>();

  constructor(core: Core, restrictions: readonly LostRestriction[]) {
    this.#pace = paceOf(core.env);
    this.#access = new RevivedAccess(core, this.#pace);
    const sorted = inWalOrder(restrictions);
    this.#byKind = Map.groupBy(sorted, ({ kind }) => kind);
    this.#byMount = Map.groupBy(sorted, ({ owner }) => owner.mount.uuid);
    this.#ofAccess = sorted.filter(isOfAccess);
  }

  /** The restrictions that `write` waits for, as `tx` sees them. `mount` is where it would take effect. */
  async *missing(tx: Tx, write: LostWrite, mount: MountEntry): Restrictions {
    if (this.#byKind.size === 0 || (await onlyNarrows(tx, write))) return;
    for await (const restriction of this.#before(tx, write, mount)) {
      const { source } = restriction;
      if (this.#inForce.has(restriction) || ('id' in source && source.id === write.id)) continue;
      if ((await restriction.findIn(withoutWrites(tx))) === undefined) this.#inForce.add(restriction);
      else yield restriction;
    }
  }

  async *#before(tx: Tx, write: LostWrite, mount: MountEntry): Restrictions {
    // One that went on after the move waits for it.
    if (movedTo(write.item))
      yield* this.#inMount(mount).filter(({ source }) => lastIndexOf(source) < write.lastIndex);
    if (mount.table === 'mounts' && !SINGLETON_TYPES.has(mount.type)) yield* this.#beforeData(write, mount);
    else if (policyOf(write)) yield* this.#beforePolicy(tx, write);
    else if (isOfLogin(mount, write.how.kind)) yield* this.#beforeLogin(tx, write, mount);
  }

  async *#beforeData(write: LostWrite, mount: MountEntry): Restrictions {
    const { how, below } = write;
    if (RECORDS.includes(how.kind)) return;
    const governing = await this.#governingOf(mount);
    const isByPath = how.kind === 'secret' && below !== undefined && governing.size <= COMPARED_BY_PATH_MAX;
    for (const [restriction, covers] of governing) {
      if (!precedes(restriction, write)) break;
      if (this.#inForce.has(restriction)) governing.delete(restriction);
      else if (!isByPath || covers(below)) yield restriction;
    }
    const kinds = KEYS.includes(how.kind) ? RULES : how.kind === 'role' ? KEYS : [];
    yield* this.#earlier(write, ...kinds).filter(({ owner }) => owner.mount.uuid === mount.uuid);
  }

  async *#beforePolicy(tx: Tx, write: LostWrite): Restrictions {
    const { namespace } = write.owner.mount;
    const ranges = await excessOf(tx, write, 'lost', this.#pace);
    if (ranges.length === 0) return;
    yield* this.#closing(write, ranges);
    for (const restriction of this.#ofAccess) {
      if (!precedes(restriction, write)) break;
      await this.#pace();
      const concerns = policyOf(restriction.source)
        ? (await this.#access.rangesIn(restriction, namespace)).some((range) => reaches(ranges, range))
        : await this.#access.holds(restriction, namespace, policyOf(write)?.name ?? '');
      if (concerns) yield restriction;
    }
  }

  async *#beforeLogin(tx: Tx, write: LostWrite, mount: MountEntry): Restrictions {
    const { namespace } = mount;
    const home = inNamespace(tx, namespace);
    const names = movedTo(write.item)
      ? 'any'
      : [
          ...write.changes.flatMap(({ value }) => policiesIn(value)),
          ...(await policiesOfGroups(home, groupsOf(write))),
        ];
    for (const restriction of this.#byKind.get('policy') ?? []) {
      const name = policyOf(restriction.source)?.name;
      if (name === undefined || !sameNamespace(restriction.owner.mount.namespace, namespace)) continue;
      // A later one counts too if this cluster has given its name to other rules.
      if (
        (names === 'any' || names.includes(name)) &&
        (precedes(restriction, write) || restriction.changedSince)
      )
        yield restriction;
    }
    if (this.#closing(write, [folder('')]).length > 0)
      yield* this.#closing(write, await rangesOf(home, names, this.#pace));
    if (mount.table !== 'auth') return;
    yield* this.#earlier(write, ...RULES).filter(
      ({ owner, kind, path }) =>
        owner.mount.uuid === mount.uuid && (kind === 'config' || write.path.startsWith(`${path}/`)),
    );
    yield* this.#earlier(write, 'mfa-enforcement').filter(({ owner }) =>
      isWithin(namespace, owner.mount.namespace),
    );
  }

  /** The earlier moves, disables, deletions and locks of what is within `ranges`. */
  #closing(write: LostWrite, ranges: readonly PathRange[]): readonly LostRestriction[] {
    return this.#earlier(write, 'mount', 'namespace', 'namespace-lock').filter(
      ({ closedMount, closedNamespace }) => {
        const path = closedMount ? mountRequestPath(closedMount) : closedNamespace;
        return path !== undefined && reaches(ranges, folder(path));
      },
    );
  }

  #earlier(write: LostWrite, ...kinds: readonly string[]): readonly LostRestriction[] {
    return kinds.flatMap((kind) => this.#byKind.get(kind) ?? []).filter((one) => precedes(one, write));
  }

  #inMount({ uuid }: MountEntry): readonly LostRestriction[] {
    return this.#byMount.get(uuid) ?? [];
  }

  /** The restrictions on who may use a secrets engine at its location. */
  #governingOf(mount: MountEntry): Promise<Map<LostRestriction, Covers>> {
    const find = async () => {
      const found = new Map<LostRestriction, Covers>();
      for (const restriction of this.#ofAccess) {
        const covers = await this.#access.to(restriction, mount);
        if (covers !== undefined) found.set(restriction, covers);
        await this.#pace();
      }
      return found;
    };
    const path = mountRequestPath(mount);
    const known = this.#governing.get(path) ?? find();
    this.#governing.set(path, known);
    return known;
  }
}

export function inWalOrder<T extends LostRestriction>(restrictions: readonly T[]): readonly T[] {
  return restrictions.toSorted((a, b) => (a.source.firstIndex ?? 0) - (b.source.firstIndex ?? 0));
}

/** Whether it began before the last change of the write. */
function precedes({ source }: LostRestriction, write: LostWrite): boolean {
  return (source.firstIndex ?? 0) < write.lastIndex;
}

function lastIndexOf(source: LostRestriction['source']): number {
  return 'lastIndex' in source ? source.lastIndex : (source.index ?? 0);
}

/** Whether it is a role or a user that certainly allows nothing new. */
async function onlyNarrows(tx: ReadTx, { how, owner, changes }: LostWrite): Promise<boolean> {
  const [change, another] = changes;
  if (!['role', 'user'].includes(how.kind) || change?.value === undefined || another) return false;
  const here = await getJson<unknown>(tx, keyOfOwner(owner, change.key));
  const home = inNamespace(tx, owner.mount.namespace);
  return here !== undefined && roleOnlyWidens(home, parseJsonEntry(change.value), here);
}
