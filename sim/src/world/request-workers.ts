/** The request workers of one process: their messages take time, and now and then one dies and is replaced. */
import type { Env } from '@holdfast/core/base/env';
import type { Backend } from '@holdfast/core/model/logical/backend';
import type { Request } from '@holdfast/core/model/logical/request';
import type { HttpResult, RequestHandler } from '@holdfast/core/requests/kernel/answer';
import { SimulatedWorkers, WorkerDied } from '@holdfast/core/testing/workers';
import type { Random } from './random.ts';

export type WorkerSettings = {
  readonly count: number;
  /** Mean time of a message, ms. One in fifty takes twenty times as long. */
  readonly latencyMs: number;
  /** A small ring laps a worker that has served nothing for a few commits. */
  readonly ringUnits: number;
  /** Mean time between two deaths, ms. Absent where a story needs every response. */
  readonly deathMs?: number;
};

export type WorkerParts = {
  readonly env: Env;
  readonly random: Random;
  readonly backends: readonly Backend[];
  /** Consulted before a worker is killed. */
  readonly mayDie: () => boolean;
};

export function startWorkers(settings: WorkerSettings, parts: WorkerParts): SimulatedWorkers {
  const { env, random, backends } = parts;
  const { count, ringUnits, deathMs } = settings;
  const latencyMs = () => random.exponential(settings.latencyMs * (random.chance(0.02) ? 20 : 1));
  const workers = new SimulatedWorkers(env, { count, ringUnits, latencyMs, backends });
  if (deathMs !== undefined) void killAndReplace(workers, deathMs, parts);
  return workers;
}

/** Handles a request. Returns 'lost' if the client's connection breaks because its worker died. */
export function handled(
  vault: Pick<RequestHandler, 'handle'>,
  workers: SimulatedWorkers | undefined,
  request: Request,
): Promise<HttpResult | 'lost'> {
  if (workers === undefined) return vault.handle(request);
  return workers
    .handle(request, (handed) => vault.handle(handed))
    .catch((error: unknown) => {
      if (error instanceof WorkerDied) return 'lost';
      throw error;
    });
}

async function killAndReplace(workers: SimulatedWorkers, deathMs: number, parts: WorkerParts): Promise<void> {
  const { env, random, mayDie } = parts;
  for (;;) {
    await env.timers.sleep(random.exponential(deathMs));
    if (!mayDie()) return;
    const living = workers.all.filter(({ isAlive }) => isAlive);
    if (living.length > 0) random.pick(living).kill();
    await env.timers.sleep(random.between(10, 500));
    workers.add();
  }
}
