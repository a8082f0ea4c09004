/**
 * Sends the requests of a Raft cluster's leader lease to the other nodes, and tracks which of them are alive. Every message in
 * either direction also carries its sender's heartbeat (`echo`).
 */
import type { Env } from '../../../base/env.ts';
import { createScope } from '../../../base/scope.ts';
import type { Echo, Member } from '../../../model/ha/nodes.ts';
import type { LeaseNetwork, LeaseReply, LeaseRequest } from './ports.ts';

/** How long a silent node is still listed, ms. */
const LISTED_MS = 60_000;

export type ContactsDeps = {
  readonly env: Pick<Env, 'clock' | 'timers'>;
  readonly network: LeaseNetwork;
  /** This node's reply to its own request. */
  answer(request: LeaseRequest): LeaseReply;
  /** Called first with every reply from another node. */
  heard(answer: LeaseReply): void;
};

export class Contacts {
  /** This node's latest heartbeat. */
  echo: Echo | undefined;
  readonly #deps: ContactsDeps;
  readonly #lastEchoes = new Map<string, { readonly echo: Echo; readonly at: number }>();
  readonly #waiting = new Set<() => void>();

  constructor(deps: ContactsDeps) {
    this.#deps = deps;
  }

  /** Sends a request to every node, this one first. `answered` gets undefined for a node that cannot be reached. */
  broadcast(request: LeaseRequest, answered: (node: string, answer: LeaseReply | undefined) => void): void {
    const { network, answer } = this.#deps;
    answered(network.self, answer(request));
    for (const node of network.configuration().others) this.#sendRequest(node, request, answered);
  }

  /** Exchanges heartbeats with the nodes whose last one is at least `ageMs` old. */
  exchangeHeartbeats(ageMs: number): void {
    const { env, network } = this.#deps;
    const since = env.clock.monotonic() - ageMs;
    for (const node of network.configuration().others)
      if ((this.#lastEchoes.get(node)?.at ?? since) <= since) this.#sendRequest(node, { kind: 'status' });
  }

  /** Records the heartbeat that a message from `node` carried. */
  note(node: string, echo: Echo | undefined): void {
    if (echo !== undefined) this.#lastEchoes.set(node, { echo, at: this.#deps.env.clock.monotonic() });
  }

  /** Lists this node, and the nodes from which a heartbeat has arrived recently. */
  members(activeId: string | undefined): readonly Member[] {
    const { env, network } = this.#deps;
    const now = env.clock.monotonic();
    const { others } = network.configuration();
    for (const [node, { at }] of this.#lastEchoes)
      if (now - at >= LISTED_MS || !others.includes(node)) this.#lastEchoes.delete(node);
    return [...(this.echo === undefined ? [] : [{ echo: this.echo, at: now }]), ...this.#lastEchoes.values()]
      .map(({ echo, at }) => ({ ...echo, active: echo.id === activeId, lastEchoAgoMs: Math.round(now - at) }))
      .sort((one, other) => (one.id < other.id ? -1 : 1));
  }

  /** Whether `holds` became true within `msMax`. It is checked after each reply, and by `recheck`. */
  async until(holds: () => boolean, msMax: number): Promise<boolean> {
    if (holds()) return true;
    const waiting = createScope();
    const check = () => {
      if (holds()) void waiting.end();
    };
    this.#waiting.add(check);
    await this.#deps.env.timers.sleep(msMax, waiting.signal).catch(() => undefined);
    this.#waiting.delete(check);
    return holds();
  }

  /** Evaluates the conditions of all pending `until` calls again. */
  recheck(): void {
    for (const check of this.#waiting) check();
  }

  #sendRequest(
    node: string,
    request: LeaseRequest,
    answered?: (node: string, answer: LeaseReply | undefined) => void,
  ): void {
    const settle = (answer?: LeaseReply) => {
      this.note(node, answer?.echo);
      if (answer !== undefined) this.#deps.heard(answer);
      answered?.(node, answer);
      this.recheck();
    };
    this.#deps.network.ask(node, { ...request, echo: this.echo }).then(settle, () => settle());
  }
}
