/** Vault's metrics of responses and of forwarded requests. */
import type { Labels, Metrics } from '@holdfast/core/base/env';
import type { Forwarder } from './forward.ts';

const HEALTH = /^\/v1\/sys\/health(?:\?|$)/;

/** Returns the function that counts one response. Errors that only report the node's state are also counted as expected. */
export function statusCounter(
  metrics: Metrics,
  isOutOfService?: () => boolean,
): (status: number, url?: string) => void {
  const known: Labels[] = [];
  return (status, url = '') => {
    // Frozen labels are reused, because the registry then finds their series by object identity.
    known[status] ??= Object.freeze({ code: String(status), type: `${Math.floor(status / 100)}xx` });
    metrics.increment('vault.core.response_status_code', 1, known[status]);
    if (status >= 500 && (HEALTH.test(url) || (status === 503 && isOutOfService?.())))
      metrics.increment('holdfast.core.expected_errors', 1, known[status]);
  };
}

/** Wraps `forwarder` to record the duration and the failures of forwarded requests. */
export function measuredForwarder(forwarder: Forwarder, metrics: Metrics): Forwarder {
  return {
    ...forwarder,
    async send(place, outgoing) {
      const begun = performance.now();
      let isAnswered = false;
      try {
        const answer = await forwarder.send(place, outgoing);
        isAnswered = answer !== undefined;
        return answer;
      } finally {
        metrics.sample('vault.ha.rpc.client.forward', performance.now() - begun);
        if (!isAnswered) metrics.increment('vault.ha.rpc.client.forward.errors');
      }
    },
  };
}
