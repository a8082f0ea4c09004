import { type Bytes, concat } from '@holdfast/core/base/bytes';
import { HELD_MOUNTS_KEY } from '@holdfast/core/model/mounts/mount-set';
import type { SecondaryProgress } from '@holdfast/core/replication/performance/rows';
import { KEY_ENTRIES } from '@holdfast/core/replication/skeleton/root-key/entries';
import { isSetKey, STAGED_WRITES_PREFIX } from '@holdfast/core/storage/barrier/set-keys';
import { decodeRecord } from '@holdfast/core/storage/ledger/wal/record';
import { dataOf } from '../world/api.ts';
import type { Fact } from '../world/history.ts';
import type { Machine } from '../world/machine.ts';
import {
  differenceOf,
  type PerformanceSet,
  PROGRESS_KEY,
  type SetCall,
  type SharedRead,
} from '../world/performance-set.ts';
import type { SetInvariant } from './checker.ts';
import { valueIn } from './shared-writes.ts';

type State = ReadonlyMap<string, Bytes>;

export const R43: SetInvariant = {
  id: 'R43',
  sentence:
    "A performance secondary serves the primary's data as of one WAL position, never a mixture and never a part of a mount.",
  watch(set) {
    const states = new Map<string, State>();
    /** When a primary last replied to each machine. */
    const replies = new Map<string, number>();
    const violate = (text: string | undefined) => text && set.environment.violate('R43', text);
    return {
      committed({ disk, fresh, current }) {
        const isOfSet = (key: string) => isSetKey(key) || key === PROGRESS_KEY || key === HELD_MOUNTS_KEY;
        if (!current || !fresh.some(({ record }) => record.ops.some(({ key }) => isOfSet(key)))) return;
        const machine = set.machine(disk.name);
        const wrong = wrongData(set, machine, states);
        if (wrong) set.environment.violate(set.progressOn(machine)?.partial ? 'R57' : 'R43', wrong);
      },
      switched(machine, _from, to) {
        if (set.factOf(to.head.hash)?.origin === machine.name) violate(wrongData(set, machine, states));
      },
      performanceDelivered({ to, frame }) {
        if (frame.kind === 'reply') replies.set(to, set.environment.now);
      },
      answered(machine, request, reply) {
        const call = set.callOf(request);
        if (call?.kind !== 'read' || reply.kind !== 'answered' || ![200, 404].includes(reply.status)) return;
        const mayBeForwarded = (replies.get(machine.name) ?? -1) >= call.invoked;
        violate(wrongRead(set, call, valueIn(String(dataOf(reply)['value'])), mayBeForwarded));
      },
    };
  },
};

/** A secondary has what the primary had at the stored position. While its disk says `partial`, the staged writes count too (R57). */
function wrongData(set: PerformanceSet, machine: Machine, states: Map<string, State>): string | undefined {
  const { position, partial, applying } = set.progressOn(machine) ?? {};
  if (set.modeOn(machine) !== 'secondary' || position === undefined) return undefined;
  if (partial && applying !== position.hash) return `${machine.name} holds no state that a primary once had`;
  const fact = set.factOf(position.hash);
  if (fact === undefined) return `${machine.name} is at a position that no primary had`;
  const held = set.stored(machine, HELD_MOUNTS_KEY);
  const key = differenceOf(
    partial ? withStaged(set, machine) : set.dataOn(machine),
    stateAt(set, fact, states),
    (each) => {
      const mount = set.mountOf(each);
      if (mount !== undefined) return set.isHeld(held, mount);
      // An allow list also keeps back what is left of the mounts that were removed before the set began.
      return !each.startsWith('shared/logical/');
    },
  );
  return key && `${machine.name} differs in ${key} from ${fact.origin} at ${fact.index}`;
}

function withStaged(set: PerformanceSet, machine: Machine): State {
  const data = set.dataOn(machine);
  const rows = set.storedBelow(machine, STAGED_WRITES_PREFIX);
  for (const chunks of Map.groupBy(rows, ([row]) => row.slice(0, row.lastIndexOf('/'))).values()) {
    const batch = concat(...chunks.flatMap(([, stored]) => set.entries.of(stored)?.plaintext ?? []));
    for (const { key, value } of decodeRecord(batch).ops.filter((op) => !KEY_ENTRIES.includes(op.key))) {
      if (value === undefined) data.delete(key);
      else data.set(key, value);
    }
  }
  return data;
}

function wrongRead(
  set: PerformanceSet,
  read: SharedRead & SetCall,
  got: string | undefined,
  mayBeForwarded: boolean,
): string | undefined {
  const { machine, mount, subject } = read;
  const what = `${machine.name} read ${got ?? 'nothing'} of ${mount}/${subject}`;
  const held = set.heldDuring(read, mount);
  if (got === undefined && held.includes(false)) return undefined;
  const isWhole = set
    .valuesDuring(read, PROGRESS_KEY)
    .map((stored) => set.entries.document<SecondaryProgress>(stored)?.partial !== true);
  if (mayBeForwarded && [...held, ...isWhole].includes(false)) return undefined;
  if (!held.includes(true)) return `${what}, a mount that it does not hold in full`;
  if (!isWhole.includes(true)) return `${what} from a mixture`;
  const stored = set.valuesDuring(read, set.keyOf(read)).map((value) => valueIn(set.entries.text(value)));
  return stored.includes(got) ? undefined : `${what}, and has ${stored.at(-1) ?? 'nothing'}`;
}

/** The entries of the set after `last`, replayed from the nearest state that is known. */
function stateAt(set: PerformanceSet, last: Fact, states: Map<string, State>): State {
  for (const { fact, data } of set.synced.values()) states.set(fact.hash, data);
  const missing: Fact[] = [];
  let fact: Fact | undefined = last;
  for (; fact !== undefined && !states.has(fact.hash); fact = set.factOf(fact.record.previousHash))
    missing.push(fact);
  const state = new Map(states.get(fact?.hash ?? ''));
  for (const { key, value } of missing.reverse().flatMap(({ record }) => record.ops)) {
    if (value === undefined) state.delete(key);
    else if (isSetKey(key)) state.set(key, value);
  }
  states.set(last.hash, state);
  return state;
}
