/** The repeating tasks of a member. Failures of etcd are expected without a quorum, which is logged elsewhere. */
import { messageOf } from '@holdfast/api/values';
import type { Env, Signal } from '@holdfast/core/base/env';
import { createScope, type Scope } from '@holdfast/core/base/scope';
import { EtcdProblem } from '../../storage/etcd/problem.ts';

/** Pause of each task, ms: while the cluster is idle, while all is as it should be, and while something is about to change. */
export const IDLE_MS = 4000;
export const CALM_MS = 500;
export const BUSY_MS = 100;

export class Tasks {
  readonly #env: Pick<Env, 'log' | 'timers'>;
  readonly #scope: Scope;
  /** One for each task. A shared promise would keep every pause that was raced against it in memory. */
  readonly #rounds = new Set<Scope>();

  constructor(env: Pick<Env, 'log' | 'timers'>, scope: Scope) {
    this.#env = env;
    this.#scope = scope;
  }

  /** Repeats `task` after the pause that it returns, until the scope ends. */
  keep(what: string, task: (signal: Signal) => Promise<number | 'done'>): void {
    const { log, timers } = this.#env;
    const loop = async (signal: Signal) => {
      let logged: string | undefined;
      for (let pauseMs: number | 'done' = 0; pauseMs !== 'done' && !signal.aborted; ) {
        const round = createScope(signal);
        this.#rounds.add(round);
        pauseMs = await task(signal).catch((error: unknown) => {
          const reason = messageOf(error);
          if (!signal.aborted && reason !== logged)
            log.write(error instanceof EtcdProblem ? 'debug' : 'error', `cannot ${what}`, { reason });
          logged = reason;
          return error instanceof EtcdProblem ? BUSY_MS : CALM_MS;
        });
        // It rejects when the round is ended.
        if (pauseMs !== 'done') await timers.sleep(pauseMs, round.signal).catch(() => undefined);
        this.#rounds.delete(round);
        await round.end();
      }
    };
    this.#scope.run(loop, (error) => log.write('error', `cannot ${what}`, { reason: messageOf(error) }));
  }

  /** Ends the pauses. A task that is running repeats without one. */
  wake(): void {
    for (const round of this.#rounds) void round.end();
  }
}
