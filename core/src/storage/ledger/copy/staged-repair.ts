/**
 * A Merkle sync of a secondary that must stay promotable if it loses its source, the primary, halfway. A head is a WAL position
 * with its Merkle roots, and the plan is a stored row with the old and the new head. The fetched differences are stored beside
 * the data, below the unreplicated prefix `own/`, and replace it only when they are complete. docs/formats/ledger-rows.md has the
 * rows.
 *
 *   staging ── commit ──▶ applying ──▶ settled at the source's head
 *      └────── endRepair ─────────────▶ at the old head; the differences stay for the next attempt
 *
 * Invariants
 *   R57  The data changes only after the commit that names the new head, and from there `endRepair` needs nothing but this storage.
 *   -    The plan is checked against the Merkle root of the data, so one that an earlier release has left behind does no harm.
 */

import { type Bytes, toHex, utf8 } from '../../../base/bytes.ts';
import { FETCH_PARALLEL_MAX, SWEEP_ROWS_MAX } from '../../../base/limits.ts';
import { paceOf } from '../../../base/pace.ts';
import { Fault } from '../../../base/refusal.ts';
import {
  DamagedData,
  type Entry,
  type Key,
  keyAfter,
  prefixEnd,
  type SpacePriority,
  type Write,
} from '../../engine/engine.ts';
import { applyCommit } from '../apply/apply-commit.ts';
import { assertReplicated, verified } from '../apply/from-primary.ts';
import { START } from '../content.ts';
import { IndexDraft } from '../draft.ts';
import { decodeDocument, decodeLogRow, encodeDocument, encodeLogRow } from '../layout/rows.ts';
import { Divergence, type EncodedRecord, type Head, type StagedRepair, type TrieNode } from '../ledger.ts';
import type { ReplicatedClass } from '../merkle/classes.ts';
import { viewAt } from '../merkle/trie.ts';
import { trieNode } from '../merkle/trie-node.ts';
import type { StateMachine } from '../state-machine.ts';
import { decodeRecord, encodeRecord } from '../wal/record.ts';
import { fetchEntries } from './fetch.ts';
import { assertMatchesHead, settle } from './repair.ts';

export const PLAN_KEY: Key = 'own/replication/sync/plan';
export const DIFFERENCES_PREFIX: Key = 'own/replication/sync/differences/';

/** `from` is absent if the data was at no position when the repair began. `to` is present once the differences are complete. */
export type RepairPlan = { readonly from?: Head | undefined; readonly to?: Head };

/** `write` is undefined for a damaged row. */
type Difference = { readonly row: Key; readonly write: Write | undefined };

/** Size of the differences in one commit, unless a single one is larger. */
const PAGE_BYTES: number = 1024 * 1024;
const NO_PLAN: Write = { key: PLAN_KEY, value: undefined };

/** The differences fetched so far. Its reads show the data as if they had been applied. */
export class Differences implements StagedRepair {
  readonly #machine: StateMachine;
  /** The data with the differences so far. */
  readonly #index: IndexDraft;
  readonly size = { entries: 0, bytes: 0 };

  private constructor(machine: StateMachine) {
    this.#machine = machine;
    this.#index = new IndexDraft(machine.content, machine.sha256);
  }

  /** Starts a staged repair, or resumes one with the differences that are already stored. */
  static async open(machine: StateMachine): Promise<Differences> {
    await machine.exclusive(async () => {
      const { head, repairing } = machine.content;
      if (!repairing) await write(machine, [planRow(machine, { from: head })], 'ordinary');
    });
    const differences = new Differences(machine);
    for await (const page of pagesOf(machine)) {
      await differences.#note(page.flatMap((difference) => difference.write ?? []));
      const damaged = deletionsOf(page.filter((difference) => difference.write === undefined));
      if (damaged.length > 0) await machine.exclusive(() => write(machine, damaged, 'urgent'));
    }
    return differences;
  }

  /** Returns the node of the Merkle trie at `path`. */
  node(keyClass: ReplicatedClass, path: string): TrieNode | undefined {
    const view = viewAt(this.#index.tries()[keyClass], path, this.#machine.sha256);
    return view && trieNode(keyClass, path, view);
  }

  async fetch(
    keyClass: ReplicatedClass,
    keyHashes: readonly string[],
    onDamaged?: (key: Key | undefined) => void,
  ): Promise<readonly Entry[]> {
    const entries: Entry[] = [];
    for (let at = 0; at < keyHashes.length; at += FETCH_PARALLEL_MAX) {
      const part = keyHashes.slice(at, at + FETCH_PARALLEL_MAX);
      const staged = await Promise.all(part.map((keyHash) => this.#stagedAt(DIFFERENCES_PREFIX + keyHash)));
      const unchanged = part.filter((_, n) => staged[n] === undefined);
      entries.push(...(await fetchEntries(this.#machine, keyClass, unchanged, onDamaged)));
      for (const each of staged) if (each?.value) entries.push({ key: each.key, value: each.value });
    }
    return entries;
  }

  /** Stores `writes` as differences. The data does not change yet. */
  async patch(writes: readonly Write[]): Promise<void> {
    const machine = this.#machine;
    for (const { key } of writes) assertReplicated(key);
    for (const batch of batchesOf(writes)) {
      await this.#note(batch);
      const rows = batch.map((each) => ({ key: rowOf(machine, each.key), value: encode(machine, each) }));
      await machine.exclusive(async () => {
        // A response may still arrive after another one has failed the sync.
        if (!machine.content.repairing) throw new Fault('the sync has ended');
        await write(machine, rows, 'ordinary');
      });
    }
  }

  patchFromWal(records: readonly EncodedRecord[]): Promise<void> {
    return this.patch(records.flatMap((encoded) => verified(this.#machine, encoded).record.ops));
  }

  /**
   * Marks the differences as complete, once they lead to the Merkle roots of `head`. The differences of `first.keys` are applied
   * in that same commit, with the unreplicated writes that `first.adopt` adds.
   */
  async commit(head: Head, first: Parameters<StagedRepair['commit']>[1]): Promise<void> {
    const machine = this.#machine;
    assertMatchesHead(this.#index.content(), head);
    const staged = await Promise.all(first.keys.map((key) => this.#stagedAt(rowOf(machine, key))));
    const writes = staged.filter((each) => each !== undefined);
    await first.adopt(writes, (own) =>
      machine.exclusive(async () => {
        const plan = planRow(machine, { ...(await planOf(machine)), to: head });
        const applied = writes.map(({ key }) => ({ key: rowOf(machine, key), value: undefined }));
        await write(machine, [...writes, ...applied, ...own, plan], 'ordinary');
      }),
    );
  }

  async #note(writes: readonly Write[]): Promise<void> {
    await applyCommit(this.#index, { batches: [writes] }, paceOf(this.#machine.env));
    this.size.entries += writes.length;
    this.size.bytes += bytesOf(writes);
  }

  async #stagedAt(row: Key): Promise<Write | undefined> {
    const { engine, content } = this.#machine;
    const stored = await engine.get(content.rows.dataRow(row));
    const staged = stored && decode(this.#machine, stored);
    if (stored && !staged)
      throw new Fault('a fetched entry is damaged on this disk; the sync fetches it again');
    return staged;
  }
}

/**
 * Ends a staged repair: applies the differences if they are complete, and otherwise returns to the old head. Returns whether the
 * WAL restarts. Other commits can run in between.
 */
export async function endRepair(machine: StateMachine): Promise<boolean> {
  if (!machine.content.repairing) return false;
  const { from, to } = (await planOf(machine)) ?? {};
  if (to === undefined) {
    await machine.exclusive(async () => {
      const { hash, root } = machine.content.head;
      if (from?.hash === hash && from.root === root) await write(machine, [], 'urgent', false);
    });
    return false;
  }
  for await (const page of pagesOf(machine)) {
    const writes = page.flatMap((difference) => difference.write ?? []);
    await machine.exclusive(() => write(machine, [...writes, ...deletionsOf(page)], 'urgent'));
  }
  await machine.exclusive(() =>
    settle(machine, to, [NO_PLAN]).catch(async (error: unknown) => {
      // A difference was damaged on this disk. Only another sync can complete the data.
      if (error instanceof Divergence) await write(machine, [NO_PLAN], 'urgent');
      throw error;
    }),
  );
  return true;
}

/**
 * Keeps `endRepair` from returning to the old head. Call it within `exclusive`, before a repair that is not staged. The Merkle
 * root cannot show that the plan is outdated: with an index that was rebuilt from damaged data, a reindex leaves it the same.
 */
export async function abandonOldHead(machine: StateMachine): Promise<void> {
  const { repairing } = machine.content;
  const plan = await planOf(machine);
  const isApplying = repairing && plan?.to !== undefined;
  if (plan !== undefined && !isApplying) await write(machine, [NO_PLAN], 'urgent', repairing);
}

/** Deletes the stored differences and the plan. */
export async function dropDifferences(machine: StateMachine): Promise<void> {
  const drop = (writes: readonly Write[]) =>
    machine.exclusive(() => write(machine, writes, 'urgent', machine.content.repairing));
  for await (const page of pagesOf(machine, { keysOnly: true })) await drop(deletionsOf(page));
  if ((await planOf(machine)) !== undefined) await drop([NO_PLAN]);
}

async function write(
  machine: StateMachine,
  writes: readonly Write[],
  need: SpacePriority,
  repairing = true,
): Promise<void> {
  const draft = machine.draft();
  await applyCommit(draft, { batches: [writes] }, paceOf(machine.env));
  draft.set({ repairing });
  draft.need = need;
  await machine.write(draft);
}

/** A damaged plan names no head, so the data counts as partially synced. */
async function planOf({ engine, content, sha256 }: StateMachine): Promise<RepairPlan | undefined> {
  const stored = await engine.get(content.rows.dataRow(PLAN_KEY));
  try {
    // Only `planRow` writes it.
    return stored && (decodeDocument(PLAN_KEY, stored, sha256) as RepairPlan);
  } catch (error) {
    if (error instanceof DamagedData) return {};
    throw error;
  }
}

function planRow({ sha256 }: StateMachine, plan: RepairPlan): Write {
  return { key: PLAN_KEY, value: encodeDocument(plan, sha256) };
}

async function* pagesOf(
  machine: StateMachine,
  { keysOnly = false } = {},
): AsyncGenerator<readonly Difference[]> {
  const { engine, content } = machine;
  const { rows } = content;
  const to = rows.dataRow(prefixEnd(DIFFERENCES_PREFIX));
  const limit = Math.min(SWEEP_ROWS_MAX, engine.limits.rangeEntriesMax);
  for (let from = rows.dataRow(DIFFERENCES_PREFIX); ;) {
    const page = await engine.range({ from, to, limit, keysOnly, bytesMax: PAGE_BYTES });
    const last = page.at(-1);
    if (last === undefined) return;
    yield page.map(({ key, value }) => ({ row: key.slice(rows.data.length), write: decode(machine, value) }));
    from = keyAfter(last.key);
  }
}

function* batchesOf(writes: readonly Write[]): Generator<readonly Write[]> {
  let [batch, bytes]: [Write[], number] = [[], 0];
  for (const each of writes) {
    batch.push(each);
    bytes += bytesOf([each]);
    if (batch.length < SWEEP_ROWS_MAX && bytes < PAGE_BYTES) continue;
    yield batch;
    [batch, bytes] = [[], 0];
  }
  if (batch.length > 0) yield batch;
}

function deletionsOf(page: readonly Difference[]): readonly Write[] {
  return page.map(({ row }) => ({ key: row, value: undefined }));
}

function rowOf({ sha256 }: StateMachine, key: Key): Key {
  return DIFFERENCES_PREFIX + toHex(sha256(utf8(key)));
}

/** Encodes a difference as a WAL row with one op, so that it has a checksum. */
function encode({ sha256 }: StateMachine, { key, value }: Write): Bytes {
  const ops = [{ key, value, was: undefined }];
  const bytes = encodeRecord({ ...START, time: 0, previousHash: START.hash, ops });
  return encodeLogRow(bytes, sha256(bytes));
}

function decode({ sha256 }: StateMachine, row: Bytes): Write | undefined {
  const intact = decodeLogRow(0, row, sha256);
  return intact && decodeRecord(intact.bytes).ops[0];
}

function bytesOf(writes: readonly Write[]): number {
  return writes.reduce((sum, { key, value }) => sum + key.length + (value?.length ?? 0), 0);
}
