/** Three members over one model of etcd, in simulated time. */
import { setImmediate as settle } from 'node:timers/promises';
import type { Clock } from '@holdfast/core/base/env';
import type { Method, Request } from '../api.ts';
import { EtcdClient } from '../client.ts';
import type { EtcdTime } from '../time.ts';
import { EtcdModel, endpointTo } from './model.ts';

/** Decides how a member handles a call. `answer` responds as a healthy member would. */
export type Behavior = (call: {
  readonly member: string;
  readonly method: Method;
  readonly request: Request<Method>;
  readonly needsLeader: boolean;
  answer(at?: number): unknown;
}) => unknown;

export const HEALTHY: Behavior = ({ answer }) => answer();
export const NO_ANSWER: Promise<never> = new Promise(() => undefined);

export class EtcdWorld implements EtcdTime {
  readonly model: EtcdModel = new EtcdModel();
  readonly clock: Clock = { now: () => this.#now, monotonic: () => this.#now };
  behavior: Behavior = HEALTHY;
  readonly #timers = new Set<{ readonly at: number; readonly work: () => void }>();
  #now = 0;

  /** Members are named a, b and c; a is local. */
  client(): EtcdClient {
    const endpoints = ['a', 'b', 'c'].map((member) => ({
      ...endpointTo(member, async (method, request, needsLeader) =>
        this.behavior({
          member,
          method,
          request,
          needsLeader,
          answer: (at) => this.model.answer(method, request, at),
        }),
      ),
      local: member === 'a',
    }));
    return new EtcdClient(endpoints, { time: this });
  }

  now(): number {
    return this.#now;
  }

  after(ms: number, work: () => void): () => void {
    const timer = { at: this.#now + ms, work };
    this.#timers.add(timer);
    return () => void this.#timers.delete(timer);
  }

  /** Advances time until `work` has settled. */
  async run<T>(work: Promise<T>): Promise<T> {
    let isDone = false;
    const done = () => {
      isDone = true;
    };
    work.then(done, done);
    for (await settle(); !isDone; await settle()) {
      const next = [...this.#timers].reduce((first, timer) => (timer.at < first.at ? timer : first));
      this.#timers.delete(next);
      this.#now = next.at;
      next.work();
    }
    return work;
  }

  pass(ms: number): Promise<void> {
    return this.run(new Promise((resolve) => this.after(ms, resolve)));
  }
}
