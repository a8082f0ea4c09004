/** Waits that leave the CPU to the servers, and never outlast a refusal of the token. */
import { setTimeout as pause } from 'node:timers/promises';
import { messageOf } from '@holdfast/api/values';
import { until } from '../../tools/cluster/node.ts';

const REFUSAL = /Code: 403\b|permission denied/;

/** What a command reports after a timeout, during an election, or while the replication link reconnects. */
const OUTAGES = [
  /Code: 50[234]\b|deadline exceeded|timed out|did not (?:respond|answer)/,
  /needs a link to|became unreachable|could not be queried|is not connected/,
  /the link to the primary is down|did not accept the switchover request/,
];

const REPEAT_MS = 1000;

export function isOutage(output: string): boolean {
  const text = output.replace(/\s+/g, ' ');
  return !REFUSAL.test(text) && OUTAGES.some((outage) => outage.test(text));
}

/** Repeats `attempt` until it no longer throws. A refusal is final, because no slow host causes it. */
export async function poll<T>(attempt: () => Promise<T>): Promise<T> {
  let last = '';
  const once = async () => {
    try {
      return { value: await attempt() };
    } catch (error) {
      last = messageOf(error);
      if (REFUSAL.test(last)) throw error;
      return pause(REPEAT_MS, undefined);
    }
  };
  return (await until(() => last, once)).value;
}
