/** Where stored keys are, by what is on the disks. */
import { USE_KEYRING } from '@holdfast/core/storage/barrier/envelope';
import type { Head } from '@holdfast/core/storage/ledger/ledger';
import type { Fact } from '../world/history.ts';
import type { Machine } from '../world/machine.ts';
import type { World } from '../world/world.ts';
import type { Checker } from './checker.ts';
import { durableHead } from './inbox.ts';

/** The record that last wrote `key` in the data of `machine`; `key` as `History.byKey` names it. */
export function lastWrite(world: World, machine: Machine, key: string): Fact | undefined {
  const head = world.history.standing(machine.name)?.head;
  return head && world.history.byKey.get(key)?.findLast((fact) => world.history.holds(head, fact));
}

/** Behind the version and the barrier id: docs/formats/barrier-entry.md. */
const ACTIVE_TERM_AT = 17;

/** The active term, when what is being sealed is a keyring. */
export function activeTermIn(aad: Uint8Array, plaintext: Uint8Array): number | undefined {
  return aad[0] === USE_KEYRING ? Buffer.from(plaintext).readUInt32BE(ACTIVE_TERM_AT) : undefined;
}

/** Counts the machines that have had a record. One may confirm it and begin to follow another primary before an answer leaves. */
export function watchHolders(world: World) {
  const left: { readonly name: string; readonly head: Head }[] = [];
  const committed: NonNullable<Checker['committed']> = ({ disk, before, after }) => {
    if (after.repairing && before?.repairing === false) left.push({ name: disk.name, head: before.head });
  };
  const hasHeld = (machine: Machine, fact: Fact) =>
    [
      durableHead(world, machine),
      ...left.filter(({ name }) => name === machine.name).map(({ head }) => head),
    ].some((head) => head !== undefined && world.history.holds(head, fact));
  const besides = (machine: Machine, fact: Fact | undefined) =>
    world.machines.filter((other) => other !== machine && (fact === undefined || hasHeld(other, fact)))
      .length;
  return { committed, besides };
}
