/** No `ExitWatch` sees the servers of an installed package. A timeout may hide a crash, so it is never retried. */
import { until as retryableUntil } from '../../tools/cluster/node.ts';
import { isRetryable } from '../../tools/retryable.ts';

export const until: typeof retryableUntil = (...wait) =>
  retryableUntil(...wait).catch((cause: unknown) => {
    throw isRetryable(cause) ? new Error(`${cause}; a server may have exited`, { cause }) : cause;
  });
