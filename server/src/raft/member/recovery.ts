/**
 * Recovery with `peers.json`. Listed nodes that are a quorum remove the others through Raft. Fewer wait for each other; the
 * one with the most recent log then becomes the only member, and the others replicate from it.
 *
 * Invariants
 *   -    From the start, no node that the file does not list is trusted.
 *   -    A recovery changes the registry once, and raises its generation: the file of a node that starts late changes nothing.
 *   -    The file is deleted last, and every step before that can be repeated after a crash.
 */
import { readFile, rm } from 'node:fs/promises';
import { isDeepStrictEqual } from 'node:util';
import { messageOf } from '@holdfast/api/values';
import type { Signal } from '@holdfast/core/base/env';
import { Fault } from '@holdfast/core/base/refusal';
import type { Dialler } from './dialler.ts';
import { dataFolder, exists, type MemberState, peersFile, setDataAside, syncFolder } from './directory.ts';
import { ownPin } from './identity.ts';
import type { LocalMember } from './local-member.ts';
import type { MemberOptions } from './options.ts';
import type { Peers } from './peers.ts';
import {
  entryOf,
  type Listed,
  mostRecent,
  needsForce,
  parsePeers,
  recovered,
  unknownAmong,
  withListedOnly,
  withOnlyMember,
} from './peers-file.ts';
import { nodeWithPin, type Registry } from './registry.ts';
import type { RegistryStore } from './registry-store.ts';
import type { Roster } from './roster.ts';
import type { Report } from './status.ts';
import { commitLog, type LogEnd, logEnd } from './wal.ts';

const POLL_MS = 100;
const REMINDER_MS = 10_000;

/** What the operator asked for, and what this node has. */
export type RecoveryRequest = { readonly listed: readonly Listed[]; readonly end: LogEnd };

type Parts = {
  readonly options: MemberOptions;
  readonly roster: Roster;
  readonly store: RegistryStore;
  readonly local: LocalMember;
  readonly peers: Peers;
  readonly dialler: Dialler;
};

/** Undefined without a `peers.json`. Rejects with Fault, before anything has changed, if it cannot be obeyed. */
export async function readRecoveryRequest(
  { env, folder, self }: MemberOptions,
  state: MemberState,
  dialler: Dialler,
): Promise<RecoveryRequest | undefined> {
  const path = peersFile(folder);
  if (!(await exists(path))) return undefined;
  try {
    const { registry, data } = state;
    const pin = ownPin(env.crypto, state);
    const node = nodeWithPin(registry, pin);
    const isRenamed = node?.id !== self.id;
    const entries = parsePeers(await readFile(path, 'utf8'), self.id).map((entry) =>
      entry.id === self.id ? { ...entry, pin } : entry,
    );
    const listed = await identified(entries, registry, dialler);
    const [unknown] = unknownAmong(listed, registry);
    // Beside a node with a new ID, another new ID is no typo: the recovery waits for that node.
    if (unknown !== undefined && !isRenamed) {
      throw new Fault(
        `"${unknown.id}" is not a node of this cluster, whose nodes are ${registry.nodes.map(({ id }) => id).join(', ')}. New nodes join after the recovery. If it is a survivor with a new node_id, start it first`,
      );
    }
    // The files of a member that was removed are of no use: etcd never takes its ID back.
    const hasCopy = data !== undefined && node?.member?.id === data.memberId;
    const end = hasCopy ? await logEnd(dataFolder(folder)) : { term: 0, index: 0 };
    if (listed.length === 1 && end.index === 0) throw new Fault('this node has no copy of the data');
    return { listed, end };
  } catch (error) {
    throw new Fault(`cannot recover with ${path}: ${messageOf(error)}`);
  }
}

export class Recovery {
  readonly #parts: Parts;
  readonly #request: RecoveryRequest;
  readonly #ids: readonly string[];
  /** That of the registry before this recovery. */
  readonly #generation: number;
  #listed: readonly Listed[];
  #isDone: boolean;

  constructor(parts: Parts, request: RecoveryRequest) {
    const { options, roster } = parts;
    this.#parts = parts;
    this.#request = request;
    this.#listed = request.listed;
    this.#ids = request.listed.map(({ id }) => id).sort();
    const { recovery, registry } = roster.state;
    this.#generation =
      recovery !== undefined && isDeepStrictEqual(recovery.listed, this.#ids)
        ? recovery.generation
        : registry.generation;
    this.#isDone = registry.generation > this.#generation;
    if (this.#isDone) return;
    roster.trustOnly(this.#listed);
    options.env.log.write('info', 'raft recovery initiated', {
      recovery_file: 'peers.json',
      nodes: this.#ids.join(', '),
    });
  }

  get report(): Report['recovery'] {
    return this.#isDone ? undefined : { listed: this.#ids, end: this.#request.end };
  }

  /** Resolves when the listed nodes can have a quorum. Until then etcd must not be started otherwise. */
  async prepare(signal: Signal): Promise<void> {
    const { options, roster, dialler } = this.#parts;
    const { log, timers } = options.env;
    await roster.setRecovery({ listed: this.#ids, generation: this.#generation });
    for (let waited = 0; this.#hasUnknown() || this.#needsForce(); waited += POLL_MS) {
      if (this.#hasUnknown()) {
        this.#listed = await identified(this.#listed, roster.registry, dialler);
        roster.trustOnly(this.#listed);
      }
      const ends = this.#ends();
      const missing = this.#ids.filter((id) => !ends.has(id));
      if (missing.length === 0 && this.#needsForce() && mostRecent(ends) === options.self.id)
        return this.#force(signal);
      if (missing.length > 0 && waited % REMINDER_MS === 10 * POLL_MS) {
        log.write(
          'warn',
          'raft recovery is waiting for nodes: start them with the same peers.json, or take them out of it',
          {
            nodes: missing.join(', '),
          },
        );
      }
      await timers.sleep(POLL_MS, signal);
    }
    const { self, state } = roster;
    if (self !== undefined && self.member?.id !== state.data?.memberId) await setDataAside(options.folder);
  }

  /** Needs the quorum. */
  async finish(): Promise<void> {
    const { options, roster, store } = this.#parts;
    if (!this.#isDone) await store.update((registry) => recovered(registry, this.#listed, this.#generation));
    await roster.save();
    this.#isDone = true;
    roster.trustOnly(undefined);
    await rm(peersFile(options.folder), { force: true });
    await syncFolder(options.folder);
    await roster.setRecovery(undefined);
    const { log } = options.env;
    const nodes = roster.registry.nodes.map(({ id }) => id).sort();
    if (!isDeepStrictEqual(nodes, this.#ids)) {
      log.write(
        'warn',
        'peers.json is outdated and was not applied: the cluster has already been recovered',
        { nodes: nodes.join(', ') },
      );
    }
    log.write('info', 'raft recovery deleted peers.json');
  }

  #hasUnknown(): boolean {
    const { self, registry } = this.#parts.roster;
    const isRenamed = self !== undefined && self.id !== this.#parts.options.self.id;
    return (
      isRenamed && registry.generation <= this.#generation && unknownAmong(this.#listed, registry).length > 0
    );
  }

  /** Not once a listed node has passed on a registry that is recovered, or that lacks this node. */
  #needsForce(): boolean {
    const { self, registry } = this.#parts.roster;
    return (
      self !== undefined && registry.generation <= this.#generation && needsForce(registry, this.#listed)
    );
  }

  /** Of the nodes that recover with the same list. */
  #ends(): ReadonlyMap<string, LogEnd> {
    const { options, roster, peers } = this.#parts;
    const ends = new Map([[options.self.id, this.#request.end]]);
    for (const node of roster.peers) {
      const { id } = entryOf(this.#listed, node) ?? node;
      const recovery = peers.reportOf(node.pin)?.recovery;
      if (recovery !== undefined && isDeepStrictEqual(recovery.listed, this.#ids)) ends.set(id, recovery.end);
    }
    return ends;
  }

  async #force(signal: Signal): Promise<void> {
    const { options, roster, store, local } = this.#parts;
    const memberId = roster.state.data?.memberId;
    if (memberId === undefined || this.#request.end.index === 0)
      throw new Fault('none of the nodes in peers.json has a copy of the data');
    await local.stop();
    await commitLog(dataFolder(options.folder), memberId);
    await local.startAlone('force', signal);
    const generation = roster.registry.generation + 1;
    await store.update((registry) =>
      withListedOnly(withOnlyMember(registry, roster.pin, generation), this.#listed),
    );
    options.env.log.write('info', 'raft recovery continues from the log of this node', {
      index: this.#request.end.index,
    });
  }
}

/** An ID that the registry lacks stands for the node that answers at its address, unless that node is listed already. */
async function identified(
  listed: readonly Listed[],
  registry: Registry,
  dialler: Dialler,
): Promise<readonly Listed[]> {
  const unknown = unknownAmong(listed, registry);
  return Promise.all(
    listed.map(async (entry) => {
      const remote = unknown.includes(entry) ? await dialler.identify(entry.address) : undefined;
      const node = remote && nodeWithPin(registry, remote.pin);
      return node !== undefined && entryOf(listed, node) === undefined ? { ...entry, pin: node.pin } : entry;
    }),
  );
}
