/** Finds the WAL entries that hold encryption keys, by what is on the disks. */
import type { Json, Request } from '@holdfast/core/model/logical/request';
import { KEYRING_KEY } from '@holdfast/core/storage/barrier/barrier';
import { USE_KEYRING } from '@holdfast/core/storage/barrier/envelope';
import type { Head } from '@holdfast/core/storage/ledger/ledger';
import { dataOf, type Reply } from '../world/api.ts';
import type { Fact } from '../world/history.ts';
import type { Machine } from '../world/machine.ts';
import type { World } from '../world/world.ts';
import type { Checker } from './checker.ts';
import { durableHead } from './inbox.ts';

/** Returns the WAL entry that last wrote `key` in the data of `machine`. `key` is in the form that `History.byKey` uses. */
export function lastWrite(world: World, machine: Machine, key: string): Fact | undefined {
  const head = world.history.standing(machine.name)?.head;
  return head && world.history.byKey.get(key)?.findLast((fact) => world.history.holds(head, fact));
}

/** The offset after the version and the barrier ID: see docs/formats/barrier-entry.md. */
const ACTIVE_TERM_AT = 17;

/** The active term, when what is being sealed is a keyring. */
export function activeTermIn(aad: Uint8Array, plaintext: Uint8Array): number | undefined {
  // The associated data of a peer RPC, and of the retired root keys, may begin with the same byte.
  const isKeyring = aad[0] === USE_KEYRING && Buffer.from(aad).includes(KEYRING_KEY);
  return isKeyring ? Buffer.from(plaintext).readUInt32BE(ACTIVE_TERM_AT) : undefined;
}

/**
 * Counts the machines that have ever had a WAL entry. One may confirm it and start to follow another primary before the response
 * leaves.
 */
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
  /** The number of machines other than `machine` that have had the WAL entry `fact`. */
  const besides = (machine: Machine, fact: Fact | undefined) =>
    world.machines.filter((other) => other !== machine && (fact === undefined || hasHeld(other, fact)))
      .length;
  return { committed, besides, hasHeld };
}

type KeyWatch = Required<Pick<Checker, 'sealed' | 'committed'>> & {
  /** Returns the WAL entry with the key that a response depends on. */
  keyOf(machine: Machine, request: Request, reply: Reply): Fact | undefined;
};

export function watchKeys(world: World): KeyWatch {
  /** The WAL entry of each rotation of the keyring, by its machine and term. */
  const rotations = new Map<string, Fact | undefined>();

  /** The term that each machine has last rotated to. */
  const newest = new Map<string, number>();

  function keyOf(machine: Machine, { path }: Request, reply: Reply): Fact | undefined {
    const [, version] = /^vault:v(\d+):/.exec(String(dataOf(reply)['ciphertext'])) ?? [];
    if (version !== undefined)
      return lastWrite(world, machine, `kv:version/${path.split('/').at(-1)}/${version}`);
    const token = reply.kind === 'answered' && (reply.body['auth'] as Json | undefined)?.['client_token'];
    if (typeof token !== 'string' || !token.startsWith('hvb.')) return undefined;
    return rotations.get(`${machine.name} ${Buffer.from(token.slice(4), 'base64url').readUInt32BE()}`);
  }

  return {
    keyOf,
    sealed(machine, _key, _nonce, aad, plaintext) {
      const term = activeTermIn(aad, plaintext);
      if (term !== undefined) newest.set(machine.name, term);
    },
    committed(commit) {
      for (const fact of commit.fresh) {
        if (!fact.record.ops.some(({ key }) => key === KEYRING_KEY)) continue;
        rotations.set(`${fact.origin} ${newest.get(fact.origin)}`, fact);
      }
    },
  };
}

/** The k of the servers' `remote:k`, or 0. */
export function requiredSecondaries({ scenario }: World): number {
  const durability = scenario.safety?.durability;
  return typeof durability === 'number' ? durability : 0;
}
