/**
 * Compares one lost write with this cluster, and plans its put-back. A plan is `ready`, `same`, `conflict` (with the reason in
 * `danger`) or `done`. Its restrictions are the ways in which the write takes access away.
 * A write's `owner` is the mount that its keys belong to, and is `isLost` if the lost writes created that mount.
 */

import { type Bytes, sameValue, toHex, utf8 } from '../../../../base/bytes.ts';
import { fieldOf } from '../../../../base/parsed.ts';
import { badRequest } from '../../../../base/refusal.ts';
import { endedItem, type Fork } from '../../../../model/logical/ended.ts';
import { wasEnded } from '../../../../model/logical/ended-marks.ts';
import {
  type LostRows,
  type PutBack,
  type PutBackContext,
  type PutBackPlan,
  RESTRICTS,
  type RelatedRows,
  type Restriction,
} from '../../../../model/logical/lost-writes.ts';
import { type MountEntry, mountRequestPath } from '../../../../model/mounts/mount.ts';
import { findMountInCluster, mountByUuid } from '../../../../model/mounts/table.ts';
import { documentIn } from '../../../../storage/barrier/json-entry.ts';
import { inNamespace } from '../../../../storage/barrier/namespace-view.ts';
import type { Tx } from '../../../../storage/barrier/store.ts';
import { viewOf } from '../../../../storage/barrier/view.ts';
import type { Core } from '../../../kernel/core.ts';
import { isDisplaced, type ReturningData } from '../../../kernel/provenance.ts';
import {
  type KeyOwner,
  keyOfOwner,
  type LostChange,
  putBackContextOf,
  storedHash,
} from '../stranded/lost-changes.ts';
import { hasMark, putMark } from '../stranded/marks.ts';
import { digestOf, type LostItem } from './items.ts';
import { isBuiltin, pathToPutBack } from './of-mounts.ts';
import type { PolicyHolders } from './policy-holders.ts';

/** The lost changes that belong to one API path, and the rule that puts them back. */
export type LostWrite = {
  /** Unique, unlike the path. */
  readonly id: string;
  readonly path: string;
  readonly owner: KeyOwner;
  /** The put-back rule. */
  readonly how: Omit<PutBack, 'pathOf'>;
  readonly changes: LostChange[];
  /** Set if the write changed one item of an entry that holds many, such as a mount in a mount table. */
  readonly item?: LostItem;
  /** Other lost entries of the mount that its rule needs to read. */
  readonly related: RelatedRows;
  readonly holders: PolicyHolders;
  /** The point at which the stranded set diverged from this cluster's WAL, if known. */
  readonly fork: Fork | undefined;
  /** The storage key of the mark that records its put-back. */
  readonly mark: string;
  /** Its mark in the whole set. It differs if the write is of a part, whose later writes must know what was applied. */
  readonly markInSet: string;
  /** The time of its last change. */
  readonly time: number | undefined;
  /** The write was made with or after the lost disable of its mount. */
  readonly isCollateral: boolean;
  /**
   * The indexes of the WAL entries of its first and its last change. A change without one counts as made just before the first of
   * the set.
   */
  readonly firstIndex: number | undefined;
  readonly lastIndex: number;
  /**
   * Where the write's mount may have been when it was made (see `ReturningData`). Absent for a built-in mount, which never moves,
   * and for a write that itself sets the mount's location.
   */
  readonly origins: ReturningData['origins'] | undefined;
  /** The path relative to the mount. */
  readonly below: ReturningData['below'];
};

/** The planned effect of putting back one lost write. */
export type WritePlan = Omit<PutBackPlan, 'state'> & {
  /** `done`: an operator put it back, and this cluster has changed it since. */
  readonly state: PutBackPlan['state'] | 'done';
  /** This cluster has written it since the failover, or may have. */
  readonly isTouched: boolean;
  /** The mount that it changes, where that is now. */
  readonly mount: MountEntry;
  readonly restrictions: () => Promise<readonly Restriction[]>;
};

/**
 * Kinds that no DELETE request can address. The check for client deletions skips them, so that a flood of deletions cannot block
 * them.
 */
const UNDELETABLE = ['lease', 'secret-id', 'revocation', 'lockout'];
const CAS_DIGITS = 16;
/** The suffix of the mark that has the digest of a write's rows after a part of it was applied as a restriction. */
const NARROWED = '.narrowed';

const OF_DISABLED = 'a lost write disabled its whole mount, which clients of this cluster may still use';
const OF_DELETED = {
  yes: 'a client has deleted it on this cluster',
  perhaps: 'clients have deleted more in its mount than this cluster records, and perhaps this too',
};
const OF_UNLOGGED =
  'the log had dropped this write, so it is unknown whether this cluster has changed it since';
const OF_EITHER =
  'both clusters have changed the list that holds it, so this difference may be a change made here since the failover';

/** Returns the last lost value of each storage key of a write. */
export function rowsOf({ changes }: Pick<LostWrite, 'changes'>): LostRows {
  return new Map(changes.map(({ key, value }) => [key, value]));
}

/** Plans the put-back of a write. Undefined if it holds nothing to put back. */
export async function planOf(core: Core, tx: Tx, write: LostWrite): Promise<WritePlan | undefined> {
  const { owner, how, changes, mark, markInSet, item, related, fork } = write;
  const wasPutBack = await hasMark(tx, mark);
  const found = await putBackContextOf(core, tx, owner, changes, { wasPutBack, related, fork });
  const at = found && (await withoutOwnNarrowing(core, tx, write, found));
  const rows = rowsOf(write);
  const plan = at && (await how.plan(at, rows));
  if (at === undefined || plan === undefined) return undefined;
  const isTouched = item === undefined ? !at.untouched : item.was !== (await digestHere(core, tx, item));
  const noted = (narrow: PutBackPlan['apply']) => async () => {
    await narrow();
    if (at.untouched && item === undefined)
      tx.put(markInSet + NARROWED, await digestOfRows(core, at.tx, write));
  };
  const displaced = isDisplaced({
    origins: write.origins ?? [at.mount],
    destination: at.mount,
    below: write.below,
  });
  const mayHolderGain = (name: string, after: string) => write.holders.mayGain(at.tx, name, after);
  const restrictions = async () =>
    ((await how.restrictions?.({ ...at, isDisplaced: displaced, mayHolderGain }, rows, plan)) ?? []).map(
      (one) => (typeof one.narrow === 'function' ? { ...one, narrow: noted(one.narrow) } : one),
    );
  const { mount = at.mount } = plan;
  if (plan.state === 'same') return { ...plan, mount, isTouched, restrictions };
  const isCollateral = write.isCollateral && plan.action !== 'write';
  const deletion = await deletionOf(at, write, plan);
  const isUnlogged = changes.some(({ was }) => was === undefined);
  return {
    ...(isUnlogged && { danger: OF_UNLOGGED }),
    ...plan,
    mount,
    isTouched,
    restrictions,
    state: wasPutBack ? 'done' : isCollateral || deletion ? 'conflict' : plan.state,
    ...(deletion && { danger: deletion }),
    ...(isCollateral && { danger: OF_DISABLED }),
    async apply() {
      if (storesPluginConnection(write)) await core.replication.versionGate.use(tx, 'plugins');
      await (mark === markInSet ? plan.apply() : noted(plan.apply)());
      if (owner.isLost && (await mountByUuid(tx, owner.mount, owner.mount.uuid)) === undefined)
        throw badRequest(
          `this cluster lacks its ${isBuiltin(owner.mount) ? 'namespace' : 'mount'}: put back ${pathToPutBack(owner.mount)} first`,
        );
      await item?.remember(tx);
      if (!plan.isPartial) putMark(tx, mark);
    },
  };
}

/** Explains a plan in the state `done` or `conflict`. Returns '' for the others. */
export function reasonOf({ state, danger }: WritePlan): string {
  if (state === 'done') return 'an operator put it back, and this cluster has changed it since';
  return state === 'conflict' ? (danger ?? 'this cluster has changed it since the failover') : '';
}

/**
 * Returns the check-and-set token of the state that a plan replaces. Rows enter it by the hash of their ciphertext, which reveals
 * nothing of a value.
 */
export async function casOf(core: Core, tx: Tx, write: LostWrite, plan: WritePlan): Promise<string> {
  const { path, owner, changes, item } = write;
  const hashes = [path];
  if (item !== undefined) hashes.push(item.id, await digestHere(core, tx, item));
  for (const key of new Set([...changes.map(({ key }) => key), ...(plan.replaces ?? [])]))
    hashes.push(key, await storedHash(core, tx, keyOfOwner(owner, key)));
  return toHex(core.env.crypto.sha256(utf8(hashes.join()))).slice(0, CAS_DIGITS);
}

/**
 * Returns the put-back rule for one item of a collection (an entry that holds many items), with the same conflict rules as for a
 * whole entry.
 */
export function itemPutBack(core: Core, { rule, id, lost, was }: LostItem): LostWrite['how'] {
  return {
    kind: rule.kind,
    async plan(at) {
      const here = await rule.find(at, id);
      const plan = await rule.change(at, { id, lost, here });
      if (plan === undefined) return undefined;
      const digest = digestOf(core, rule, here);
      const danger = plan.danger ?? (was === null && plan.state === undefined ? OF_EITHER : undefined);
      const state = plan.state ?? (digest === was && danger === undefined ? 'ready' : 'conflict');
      return {
        action: lost === undefined ? 'delete' : 'write',
        ...plan,
        state: digest === digestOf(core, rule, lost) ? 'same' : state,
        ...(danger !== undefined && { danger }),
      };
    },
    restrictions: async (at) =>
      rule.restricts?.({ id, lost, here: await rule.find(at, id) }) ? [RESTRICTS] : [],
  };
}

/** Why a write that is otherwise ready could undo a client's deletion. */
async function deletionOf(
  at: PutBackContext,
  { path, below, origins, how, changes, item }: LostWrite,
  plan: PutBackPlan,
): Promise<string | undefined> {
  const storesData = item?.lost !== undefined || changes.some(({ value }) => value !== undefined);
  if (plan.state !== 'ready' || !storesData || UNDELETABLE.includes(how.kind)) return undefined;
  const here = origins && below !== undefined ? mountRequestPath(at.mount) + below : path;
  const found = await findMountInCluster(at.tx, here);
  if (found === undefined) return undefined;
  for (const rest of [found.rest, ...(plan.deletedAt ?? [])]) {
    const ended = await wasEnded(at, endedItem(found.mount, rest));
    if (ended !== 'no') return OF_DELETED[ended];
  }
  return undefined;
}

async function digestHere(core: Core, whole: Tx, { rule, owner, id }: LostItem): Promise<string> {
  const tx = inNamespace(whole, owner.mount.namespace);
  return digestOf(core, rule, await rule.find({ tx, view: viewOf(tx, owner.prefix) }, id));
}

/** A part of a write that was applied as a restriction is no change by this cluster, so the rest is no conflict. */
async function withoutOwnNarrowing(
  core: Core,
  tx: Tx,
  write: LostWrite,
  at: PutBackContext,
): Promise<PutBackContext> {
  const digest = at.untouched ? undefined : await tx.get(write.markInSet + NARROWED);
  return digest && sameValue(digest, await digestOfRows(core, at.tx, write))
    ? { ...at, untouched: true, touched: new Set() }
    : at;
}

async function digestOfRows({ env }: Core, tx: Tx, { owner, changes }: LostWrite): Promise<Bytes> {
  const values = await Promise.all(changes.map(({ key }) => tx.get(keyOfOwner(owner, key))));
  return env.crypto.sha256(utf8(values.map((value) => value && toHex(env.crypto.sha256(value))).join()));
}

function storesPluginConnection({ owner, changes }: LostWrite): boolean {
  return (
    owner.mount.type === 'database' &&
    changes.some(({ value }) => value && fieldOf(documentIn(value), 'external'))
  );
}
