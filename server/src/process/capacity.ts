/** Computes the capacity that the tenants of this process share, from its descriptors, memory and threads. */
import {
  CALLS_MAX,
  MAIN_REQUESTS_MAX,
  REQUEST_MEMORY_BYTES_MAX,
  WORKER_REQUESTS_MAX,
} from '@holdfast/core/base/limits';
import type { CoreConfig } from '@holdfast/core/requests/kernel/core';
import type { ServerConfig } from '../config/server-config.ts';
import { planWorkers, thisMachine } from '../workers/plan.ts';
import { shareDescriptors } from './descriptors.ts';

export function capacitiesFor(config: ServerConfig): Pick<CoreConfig, 'capacity' | 'workerCapacity'> {
  const machine = thisMachine();
  const { workersMax } = planWorkers(config.requestWorkers, machine);
  // The connections that clients may use in all, whatever the number of listeners. A call to an external service holds its
  // client's connection and often one of its own, so calls get half.
  const { connections } = shareDescriptors(machine.descriptors, Number.POSITIVE_INFINITY, workersMax);
  const calls = Math.min(CALLS_MAX, Math.ceil(connections / 2));
  const capacity = { requests: MAIN_REQUESTS_MAX, calls };
  const requests = Math.floor(WORKER_REQUESTS_MAX / Math.max(1, workersMax));
  return { capacity, workerCapacity: { ...capacity, requests } };
}

/** The memory for requests: a quarter of the process's on the main thread, and a quarter of that on all workers together. */
export function requestMemoryFor(memoryBytes: number, workersMax: number): RequestMemory {
  const nodeBytes = Math.min(REQUEST_MEMORY_BYTES_MAX, Math.floor(memoryBytes / 4));
  return { nodeBytes, workerBytes: Math.floor(nodeBytes / 4 / Math.max(1, workersMax)) };
}

export type RequestMemory = { readonly nodeBytes: number; readonly workerBytes: number };
