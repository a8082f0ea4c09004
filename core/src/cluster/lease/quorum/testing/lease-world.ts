/** Nodes that compete for the leader lease in simulated time. The simulation throws as soon as a read could be stale. */
import assert from 'node:assert/strict';
import { setImmediate as settle } from 'node:timers/promises';
import type { Timers } from '../../../../base/env.ts';
import { LEASE_RENEW_MS, LEASE_TRY_MS_MAX, LEASE_TRY_MS_MIN, NODE_ECHO_MS } from '../../../../base/limits.ts';
import { Fault } from '../../../../base/refusal.ts';
import type { Lease } from '../../lease.ts';
import { QuorumLeaser } from '../leaser.ts';
import type { LeaseMessage, LeaseReply } from '../ports.ts';

const RECORD_MS_MAX = 2500;

export type LeaseNode = {
  readonly id: string;
  readonly leaser: QuorumLeaser;
  /** The rate of its clock. */
  readonly rate: number;
  voters: readonly string[];
  generation: number;
  isSealed: boolean;
  resigns: boolean;
  pausedUntil: number;
  /** `until` is the latest time that the lease has ever given, as request workers use it. */
  held?: { readonly lease: Lease; until: number } | undefined;
  /** Its own copy of the record, which no longer follows the others. */
  diverged?: { value: string | undefined };
};

type Event = { readonly at: number; readonly node: LeaseNode | undefined; run: (() => void) | undefined };

export class LeaseWorld {
  readonly nodes: Map<string, LeaseNode> = new Map();
  /** Links that lose every message, as `a>b`. */
  readonly cut: Set<string> = new Set();
  readonly record: { value: string | undefined } = { value: undefined };
  /** The holder of each lease that has been valid. */
  readonly holders: string[] = [];
  voters: readonly string[];
  generation = 0;
  now = 0;
  delayMsMax = 5;
  recordMs = 10;
  recordCalls = 0;
  readonly #ids: readonly string[];
  readonly #events: Event[] = [];
  readonly #leases: Lease[] = [];
  #seed: number;

  constructor(seed: number, ids: readonly string[], voters: readonly string[] = ids) {
    this.#seed = seed * 7919 + 1;
    this.#ids = ids;
    this.voters = voters;
    for (const id of ids) this.start(id);
  }

  /** Returns a random number in [0, `end`). */
  random(end: number): number {
    this.#seed = (this.#seed * 48_271) % 2_147_483_647;
    return Math.floor((this.#seed / 2_147_483_647) * end);
  }

  get active(): LeaseNode | undefined {
    return [...this.nodes.values()].find(({ held, rate }) => this.now * rate < (held?.lease.until() ?? 0));
  }

  /** Starts a process in place of the node's present one. */
  start(id: string, multiplier = 1): LeaseNode {
    const rate = 1 + this.random(100) / 10_000;
    const timers: Timers = {
      sleep: (ms, signal) =>
        new Promise((resolve, reject) => {
          const event = this.#after(ms / rate, node, resolve);
          signal?.addEventListener('abort', () => {
            event.run = undefined;
            reject(signal.reason);
          });
        }),
    };
    const clock = { now: () => this.now, monotonic: () => this.now * rate };
    const entropy = { bytes: (length: number) => Uint8Array.from({ length }, () => this.random(256)) };
    const others = this.#ids.filter((other) => other !== id);
    const leaser = new QuorumLeaser({
      env: { clock, timers, entropy },
      multiplier,
      network: {
        self: id,
        configuration: () => ({ generation: node.generation, voters: node.voters, others }),
        ask: (to, question) => this.#ask(node, to, question),
      },
      record: {
        read: () => this.#call(node, () => (node.diverged ?? this.record).value),
        swap: (before, next) =>
          this.#call(node, () => {
            for (const copy of [this.record, node.diverged])
              if (copy && copy.value === before) copy.value = next;
            return (node.diverged ?? this.record).value === next;
          }),
      },
    });
    const { voters, generation } = this;
    const node: LeaseNode = {
      id,
      leaser,
      rate,
      voters,
      generation,
      isSealed: false,
      resigns: false,
      pausedUntil: 0,
    };
    this.nodes.set(id, node);
    void this.#run(node, timers);
    return node;
  }

  isolate(id: string): void {
    for (const other of this.#ids) this.cut.add(`${id}>${other}`).add(`${other}>${id}`);
  }

  /** Only `informed` learn of the change. */
  reconfigure(voters: readonly string[], informed: Iterable<LeaseNode> = this.nodes.values()): void {
    this.voters = voters;
    for (const node of informed) {
      node.voters = voters;
      this.#after(0, node, () => node.leaser.configurationChanged());
    }
  }

  async pass(ms: number): Promise<void> {
    const end = this.now + ms;
    for (let event = this.#events[0]; event !== undefined && event.at <= end; event = this.#events[0]) {
      const { at, node, run } = event;
      this.#events.shift();
      this.now = at;
      if (run === undefined || (node !== undefined && this.nodes.get(node.id) !== node)) continue;
      if (node !== undefined && node.pausedUntil > at) this.#after(node.pausedUntil - at, node, run);
      else {
        run();
        await settle();
        this.#check();
      }
    }
    this.now = end;
  }

  #check(): void {
    for (const { id, held, rate } of this.nodes.values()) {
      if (held === undefined) continue;
      held.until = Math.max(held.until, held.lease.until());
      if (this.now * rate >= held.until) continue;
      if (!this.#leases.includes(held.lease)) {
        this.#leases.push(held.lease);
        this.holders.push(id);
      }
      assert.ok(
        this.#leases.at(-1) === held.lease,
        `${id} serves at ${this.now} although it has had a successor`,
      );
    }
  }

  /** Competes for the lease as the leader election does. */
  async #run(node: LeaseNode, timers: Timers): Promise<void> {
    const { id, leaser } = node;
    const info = { id, hostname: id, apiAddress: '', clusterAddress: '', version: '' };
    for (;;) {
      const pollMs = LEASE_TRY_MS_MIN + this.random(LEASE_TRY_MS_MAX - LEASE_TRY_MS_MIN);
      await timers.sleep(Math.min(NODE_ECHO_MS, Math.ceil(leaser.lastRenewal()?.leftMs ?? pollMs)));
      await leaser.echo({ ...info, sealed: node.isSealed });
      if (node.isSealed || !node.voters.includes(id) || (await leaser.holder()) !== undefined) continue;
      const lease = await leaser.acquire(info).catch((error: unknown) => assert.ok(error instanceof Fault));
      if (lease === undefined) continue;
      node.held = { lease, until: 0 };
      do await timers.sleep(LEASE_RENEW_MS);
      while (!node.resigns && (await lease.renew()));
      [node.held, node.resigns] = [undefined, false];
      await lease.release();
    }
  }

  #ask(node: LeaseNode, to: string, question: LeaseMessage): Promise<LeaseReply> {
    const delayMs = () => 1 + this.random(this.delayMsMax);
    return new Promise((resolve, reject) => {
      const other = this.nodes.get(to);
      if (this.cut.has(`${node.id}>${to}`)) return;
      if (other === undefined)
        return void this.#after(1, node, () => reject(new Fault('connection refused')));
      this.#after(delayMs(), other, () => {
        const answer = other.leaser.answer(node.id, question);
        if (!this.cut.has(`${to}>${node.id}`)) this.#after(delayMs(), node, () => resolve(answer));
      });
    });
  }

  /** A call that times out still takes effect. */
  #call<T>(node: LeaseNode, work: () => T): Promise<T> {
    this.recordCalls += 1;
    const { recordMs } = this;
    return new Promise((resolve, reject) => {
      if (recordMs > RECORD_MS_MAX) this.#after(RECORD_MS_MAX, node, () => reject(new Fault('no quorum')));
      this.#after(recordMs / 2, undefined, () => {
        const result = work();
        this.#after(recordMs / 2, node, () => resolve(result));
      });
    });
  }

  #after(ms: number, node: LeaseNode | undefined, run: () => void): Event {
    const event = { at: this.now + Math.ceil(ms), node, run };
    this.#events.splice(this.#events.findLastIndex(({ at }) => at <= event.at) + 1, 0, event);
    return event;
  }
}
