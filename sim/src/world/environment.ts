/** What all clusters of one run share, whichever DR replication set they are in: time, the network, the trace and the result. */
import type { Machine } from './machine.ts';
import { type NetworkWatch, SimNetwork } from './network.ts';
import { Random } from './random.ts';
import type { Scenario } from './scenario.ts';
import { Scheduler } from './scheduler.ts';
import { Trace } from './trace.ts';

export type Violation = { readonly invariant: string; readonly text: string; readonly time: number };

export type Phase = 'safety' | 'liveness' | 'cold-restart';

/** Latency and jitter between a client and any cluster, ms. */
const CLIENT_MS = 0.5;

export class Environment {
  readonly scenario: Scenario;
  readonly scheduler: Scheduler;
  readonly trace: Trace;
  readonly network: SimNetwork;
  readonly machines: Machine[] = [];
  readonly violations: Violation[] = [];
  /** Faults that were injected and other events that were counted, by class. */
  readonly injected: Map<string, number> = new Map();
  /** Machines that were rolled back to an earlier state, so their disks have lost durable writes. */
  readonly rolledBack: Set<string> = new Set();
  phase: Phase = 'safety';
  /** Actors keep running only while this is true. */
  busy = true;
  readonly #watches = new Map<string, NetworkWatch>();

  constructor(scenario: Scenario, show?: (line: string) => void) {
    this.scenario = scenario;
    this.trace = new Trace(show);
    this.scheduler = new Scheduler(this.random('scheduler'));
    this.network = new SimNetwork(this.scheduler, this.random('network'), {
      sent: (route, frame) => this.#watches.get(route.from)?.sent(route, frame),
      delivered: (route, frame) => this.#watches.get(route.to)?.delivered(route, frame),
      opened: (route, certificate) => this.#watches.get(route.to)?.opened(route, certificate),
      closed: (route) => this.#watches.get(route.from)?.closed(route),
    });
    this.network.seeks = scenario.seeks === true;
  }

  get now(): number {
    return this.scheduler.now;
  }

  /** Connects `machine` to the clients and the other machines. `watch` is notified of its traffic. */
  add(machine: Machine, watch: NetworkWatch): void {
    this.machines.push(machine);
    this.#watches.set(machine.name, watch);
    for (const other of [...this.machines.map(({ name }) => name), 'client']) {
      const ms = other === 'client' ? CLIENT_MS : this.scenario.latencyMs;
      for (const link of [this.network.link(machine.name, other), this.network.link(other, machine.name)]) {
        link.latencyMs = ms;
        link.jitterMs = ms;
      }
    }
  }

  random(stream: string): Random {
    return new Random(this.scenario.seed, stream);
  }

  note(who: string, what: string): void {
    this.trace.note(this.now, who, what);
  }

  count(what: string): void {
    this.injected.set(what, (this.injected.get(what) ?? 0) + 1);
  }

  /** Records a violated invariant, which ends the run. */
  violate(invariant: string, text: string): void {
    this.note('checker', `${invariant} VIOLATED: ${text}`);
    this.violations.push({ invariant, text, time: this.now });
  }
}
