/** Waits for a server that is not available yet. Every other error is final, so a wait cannot hide a failed assertion. */
import { setTimeout as pause } from 'node:timers/promises';
import { inspect } from 'node:util';
import { messageOf } from '@holdfast/api/values';
import { isUnavailable } from './api.ts';
import { until } from './node.ts';

export const POLL_MS = 125;

/** Repeats `attempt` while the server is unavailable, and until its result is the expected one. Returns that result. */
export async function eventually<T>(
  attempt: () => Promise<T>,
  isExpected?: (result: T) => boolean,
): Promise<T> {
  let last: { readonly result: T } | { readonly error: unknown };
  const describe = () =>
    'error' in last
      ? messageOf(last.error)
      : `${isExpected}, which is false for ${inspect(last.result, { depth: 5 })}`;
  const once = async () => {
    try {
      last = { result: await attempt() };
    } catch (error) {
      if (!isUnavailable(error)) throw error;
      last = { error };
    }
    return 'result' in last && (isExpected === undefined || isExpected(last.result))
      ? last
      : pause(POLL_MS, undefined);
  };
  return (await until(describe, once)).result;
}
