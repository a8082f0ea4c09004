/** Judges by what the cipher has seen: each encryption with its key, and the WAL entries that hold the results. */
import { toHex } from '@holdfast/core/base/bytes';
import { KEYRING_KEY, ROOT_KEYS_KEY } from '@holdfast/core/storage/barrier/barrier';
import { USE_ENTRY } from '@holdfast/core/storage/barrier/envelope';
import { succeeded } from '../world/api.ts';
import { hashOf, keyName } from '../world/crypto.ts';
import { NAME_AT, nonceOf } from '../world/entries.ts';
import type { Fact } from '../world/history.ts';
import type { Machine } from '../world/machine.ts';
import type { World } from '../world/world.ts';
import type { Checker, Invariant } from './checker.ts';

/** `since` counts the keys that were in use before its root key. Those have leaked. */
type Rotation = { readonly fact: Fact; readonly rootKey: string; readonly since: number };

export const R55: Invariant = {
  id: 'R55',
  sentence:
    'A root key rotation locks nobody out, and the earlier keys open nothing that is written after it.',
  watch: (world) => (world.scenario.rootKeys || world.scenario.keys === 'rekeys' ? new Rotations(world) : {}),
};

class Rotations implements Checker {
  readonly #world: World;
  /** The order in which keys were first used, by their names. */
  readonly #ranks = new Map<string, number>();
  readonly #byNonce = new Map<string, { readonly key: string; readonly plaintext: Buffer }>();
  readonly #rootKeys = new Map<string, Buffer>();
  /** Unlike those of new key shares and of boxes, which are used just before a new root key, these leak with the old one. */
  readonly #entryKeys = new Set<string>();
  readonly #rotations: Rotation[] = [];
  /** The rotation that each machine has last reported as done. */
  readonly #reported = new Map<Machine, Rotation>();

  constructor(world: World) {
    this.#world = world;
  }

  booted(machine: Machine, problem: string | undefined): void {
    if (
      problem?.includes('none of the known shares') &&
      this.#world.scenario.faults['read-error'] === undefined
    )
      this.#world.violate('R55', `${machine.name} is locked out`);
    this.#noteRootKey(machine);
  }

  sealed(machine: Machine, key: string, nonce: string, aad: Uint8Array, plaintext: Uint8Array): void {
    const rank = this.#rankOf(key);
    this.#byNonce.set(nonce, { key, plaintext: Buffer.from(plaintext) });
    const name = aad[0] === USE_ENTRY ? Buffer.from(aad.subarray(NAME_AT)).toString() : '';
    if (/^(own|local|shared)\//.test(name)) this.#entryKeys.add(key);
    const rotation = this.#reported.get(machine);
    const isWriter = machine.vault?.core.nodeState() === 'active' && this.#world.scenario.nodes === undefined;
    if (
      name.startsWith('own/') &&
      isWriter &&
      rotation &&
      rank < rotation.since &&
      this.#has(machine, rotation)
    )
      this.#world.violate('R55', `${machine.name} encrypts ${name} under a key from before its rotation`);
  }

  committed: NonNullable<Checker['committed']> = ({ fresh }) => {
    for (const fact of fresh) {
      const { ops } = fact.record;
      const rootKey = this.#keyOf(ops.find(({ key }) => key === KEYRING_KEY)?.value);
      const rotates = rootKey !== undefined && ops.some(({ key }) => key === ROOT_KEYS_KEY);
      if (rotates) {
        this.#rotations.push({ fact, rootKey, since: this.#rankOf(rootKey) });
        this.#world.count('root key rotation');
      }
      const last = this.#rotations.findLast((rotation) => this.#world.history.holds(fact, rotation.fact));
      for (const { key, value } of ops) {
        const used = this.#keyOf(value);
        if (last !== undefined && used !== undefined && this.#rankOf(used) < last.since)
          this.#world.violate('R55', `${fact.origin} writes ${key} under a key from before a rotation`);
      }
    }
  };

  answered: NonNullable<Checker['answered']> = (machine, { path }, reply) => {
    if (!/^sys\/(rotate\/root|rekey\/)/.test(path) || !succeeded(reply)) return;
    const name = this.#noteRootKey(machine);
    const rotation = this.#rotations.findLast(({ rootKey }) => rootKey === name);
    if (rotation !== undefined) this.#reported.set(machine, rotation);
  };

  /** A rotation that a failover has lost protects nothing. */
  phaseEnded(): void {
    const world = this.#world;
    if (world.phase !== 'cold-restart') return;
    for (const rotation of this.#rotations) {
      const secret = this.#rootKeys.get(rotation.rootKey);
      if (secret === undefined || !world.machines.every((machine) => this.#has(machine, rotation))) continue;
      const forms = [secret, secret.toString('base64'), toHex(secret)];
      for (const { key, plaintext } of this.#byNonce.values()) {
        if (!this.#entryKeys.has(key) && !this.#rootKeys.has(key)) continue;
        if (this.#rankOf(key) < rotation.since && forms.some((form) => plaintext.includes(form)))
          world.violate('R55', `the root key of WAL entry ${rotation.fact.index} is under an earlier key`);
      }
    }
    for (const { nodes } of world.several) {
      for (const { name, isOpen } of nodes.values())
        if (!isOpen) world.violate('R55', `${name} is locked out`);
    }
  }

  #noteRootKey({ vault }: Machine): string | undefined {
    if (vault === undefined || vault.core.barrier.sealed()) return undefined;
    const rootKey = Buffer.from(vault.core.barrier.rootKey());
    const name = keyName(hashOf(this.#world.scenario.realCrypto), rootKey);
    this.#rootKeys.set(name, rootKey);
    this.#rankOf(name);
    return name;
  }

  #has({ name }: Machine, { fact }: Rotation): boolean {
    const standing = this.#world.history.standing(name);
    return standing !== undefined && this.#world.history.holds(standing.head, fact);
  }

  #keyOf(stored: Uint8Array | undefined): string | undefined {
    return stored && this.#byNonce.get(nonceOf(stored))?.key;
  }

  #rankOf(key: string): number {
    const rank = this.#ranks.get(key) ?? this.#ranks.size;
    this.#ranks.set(key, rank);
    return rank;
  }
}
