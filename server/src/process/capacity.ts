/** What the tenants of this process share, by its descriptors, memory and threads. */
import { CALLS_MAX, MAIN_REQUESTS_MAX, WORKER_REQUESTS_MAX } from '@holdfast/core/base/limits';
import type { CoreConfig } from '@holdfast/core/kernel/core';
import type { ServerConfig } from '../config/server-config.ts';
import { bodiesBytesMaxFor } from '../http/body.ts';
import { planWorkers, thisMachine } from '../workers/plan.ts';
import { shareDescriptors } from './descriptors.ts';

export function capacitiesFor(config: ServerConfig): Pick<CoreConfig, 'capacity' | 'workerCapacity'> {
  const machine = thisMachine();
  const { workersMax } = planWorkers(config.requestWorkers, machine);
  const { connections } = shareDescriptors(machine.descriptors, config.listeners.length, workersMax);
  // A call keeps its client's connection, and often one of its own. Other clients need descriptors too.
  const calls = Math.min(CALLS_MAX, Math.ceil((connections * 3) / 4));
  const capacity = {
    requests: MAIN_REQUESTS_MAX,
    calls,
    bodyBytes: bodiesBytesMaxFor(process.constrainedMemory()),
  };
  const requests = Math.floor(WORKER_REQUESTS_MAX / Math.max(1, workersMax));
  return { capacity, workerCapacity: { ...capacity, requests } };
}
