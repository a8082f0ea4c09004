/** `until` at a pace that leaves a slow machine's time to the servers, whose leases depend on it. */
import { setTimeout as sleep } from 'node:timers/promises';
import { until } from '../../../tools/cluster/node.ts';

const POLL_MS = 100;
const WAIT_MS_MAX = 60_000;

export function poll<T>(
  what: string | (() => string),
  condition: () => Promise<T | undefined | false>,
): Promise<T> {
  return until<T>(what, async () => (await condition()) || sleep(POLL_MS, undefined), WAIT_MS_MAX);
}
