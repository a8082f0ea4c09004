/**
 * Finds an etcd member that differs from the others, keeps this node's calls away from it, and has it replaced. Each node runs
 * one member. The registry is the cluster's list of nodes, and the reconciler applies its changes to etcd. The roster is this
 * node's copy of the registry, in which a pin (a public key hash) identifies a node. A comparison finds members that are `odd`,
 * which are known to be wrong, or `disputed`, which differ while it is unknown which is right.
 *
 * Invariants
 *   -    Such a member goes on voting until the reconciler can remove it: its Raft log has checksums, only its database has none.
 *   -    A member is replaced only after two comparisons in a row, and only if no absent voter could change the result.
 */
import type { Signal } from '@holdfast/core/base/env';
import { Mutex } from '@holdfast/core/base/mutex';
import { Fault } from '@holdfast/core/base/refusal';
import type { EtcdClient } from '../../storage/etcd/client.ts';
import { RAFT_PREFIX } from '../../storage/etcd/layout.ts';
import { writerRowIn } from '../../storage/etcd/writer.ts';
import { commitKey, LOG_KEYS, partKey, WRITER_KEY } from '../log/keys.ts';
import {
  type ComparedSpan,
  type ComparisonResult,
  findDivergedMembers,
  type Group,
  groupMembers,
} from './log-comparison.ts';
import type { MemberOptions } from './options.ts';
import { hasDamagedMember, type NodeRecord, quorumOf, votes, withDamagedMember } from './registry.ts';
import type { RegistryStore } from './registry-store.ts';
import type { Roster } from './roster.ts';
import type { Report } from './status.ts';

/** The interval between comparisons without any sign of trouble, and the minimum interval, ms. */
const ROUTINE_MS = 60_000;
const PAUSE_MS_MIN = 2000;
const TIMEOUT_MS = 2000;
const TAKEOVER_ATTEMPTS_MAX = 20;
const TAKEOVER_RETRY_MS = 100;
const AGREEMENT: ComparisonResult = { odd: [], isFinal: true, disputed: [] };

/** The keys on which etcd transactions are conditional: those of the leader lease, then `writer` and the registry. */
const DECIDING_KEYS: readonly ComparedSpan[] = [
  { key: Buffer.from(`${RAFT_PREFIX}le`), rangeEnd: LOG_KEYS.key, limit: 16, pagesMax: 1 },
  { key: WRITER_KEY, rangeEnd: Buffer.of(0xff), limit: 16, pagesMax: 1 },
];

type Parts = {
  readonly options: MemberOptions;
  readonly roster: Roster;
  readonly client: EtcdClient;
  readonly store: RegistryStore;
  readonly signal: Signal;
  /** The nodes' reports by pin, including this node's. */
  reports(): ReadonlyMap<string, Report>;
};

export class LogCheck {
  readonly #parts: Parts;
  readonly #mutex = new Mutex();
  #comparison = AGREEMENT;
  /** The members at the last comparison that covered all of them. One that starts or returns is compared at once. */
  #compared = '';
  #comparedAt = Number.NEGATIVE_INFINITY;
  /** A read has failed its checksum; `from` is the commit at which it began. */
  #suspicion: { readonly from: number | undefined } | undefined;

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  /** Whether the member of `node` must not be used. */
  isDiverged(node: NodeRecord): boolean {
    return hasDamagedMember(node) || this.#comparison.odd.includes(node.member?.id ?? '');
  }

  /** Whether the member of `node` differs from the others, even if it is unknown which is right. */
  differs(node: NodeRecord): boolean {
    return this.isDiverged(node) || this.#comparison.disputed.includes(node.member?.id ?? '');
  }

  /** Requests a comparison, because a read that began at the commit `from` has failed its checksum. */
  suspect(from?: number): void {
    this.#suspicion = { from };
  }

  /** Compares the members if that is due. Otherwise it makes no call. */
  async review(): Promise<void> {
    const agoMs = this.#parts.options.env.clock.monotonic() - this.#comparedAt;
    const members = this.#members();
    if (members.length < 2) this.#compared = '';
    if (members.length < 2 || agoMs < PAUSE_MS_MIN) return;
    const isCalm = this.#comparison === AGREEMENT && this.#suspicion === undefined && !this.#hasSkipped();
    if (!isCalm || agoMs >= ROUTINE_MS || this.#compared !== members.join()) await this.#compare();
  }

  /**
   * Checks the local member before a takeover, and waits for no more voters than a quorum. Rejects with Fault unless the member
   * may be used.
   */
  async confirm(): Promise<void> {
    const { options, roster, signal } = this.#parts;
    const attemptsMax = TAKEOVER_ATTEMPTS_MAX * (options.performanceMultiplier ?? 1);
    for (let attempt = 0; attempt < attemptsMax; attempt++) {
      const outcome = await this.#compareWithVoters();
      if (outcome === 'differs') await this.#compare();
      if (roster.self !== undefined && this.isDiverged(roster.self))
        throw new Fault('the Raft log of this node differs from those of the other nodes');
      if (outcome === 'agrees' || (outcome === 'differs' && this.#comparison !== AGREEMENT)) return;
      await options.env.timers.sleep(TAKEOVER_RETRY_MS, signal);
    }
    throw new Fault('the Raft log of this node could not be compared with those of the other voters');
  }

  /** Keeps the client's calls away from diverged members. Call it after each change of the registry or of the comparison's result. */
  updateRouting(): void {
    const { client, roster } = this.#parts;
    const { nodes } = roster.registry;
    const hasOther = nodes.some((node) => votes(node) && !this.isDiverged(node));
    if (!hasOther) this.#comparison = AGREEMENT;
    client.avoid(
      nodes.filter((node) => hasOther && this.isDiverged(node)).map((node) => this.#endpointOf(node)),
    );
  }

  #compareWithVoters(): Promise<'agrees' | 'differs' | 'unknown'> {
    const own = this.#parts.roster.self?.member?.id ?? '';
    const [voters, members] = [this.#voters(), this.#members()];
    const others = voters.filter((id) => id !== own && !this.#comparison.odd.includes(id));
    const needed = Math.min(quorumOf(voters.length) - 1, others.filter((id) => this.#isLive(id)).length);
    // Without a local member that responds, the calls go to those of the others.
    if (needed <= 0 || !members.includes(own)) return Promise.resolve('agrees');
    return new Promise((resolve) => {
      let agreeing = 0;
      const pairs = others.map(async (other) => {
        const groups = await this.#group([own, other], DECIDING_KEYS);
        if (groups.length > 1) resolve('differs');
        else if (groups[0]?.names.length === 2 && ++agreeing >= needed) resolve('agrees');
      });
      void Promise.allSettled(pairs).then(() => resolve('unknown'));
    });
  }

  #compare(): Promise<void> {
    return this.#mutex.run(async () => {
      this.#comparedAt = this.#parts.options.env.clock.monotonic();
      const first = await this.#compareOnce();
      if (first === AGREEMENT) this.#suspicion = undefined;
      const second = first === undefined || first === AGREEMENT ? first : await this.#compareOnce();
      if (second !== undefined && first?.odd.join() === second.odd.join())
        await this.#applyComparison(second);
    });
  }

  /** Compares the members. Undefined if too few responded. */
  async #compareOnce(): Promise<ComparisonResult | undefined> {
    const { roster, reports } = this.#parts;
    const members = this.#members();
    const stored = Math.max(0, ...[...reports().values()].map(({ store }) => store?.applied ?? 0));
    const groups = await this.#group(members, [
      ...DECIDING_KEYS,
      ...commitsAround(stored, this.#suspicion?.from),
    ]);
    const names = groups.flatMap((group) => group.names);
    if (names.length === members.length) this.#compared = members.join();
    if (groups.length < 2) return names.length === members.length && names.length > 1 ? AGREEMENT : undefined;
    const measured = await Promise.all(
      groups.map(async (group) => ({ ...group, isShort: (await this.#lastCommitOf(group)) < stored })),
    );
    return findDivergedMembers(measured, this.#voters(), this.#suspicion && roster.self?.member?.id);
  }

  async #applyComparison(comparison: ComparisonResult): Promise<void> {
    const { options, roster, store } = this.#parts;
    const known = roster.registry.nodes.filter((node) => this.differs(node));
    this.#comparison = comparison;
    this.updateRouting();
    for (const node of roster.registry.nodes.filter((one) => this.differs(one) && !known.includes(one))) {
      options.env.log.write(
        'error',
        'the Raft log of a node differs from those of the others; it is rebuilt once the voters show which is right. Check its disk',
        { node_id: node.id },
      );
    }
    if (comparison.isFinal && comparison.odd.length > 0)
      await store.update((registry) => comparison.odd.reduce(withDamagedMember, registry));
  }

  #group(members: readonly string[], spans: readonly ComparedSpan[]): Promise<readonly Group[]> {
    const { options, client, signal } = this.#parts;
    const endpointOf = (member: string) => this.#endpointOf(this.#nodeOf(member));
    const catchUpMsMax = TIMEOUT_MS * (options.performanceMultiplier ?? 1);
    return groupMembers(
      { client, endpointOf, spans, signal, timers: options.env.timers, timeoutMs: TIMEOUT_MS, catchUpMsMax },
      members,
    );
  }

  /** The last commit of a group of members. -1 if their writer row is unreadable. */
  async #lastCommitOf({ names: [member = ''] }: Group): Promise<number> {
    const { client, signal } = this.#parts;
    const { kvs } = await client.rangeAt(
      this.#endpointOf(this.#nodeOf(member)),
      { key: WRITER_KEY },
      { signal },
    );
    try {
      return writerRowIn(kvs[0]).log?.last ?? 0;
    } catch {
      return -1;
    }
  }

  /** Whether a member has as many Raft entries as another, but a lower revision. A status is not atomic, so this is only a hint. */
  #hasSkipped(): boolean {
    const { reports } = this.#parts;
    const states = this.#current().flatMap(({ pin }) => {
      const { raft, revision } = reports().get(pin) ?? {};
      return raft === undefined || revision === undefined ? [] : [{ index: raft.appliedIndex, revision }];
    });
    return states.some((one) =>
      states.some((other) => one.index >= other.index && one.revision < other.revision),
    );
  }

  /** The nodes whose members are not being replaced. */
  #current(): readonly NodeRecord[] {
    return this.#parts.roster.registry.nodes.filter(
      (node) => node.member !== undefined && !hasDamagedMember(node),
    );
  }

  /** The members that responded last. */
  #members(): readonly string[] {
    const reports = this.#parts.reports();
    return this.#current().flatMap(({ pin, member }) => (member && reports.get(pin)?.raft ? member.id : []));
  }

  #voters(): readonly string[] {
    return this.#current().flatMap(({ member }) => (member?.voter ? member.id : []));
  }

  #isLive(member: string): boolean {
    return this.#parts.reports().has(this.#nodeOf(member)?.pin ?? '');
  }

  #nodeOf(member: string): NodeRecord | undefined {
    return this.#parts.roster.registry.nodes.find((node) => node.member?.id === member);
  }

  #endpointOf(node: NodeRecord | undefined): string {
    const { options, roster } = this.#parts;
    return node?.pin === roster.pin ? options.self.id : (node?.id ?? '');
  }
}

/**
 * The keys of the commits to compare. Each commit is checked against its hash when it is read, so only the newest are compared,
 * or those of a read that failed.
 */
function commitsAround(last: number, failed: number | undefined): readonly ComparedSpan[] {
  const [from, to] = failed === undefined ? [Math.max(0, last - 63), last + 1] : [failed, failed + 512];
  return [
    { key: commitKey(from), rangeEnd: commitKey(to), limit: 512, pagesMax: 1 },
    { key: partKey(from, 0), rangeEnd: partKey(to, 0), limit: 32, pagesMax: failed === undefined ? 1 : 64 },
  ];
}
