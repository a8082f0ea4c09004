import type { Head } from '@holdfast/core/storage/ledger/ledger';
import type { Fact } from '../world/history.ts';
import type { Operation } from '../world/operations.ts';
import type { World } from '../world/world.ts';
import type { Invariant } from './checker.ts';

export const R6: Invariant = {
  id: 'R6',
  sentence: 'A read returns the last value written in the history of its cluster, or an error.',
  watch: (world) => ({
    answered(_machine, request) {
      const operation = world.operations.of(request);
      if (operation?.kind === 'read' && !world.mixed()) checkRead(world, operation);
    },
  }),
};

function checkRead(world: World, read: Operation): void {
  const data = read.body['data'] as { value?: string } | undefined;
  // A 404 that does not mention policies means that the entry does not exist.
  if (read.status !== 200 && read.status !== 404) return;
  const got = read.status === 200 ? (data?.value ?? '') : undefined;
  const head = world.history.standing(read.machine.name)?.head;
  if (head === undefined) return;
  const key = world.operations.keyOf(read);
  const facts = (world.history.byKey.get(key) ?? []).filter((fact) => world.history.holds(head, fact));
  const calls = world.operations.all.filter(
    ({ subject, kind }) => subject === read.subject && (kind === 'put' || kind === 'delete'),
  );
  if (isLossUndetected(world, read, head) && isLastAcknowledged(calls, got)) return;
  const madeBy = (fact: Fact | undefined) => calls.find((call) => fact !== undefined && call.fact === fact);
  const known = madeBy(facts.at(-1));
  if (known !== undefined) {
    const expected = writtenBy(known);
    if (got !== expected && !seenMeanwhile(read, facts, got, madeBy)) {
      world.violate(
        'R6',
        `#${read.number} read ${got ?? 'nothing'} of ${read.subject}, not ${expected ?? 'nothing'}`,
      );
    }
    return;
  }
  // The last WAL entry belongs to a call with an unknown outcome, or there is none.
  const doubtful = calls.filter(({ fact, outcome }) => fact === undefined && outcome !== 'refused');
  const allowed = facts.length === 0 ? [undefined] : doubtful.map(writtenBy);
  if (!allowed.includes(got) && !seenMeanwhile(read, facts, got, madeBy)) {
    world.violate(
      'R6',
      `#${read.number} read ${got ?? 'nothing'} of ${read.subject}, which nobody wrote here`,
    );
  }
}

/**
 * Whether the database has lost WAL entries that the active node still has in memory. The history lacks them at once. The node
 * learns of the loss only when it reconnects to the promoted replica, and then writes them again.
 */
function isLossUndetected(world: World, { machine }: Operation, stored: Head): boolean {
  if (!world.rolledBack.has(machine.name) || !world.several.some(({ name }) => name === machine.name))
    return false;
  const known = machine.vault?.core.barrier.ledger.head();
  const last = known && world.history.records.get(known.hash);
  return last !== undefined && !world.history.holds(stored, last);
}

function isLastAcknowledged(calls: readonly Operation[], got: string | undefined): boolean {
  const last = calls.findLast(({ status }) => status === 204);
  return last !== undefined && writtenBy(last) === got;
}

function writtenBy(call: Operation): string | undefined {
  return call.kind === 'put' ? call.value : undefined;
}

/** Whether `got` was the current value at some moment of a read that overlapped with writes. */
function seenMeanwhile(
  read: Operation,
  facts: readonly Fact[],
  got: string | undefined,
  madeBy: (fact: Fact | undefined) => Operation | undefined,
): boolean {
  const first = facts.findIndex(({ time }) => time >= read.invoked);
  if (first < 0) return false;
  if (first === 0 && got === undefined) return true;
  return facts.slice(Math.max(0, first - 1)).some((fact) => {
    const call = madeBy(fact);
    return call !== undefined && writtenBy(call) === got;
  });
}
