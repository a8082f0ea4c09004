import type { Json } from '@holdfast/core/model/logical/request';
import type { Head } from '@holdfast/core/storage/ledger/ledger';
import { describeReply } from '../world/api.ts';
import type { Node, SeveralNodes } from '../world/several-nodes.ts';
import type { RegisterCall, World } from '../world/world.ts';
import type { Invariant } from './checker.ts';

/** The deadline for a takeover once a node is able to, in ms. It covers the end of a lease, some retries and a roll call. */
const TAKEOVER_MS_MAX = 5000;
/** A takeover also takes this many sequential round trips to the database, as measured on a DR secondary over PostgreSQL. */
const TAKEOVER_ROUND_TRIPS = 50;
/** How long an unfit node leaves the lease to the others. */
const HEAD_START_MS = 3000;
const POLL_MS = 100;
/** Commands after which the data of a cluster may be that of another one. */
const ROLE_CHANGES: readonly string[] = [
  'promote',
  'demote',
  'follow',
  'disable',
  'update-primary',
  'enable-secondary',
  'restore',
];

type Indexes = { readonly from: number; readonly to: number };

/** WAL entries up to `head` that a database had stored and then lost. `writer` is the ID of the node that was active. */
type Loss = {
  readonly cluster: SeveralNodes;
  readonly from: number;
  readonly head: Head;
  readonly writer: string;
};

export const R32: Invariant = {
  id: 'R32',
  sentence:
    'Only one of the nodes that share a store writes. A deposed node returns no stale read, and its successor has all that it acknowledged.',
  watch: (world) => {
    for (const cluster of world.several) void watchTakeovers(world, cluster);
    const register = new Register(world);
    const heads = new Map<string, { readonly head: Head; readonly writer: string }>();
    const losses: Loss[] = [];
    const logged: Indexes[] = [];
    /** Apparent violations, which are acceptable if the database lost commits and the log reports it. */
    const doubts: string[] = [];
    const isLogged = ({ from, to }: Indexes) => logged.some((each) => each.from <= from && each.to >= to);
    return {
      committed({ disk, after, current }) {
        const cluster = world.several.find(({ name }) => name === disk.name);
        if (cluster === undefined || !current || after.repairing) return;
        const before = heads.get(disk.name);
        heads.set(disk.name, { head: after.head, writer: cluster.active?.id ?? before?.writer ?? '' });
        const last = before && world.history.records.get(before.head.hash);
        if (before === undefined || last === undefined || world.history.holds(after.head, last)) return;
        if (world.commands.some(({ kind, machine }) => machine === cluster && ROLE_CHANGES.includes(kind))) {
          return;
        }
        const from = world.history.fork(before.head, after.head) + 1;
        world.note('checker', `${disk.name} lost records ${from} to ${before.head.index}`);
        losses.push({ cluster, from, ...before });
      },
      answered(machine, request, reply) {
        const call = world.register.get(request.id);
        if (call === undefined || reply.kind !== 'answered') return;
        const wrong = register.answered(call, reply.status, reply.body, world.now);
        if (wrong === undefined) return;
        if (world.rolledBack.has(machine.name)) doubts.push(wrong);
        else world.violate('R32', wrong);
      },
      logged(_machine, _level, message, { from_index: from, to_index: to }) {
        if (message.startsWith('the storage has lost acknowledged WAL entries'))
          logged.push({ from: Number(from), to: Number(to) });
      },
      async phaseEnded(phase) {
        if (phase !== 'liveness') return;
        for (const cluster of world.several) await askEveryNode(world, cluster);
        const silent = losses
          .map((loss) => reportableOf(world, loss))
          .find((lost) => lost && !isLogged(lost));
        if (silent !== undefined) {
          world.violate('R32', `records ${silent.from} to ${silent.to} are lost, and no log says so`);
        } else if (losses.length === 0 && doubts[0] !== undefined) world.violate('R32', doubts[0]);
      },
    };
  },
};

/**
 * Returns the lost WAL entries that a log must name: those that are still missing, and that a running node knows were stored. The
 * writer does not know that of a commit whose response the failover cut off.
 */
function reportableOf(world: World, { cluster, head, writer, from: first }: Loss): Indexes | undefined {
  const node = [...cluster.nodes.values()].find(({ id }) => id === writer);
  if (node === undefined) return undefined;
  const sharedWith = (other: Head) => world.history.fork(head, other);
  const stored = world.history.standing(cluster.name)?.head;
  const from = Math.max(first, stored === undefined ? 0 : sharedWith(stored) + 1);
  const to =
    node.headsAtFailover.length === 0 ? head.index : Math.max(...node.headsAtFailover.map(sharedWith));
  return from <= to ? { from, to } : undefined;
}

/** Checks that, once the faults have ended, every node accepts a request. */
async function askEveryNode(world: World, cluster: SeveralNodes): Promise<void> {
  if (cluster.vault?.core.nodeState() !== 'active') return;
  for (const name of cluster.names) {
    const reply = await cluster.read(name, 'sys/mounts');
    if (reply.kind !== 'answered' || reply.status >= 500)
      world.violate('R32', `${name} does not send a request to the active node: ${describeReply(reply)}`);
  }
}

/** Checks that some node takes over whenever one is able to. */
async function watchTakeovers(world: World, cluster: SeveralNodes): Promise<void> {
  /** Since when each node has been able to take over, and since when none has been active. */
  const able = new Map<string, number>();
  let alone = 0;
  /** When a node that could take over had last failed a test. */
  let unfitAt = Number.NEGATIVE_INFINITY;
  /** The time without the share that those round trips take at each moment's latency. */
  let now = 0;
  let running: readonly Node[] = [];
  while (world.busy && world.violations.length === 0) {
    await world.scheduler.sleep(POLL_MS);
    const { database, nodes, active } = cluster;
    now += (POLL_MS * TAKEOVER_MS_MAX) / (TAKEOVER_MS_MAX + 2 * TAKEOVER_ROUND_TRIPS * database.latencyMs);
    if (active !== undefined || !database.serves) alone = now;
    // A restart between two polls can interrupt the quorum too, and the new process counts only after a lease period.
    const survivors = running.filter(({ process }) => process.alive).map(({ name }) => name);
    if (world.scenario.store === 'raft' && !cluster.raft.hasQuorumAmong(survivors)) alone = now;
    // Searched among the nodes of the last poll, because it may have crashed since.
    const taker = running.find(({ id, name }) => able.has(id) && name === database.holder()?.id);
    running = [...nodes.values()];
    for (const id of able.keys()) if (![...nodes.values()].some((node) => node.id === id)) able.delete(id);
    for (const node of nodes.values()) {
      const disk = world.scenario.store === 'raft' ? cluster.raft.diskOf(node.name).knobs : undefined;
      if (!node.isOpen || disk?.full || disk?.failChance === 1 || database.cut.has(node.name))
        able.delete(node.id);
      else if (!able.has(node.id)) able.set(node.id, now);
    }
    // A new fault has ended a takeover, which the next node has to begin again.
    if (taker !== undefined && !able.has(taker.id)) alone = now;
    const since = Math.max(alone, Math.min(...able.values()));
    const candidates = [...nodes.values()].filter(({ id }) => able.has(id));
    if (candidates.some(({ vault }) => vault?.core.fitness?.doubts().length)) unfitAt = now;
    if (now - since > TAKEOVER_MS_MAX + (unfitAt > since ? HEAD_START_MS : 0)) {
      const states = [...nodes.values()].map(({ id, vault }) => `${id} ${vault?.core.nodeState()}`);
      const holder = database.holder()?.id ?? 'nobody';
      world.violate(
        'R32',
        `${cluster.name} has had no active node for ${(now - since).toFixed(0)} ms beside its round trips (${states.join(', ')}; ${holder} has the lease)`,
      );
    }
  }
}

/**
 * Checks one secret that many clients read and write: each version has one value, no write creates two versions, and no read
 * returns an older version than was returned before it began.
 */
class Register {
  readonly #values = new Map<number, string>();
  readonly #versions = new Map<string, number>();
  /** Values of writes whose clients were told that nothing happened. */
  readonly #refused = new Set<string>();
  readonly #world: World;
  readonly #answered: { readonly at: number; readonly version: number }[] = [];

  constructor(world: World) {
    this.#world = world;
  }

  /** Returns what is wrong with a response, if anything. */
  answered(call: RegisterCall, status: number, body: Json, now: number): string | undefined {
    const read = body['data'] as
      | { data?: { value?: string }; version?: number; metadata?: { version: number } }
      | undefined;
    if (call.value !== undefined && (status === 400 || status === 503)) {
      this.#refused.add(call.value);
      return this.#versions.has(call.value) ? `${call.value} was refused, and yet written` : undefined;
    }
    if (status !== 200 && (status !== 404 || call.value !== undefined)) return undefined;
    const version = read?.metadata?.version ?? read?.version ?? 0;
    const value = call.value ?? read?.data?.value ?? '';
    const newest = this.#answered.findLast(({ at }) => at < call.invoked)?.version ?? 0;
    const known = this.#values.get(version);
    const writes = [...this.#world.register.values()].filter((each) => each.value !== undefined).length;
    if (version > writes) return `${writes} writes made ${version} versions`;
    if (call.value !== undefined && call.cas !== undefined && version !== call.cas + 1) {
      return `a write over version ${call.cas} made version ${version}`;
    }
    if (version < newest || (call.value !== undefined && version === newest)) {
      return `version ${version} was answered after version ${newest}`;
    }
    if (known !== undefined && known !== value) return `version ${version} is ${known}, and ${value}`;
    if (this.#refused.has(value)) return `${value} was refused, and yet written`;
    if ((this.#versions.get(value) ?? version) !== version) return `${value} was written twice`;
    this.#versions.set(value, version);
    if (version > 0) this.#values.set(version, value);
    const last = this.#answered.at(-1)?.version ?? 0;
    this.#answered.push({ at: now, version: Math.max(last, version) });
    return undefined;
  }
}
