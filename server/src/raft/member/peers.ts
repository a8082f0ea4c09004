/**
 * The status exchange between nodes. It needs no quorum, and shows which nodes are reachable, how far each member is, and where a
 * node has moved. The node with the newer registry (the cluster's list of nodes) passes it on, which is also how a node learns
 * that it was removed. A node is identified by its pin, the hash of its public key. Copies of a node share its pin, so each
 * process also sends a claim, which gives its address and history. The roster is this node's copy of the registry. Accepting a
 * process binds it, which lets etcd's traffic flow to it through the tunnels.
 *
 * Invariants
 *   -    A process counts as a node only after this node has dialled it and accepted its claim. A caller only suggests an address.
 *   -    A process at the expected address takes precedence over any other.
 *   -    A registry is taken only from an accepted process, and given to none that is refused.
 */

import type { TLSSocket } from 'node:tls';
import { messageOf } from '@holdfast/api/values';
import { text } from '@holdfast/core/base/bytes';
import { Fault } from '@holdfast/core/base/refusal';
import { TOO_OLD } from '@holdfast/core/cluster/autopilot/upgrade';
import type { StoreStatus } from '@holdfast/core/storage/ledger/member/store-status';
import type { FrameSocket } from '../../cluster/frame-socket.ts';
import { splitAddress } from '../../cluster/tls-network.ts';
import { type Claim, isFork, OBJECTIONS, type Objection, objectionTo } from './claim.ts';
import type { Dialler } from './dialler.ts';
import type { Remote } from './identity.ts';
import type { MemberOptions } from './options.ts';
import { asRegistry, isNewer, type LivePins, type RegistryVersion, removalNotice } from './registry.ts';
import type { Roster } from './roster.ts';
import {
  type Inspection,
  isRemoval,
  isTooOld,
  type Report,
  registryVersionOf,
  requestStatus,
  SILENCE_MS,
  type StatusRequest,
  type StatusResponse,
  send,
  statusConnection,
  within,
} from './status.ts';
import type { Tunnels } from './tunnels.ts';

/** How long a caller waits for fresh reports before it uses the last ones, ms. */
const FRESH_MS_MAX = 700;
/** How long a node that responded still counts as live, ms: a restart should not cost it the learner slot. */
const LIVE_MS = 2000;
/** The interval between warnings about copies of one node, ms. */
const REMINDER_MS = 60_000;

type Parts = {
  readonly options: MemberOptions;
  readonly roster: Roster;
  readonly tunnels: Tunnels;
  readonly dialler: Dialler;
  report(): Promise<Report>;
};

type Session = {
  readonly connection: FrameSocket;
  readonly remote: Remote;
  readonly address: string;
  /** The expected address that was tried before, or is `address`. Undefined when it is worth another try. */
  tried: string | undefined;
  /** The version of its registry, once it is accepted. */
  edition?: RegistryVersion;
};

type Link = {
  session?: Session | undefined;
  asking?: Promise<void> | undefined;
  /** Where the node may have moved. */
  hint?: string | undefined;
  answeredAt?: number;
  warnedAt?: number;
  /** Undefined after a failed exchange. */
  report?: Report | undefined;
  store?: StoreStatus | undefined;
  problem?: string | undefined;
  refusal?: string | undefined;
};

/** A node of this cluster does not accept this process. */
class Refused extends Fault {}

export class Peers {
  readonly #parts: Parts;
  readonly #options: MemberOptions;
  readonly #roster: Roster;
  readonly #multiplier: number;
  readonly #links = new Map<string, Link>();

  constructor(parts: Parts) {
    this.#parts = parts;
    this.#options = parts.options;
    this.#roster = parts.roster;
    this.#multiplier = parts.options.performanceMultiplier ?? 1;
  }

  /** Why one of the other nodes does not accept this process. */
  get refusal(): string | undefined {
    return this.#roster.peers.map(({ pin }) => this.#links.get(pin)?.refusal).find(Boolean);
  }

  /** The latest report of each other node that responds, by pin. */
  get reports(): ReadonlyMap<string, Report> {
    return new Map(
      this.#roster.peers.flatMap(({ pin }) => {
        const report = this.reportOf(pin);
        return report === undefined ? [] : [[pin, report] as const];
      }),
    );
  }

  reportOf(pin: string): Report | undefined {
    return this.#links.get(pin)?.report;
  }

  /** A node's store status from its last report, even if it has been silent since. */
  lastStoreOf(pin: string): StoreStatus | undefined {
    return this.#links.get(pin)?.store;
  }

  hasAnswered(pin: string): boolean {
    return this.#links.get(pin)?.answeredAt !== undefined;
  }

  /** This node, and those that respond. */
  get live(): LivePins {
    return new Set([this.#roster.pin, ...this.reports.keys()]);
  }

  /** Like `live`, and includes the nodes that responded a moment ago. */
  get recentlyLive(): LivePins {
    const since = this.#options.env.clock.monotonic() - LIVE_MS * this.#multiplier;
    const recent = [...this.#links].filter(
      ([, { answeredAt }]) => answeredAt !== undefined && answeredAt > since,
    );
    return new Set([...this.live, ...recent.map(([pin]) => pin)]);
  }

  /** Polls every node, and waits a short time for those that responded last time. */
  async refresh(): Promise<void> {
    this.dropUntrusted();
    const awaited = this.#roster.peers.flatMap(({ pin }) => {
      const asking = this.poll(pin);
      return this.#links.get(pin)?.problem === undefined ? [asking] : [];
    });
    await within(Promise.all(awaited), FRESH_MS_MAX);
  }

  dropUntrusted(): void {
    for (const [pin, link] of this.#links) {
      if (this.#roster.peer(pin) !== undefined) continue;
      link.session?.connection.close();
      this.#links.delete(pin);
    }
  }

  /** Runs one status exchange with a node. Never rejects. */
  poll(pin: string): Promise<void> {
    const link = this.#link(pin);
    link.asking ??= this.#exchange(pin, link)
      .then(
        (report) => this.#answered(pin, link, report),
        (error: unknown) => this.#failed(pin, link, error),
      )
      .finally(() => {
        link.asking = undefined;
      });
    return link.asking;
  }

  /** Looks for the other nodes on `hosts`, at the ports that they had. */
  async search(hosts: readonly string[]): Promise<void> {
    const ports = new Set(this.#roster.peers.map(({ address }) => splitAddress(address).port));
    const addresses = hosts.flatMap((host) =>
      [...ports].map((port) => `${/^[^[].*:/.test(host) ? `[${host}]` : host}:${port}`),
    );
    await Promise.allSettled(
      addresses.map(async (address) => {
        const pin = (await this.#parts.dialler.identify(address))?.pin;
        if (pin !== undefined && !this.reports.has(pin)) this.#suggest(pin, address);
      }),
    );
  }

  /** Serves the status requests on an incoming connection. */
  accept(socket: TLSSocket, caller: Remote): void {
    const connection = statusConnection(socket);
    socket.setTimeout(10 * SILENCE_MS * this.#multiplier, () => connection.close());
    // The caller reports the failure.
    this.#serve(connection, caller).catch(() => connection.close());
  }

  async #serve(connection: FrameSocket, caller: Remote): Promise<void> {
    const roster = this.#roster;
    for (let frame = await connection.receive(); frame !== undefined; frame = await connection.receive()) {
      const isRemoved = roster.peer(caller.pin) === undefined && roster.registry.removed.includes(caller.pin);
      const isKnown = roster.peer(caller.pin) !== undefined || isRemoved;
      if (!isKnown && caller.pin !== roster.pin) break;
      const request: StatusRequest | Inspection = JSON.parse(text(frame));
      if ('inspect' in request) {
        const isSealed = this.#options.isSealed?.();
        await send(
          connection,
          isRemoved
            ? { kind: 'caller-removed' }
            : { kind: 'report', report: await this.#parts.report(), isSealed },
        );
        continue;
      }
      if (!isKnown || isTooOld(request)) break;
      const answer = await this.#handleStatusRequest(request, caller);
      await send(connection, {
        ...answer,
        edition: registryVersionOf(roster.registry),
        claim: this.#claim(),
      });
    }
    connection.close();
  }

  async #handleStatusRequest(
    request: StatusRequest,
    caller: Remote,
  ): Promise<Omit<StatusResponse, 'edition' | 'claim'>> {
    const { roster, tunnels, report } = this.#parts;
    const { pin } = caller;
    const { claim } = request;
    if (roster.peer(pin) === undefined) {
      if (this.#claim().isolated && !claim.isolated)
        return { objection: { kind: 'isolated', hasLeader: false } };
      return { registry: removalNotice(roster.registry, pin) };
    }
    const kind = tunnels.isBound(caller) ? undefined : await this.#objectionTo(caller, claim);
    if (kind !== undefined) {
      if (kind !== 'isolated') this.#warn(pin, claim.address, kind);
      return { objection: { kind, hasLeader: (await report()).hasLeader } };
    }
    if (request.registry !== undefined && tunnels.isBound(caller)) roster.learn(asRegistry(request.registry));
    if (!this.reports.has(pin)) {
      this.#suggest(pin, claim.address);
      void this.poll(pin);
    }
    return { report: await report(), registry: roster.newerThan(request.edition) };
  }

  /** Why to refuse a caller that is not the accepted process of its node. */
  async #objectionTo(caller: Remote, claim: Claim): Promise<Objection | undefined> {
    const { roster, tunnels } = this.#parts;
    const { pin } = caller;
    const isExpected = claim.address === roster.addressOf(pin);
    const objection = objectionTo(claim, this.#claim(), isExpected, roster.observationOf(pin));
    if (objection !== undefined || !this.reports.has(pin)) return objection;
    const { session } = this.#link(pin);
    if (isExpected && session !== undefined) session.tried = undefined;
    // The accepted process may just have ended.
    const isLate = (await within(this.poll(pin), FRESH_MS_MAX)) === 'late';
    return !isLate && this.reports.has(pin) && !tunnels.isBound(caller) ? 'duplicate' : undefined;
  }

  async #exchange(pin: string, link: Link): Promise<Report> {
    const expected = this.#roster.addressOf(pin);
    if (expected === undefined) throw new Fault('the node is not in the Raft configuration');
    const { session } = link;
    if (session !== undefined && (session.address === expected || session.tried === expected))
      return this.#exchangeStatus(session);
    try {
      const report = await this.#exchangeStatus(await this.#connect(pin, link, expected));
      link.hint = undefined;
      return report;
    } catch (error) {
      const address = session?.address ?? link.hint ?? expected;
      if (error instanceof Refused || address === expected) throw error;
      link.hint = address;
      return this.#exchangeStatus(await this.#connect(pin, link, address));
    }
  }

  async #connect(pin: string, link: Link, address: string): Promise<Session> {
    link.session?.connection.close();
    const tried = this.#roster.addressOf(pin);
    const { socket, ...remote } = await this.#parts.dialler.dial(address, 'status');
    if (remote.pin !== pin || this.#roster.peer(pin) === undefined) {
      socket.destroy();
      throw new Fault(`dial ${address}: another node answers there`);
    }
    link.session = { connection: statusConnection(socket), remote, address, tried };
    return link.session;
  }

  async #exchangeStatus(session: Session): Promise<Report> {
    const { options, roster, tunnels } = this.#parts;
    const { remote, address } = session;
    const request: StatusRequest = {
      address: options.self.address,
      edition: registryVersionOf(roster.registry),
      claim: this.#claim(),
      registry: session.edition && roster.newerThan(session.edition),
    };
    const answer = await requestStatus(session.connection, request, this.#multiplier);
    if (answer === 'late') {
      tunnels.disconnect(remote.pin);
      throw new Fault('no answer');
    }
    if (isTooOld(answer)) throw new Fault(TOO_OLD);
    const { claim } = answer;
    if (!tunnels.isBound(remote)) await this.#checkClaim(session, claim, answer);
    if (answer.objection !== undefined) {
      const reason = `refused by the node at ${address}: ${OBJECTIONS[answer.objection.kind]}`;
      // A node with an older registry may be the outdated one itself.
      throw isNewer(roster.registry, answer.edition) ? new Fault(reason) : new Refused(reason);
    }
    session.edition = answer.edition;
    if (answer.registry !== undefined) roster.learn(asRegistry(answer.registry));
    if (answer.report === undefined) throw new Fault('it has removed this node');
    tunnels.bind(remote, address);
    const index = answer.report.raft?.appliedIndex;
    if (index !== undefined) roster.sight(remote.pin, { address: claim.address, index });
    return answer.report;
  }

  /** Rejects with Fault if the process that responded is not of this cluster. */
  async #checkClaim(
    { remote: { pin }, address }: Session,
    claim: Claim,
    answer: StatusResponse,
  ): Promise<void> {
    const { roster, report } = this.#parts;
    const last = roster.observationOf(pin);
    const expected = roster.addressOf(pin);
    // An image that runs with the original's configuration reports no move, so nothing would show that it is outdated.
    if (address !== expected && claim.address === expected)
      throw new Fault(`the node at ${address} does not respond at its cluster_addr ${expected}`);
    let objection = objectionTo(claim, this.#claim(), address === expected, last);
    if (
      objection === undefined &&
      isRemoval(answer) &&
      isFork(claim, this.#claim(), (await report()).hasLeader, last)
    ) {
      roster.sight(pin, { address, index: 0, ...last, forked: true });
      roster.keepObservations();
      objection = 'recovered';
    }
    if (objection === undefined) return;
    if (!this.#claim().isolated) this.#warn(pin, address, objection);
    throw new Fault(`refused the node at ${address}: ${OBJECTIONS[objection]}`);
  }

  #link(pin: string): Link {
    return this.#links.getOrInsert(pin, {});
  }

  #suggest(pin: string, address: string): void {
    const expected = this.#roster.addressOf(pin);
    if (expected !== undefined && address !== expected) this.#link(pin).hint = address;
  }

  #claim(): Claim {
    return this.#roster.claimAt(this.#options.self.address);
  }

  #warn(pin: string, address: string, objection: Objection): void {
    const { clock, log } = this.#options.env;
    const link = this.#link(pin);
    if (link.warnedAt !== undefined && clock.monotonic() - link.warnedAt < REMINDER_MS) return;
    link.warnedAt = clock.monotonic();
    log.write('warn', 'refused a copy of a Raft peer', {
      ...this.#named(pin),
      address,
      reason: OBJECTIONS[objection],
    });
  }

  #answered(pin: string, link: Link, report: Report): void {
    const { clock, log } = this.#options.env;
    if (link.report === undefined) log.write('info', 'connected to Raft peer', this.#named(pin));
    [link.report, link.problem, link.answeredAt] = [report, undefined, clock.monotonic()];
    link.refusal = undefined;
    link.store = report.store;
  }

  #failed(pin: string, link: Link, error: unknown): void {
    const problem = messageOf(error);
    if (this.#roster.peer(pin) !== undefined && problem !== link.problem) {
      const level = link.report === undefined && problem !== TOO_OLD ? 'debug' : 'warn';
      this.#options.env.log.write(level, 'cannot reach Raft peer', { ...this.#named(pin), reason: problem });
    }
    if (link.report !== undefined) this.#roster.keepObservations();
    // A connection that broke says nothing about the next one.
    else this.#parts.tunnels.setUnreachable(pin);
    link.session?.connection.close();
    [link.session, link.report, link.problem] = [undefined, undefined, problem];
    link.refusal = error instanceof Refused ? problem : undefined;
  }

  #named(pin: string): Record<string, string> {
    const address = this.#links.get(pin)?.session?.address ?? this.#roster.addressOf(pin) ?? '';
    return { node_id: this.#roster.peer(pin)?.id ?? '', address };
  }
}
