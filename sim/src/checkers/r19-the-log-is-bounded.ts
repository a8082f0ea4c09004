import { RowKeys } from '@holdfast/core/storage/ledger/layout/rows';
import type { Head } from '@holdfast/core/storage/ledger/ledger';
import { HASH_BYTES } from '@holdfast/core/storage/ledger/merkle/trie';
import type { SimDisk } from '../world/disk.ts';
import type { Machine } from '../world/machine.ts';
import type { World } from '../world/world.ts';
import type { Invariant } from './checker.ts';

const PURGE_KEY = 'local/core/wal-purge';
/** The newest entry stays, however large. */
const SLACK_BYTES = 30_000;
/** Twice the interval between the product's size checks, plus a margin, in ms. */
const HOUSEKEEPING_MS = 12_000;
/** How often the size is checked while there are writes, in ms. */
const POLL_MS = 1000;

export const R19: Invariant = {
  id: 'R19',
  sentence:
    'The WAL stays within its size limit even while a secondary is away, and keeps the newest entries.',
  watch: (world) => {
    const upSince = new Map<string, number>();
    const lastLook = new Map<string, number>();
    /** For each multi-node cluster, the core that truncates the WAL. A node gets a new one each time it becomes active. */
    const actives = new Map<string, object | undefined>();
    /** When each disk stored WAL entries, and its head before that. */
    const appended = new Map<string, { readonly time: number; readonly after: number }[]>();
    const checkBudget = (machine: Machine): void => {
      const budget = world.scenario.logRetainedBytesMax;
      const { name, disk } = machine;
      const active = world.several.find((cluster) => cluster === machine)?.vault?.core;
      if (active !== actives.get(name)) upSince.set(name, world.now);
      actives.set(name, active);
      const standing = world.history.standing(name);
      const settled = machine.serving && (upSince.get(name) ?? world.now) + HOUSEKEEPING_MS < world.now;
      if (budget === undefined || standing === undefined || standing.repairing || !settled) return;
      // Entries that this disk has stored since the last size check do not count yet. A secondary may get old ones late.
      const recent = (appended.get(disk.name) ?? []).filter(({ time }) => time > world.now - HOUSEKEEPING_MS);
      appended.set(disk.name, recent);
      const last = recent.reduce((least, { after }) => Math.min(least, after), standing.head.index);
      const keys = new RowKeys(standing.generation);
      const end = keys.logRow(last + 1);
      let bytes = 0;
      for (const [, value] of disk.rows.entries(keys.log, end)) bytes += value.length - HASH_BYTES;
      if (bytes > budget + SLACK_BYTES) {
        world.violate('R19', `${name} keeps ${bytes} bytes of old log, and its budget is ${budget}`);
      }
    };
    return {
      booted(machine) {
        upSince.set(machine.name, world.now);
      },
      committed({ disk, generation, before, after, current }) {
        const isAppend = current && before !== undefined && !before.repairing && !after.repairing;
        // A copy or a sync can replace the whole WAL.
        if (!isAppend || after.head.index > before.head.index)
          appended
            .getOrInsert(disk.name, [])
            .push({ time: world.now, after: isAppend ? before.head.index : -1 });
        if (!isAppend) return;
        if (world.now - (lastLook.get(disk.name) ?? 0) > POLL_MS) {
          lastLook.set(disk.name, world.now);
          // Checked during faults too: a disconnected secondary must not prevent truncation.
          checkBudget(world.machine(disk.name));
        }
        if (after.oldest > after.head.index + 1) {
          world.violate('R19', `${disk.name} dropped records that are not written yet`);
        }
        if (after.oldest > before.oldest && after.oldest <= after.head.index) {
          checkRow(world, disk, generation, after.oldest);
        }
        const purge = lastPurge(world, after.head);
        // A purge that follows a Merkle sync, is repeated, or deletes from a stranded set takes the later WAL entries too.
        const takesAll = () => purge > 0 && (before.oldest >= purge || keepsStrandedSet(disk, generation));
        const isUnasked = after.oldest > Math.max(before.oldest, purge) && !takesAll();
        if (isUnasked && world.scenario.logRetainedBytesMax === undefined) {
          world.violate('R19', `${disk.name} dropped log records although the budget is far away`);
        }
      },
      async phaseEnded(phase) {
        for (const { name, disk } of world.machines) {
          const standing = world.history.standing(name);
          if (standing === undefined || standing.repairing) continue;
          for (let index = standing.oldest; index <= standing.head.index; index++) {
            checkRow(world, disk, standing.generation, index);
          }
        }
        for (const machine of world.machines) checkBudget(machine);
        // Only at the very end, because a read changes the order of later events.
        if (phase === 'cold-restart' && world.scenario.logRetainedBytesMax !== undefined)
          for (const machine of world.machines) await checkOldestIsRead(world, machine);
      },
    };
  },
};

/** The index of the last WAL entry that asks to purge the entries before it, because they hold a filtered mount; else 0. */
function lastPurge({ history }: World, head: Head): number {
  return history.byKey.get(PURGE_KEY)?.findLast((fact) => history.holds(head, fact))?.index ?? 0;
}

function keepsStrandedSet(disk: SimDisk, generation: number): boolean {
  const prefix = `g/${generation}/data/own/replication/`;
  return [...disk.rows.entries(prefix, `${prefix}~`)].some(([row]) => row.includes('/stranded/'));
}

/** Checks that a secondary could stream from the oldest retained WAL entry. */
async function checkOldestIsRead(world: World, { name, serving, vault }: Machine): Promise<void> {
  const standing = world.history.standing(name);
  if (!serving || vault === undefined || standing === undefined || standing.repairing) return;
  const { ledger } = vault.core.barrier;
  const index = ledger.unbrokenFrom();
  if (index > ledger.head().index) return;
  const records = await ledger.read(index, 1).catch(() => undefined);
  // The start moves on after a truncation, or when the read finds damage.
  if (records?.length === 0 && ledger.unbrokenFrom() === index)
    world.violate('R19', `${name} keeps record ${index}, and does not return it`);
}

/** Checks that a WAL entry that counts as retained is on the disk. */
function checkRow(world: World, disk: SimDisk, generation: number, index: number): void {
  if (world.violations.length > 0 || disk.rows.get(new RowKeys(generation).logRow(index)) !== undefined)
    return;
  world.violate('R19', `${disk.name} says that it keeps record ${index}, and has it no more`);
}
