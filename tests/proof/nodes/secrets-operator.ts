/**
 * One `VaultStaticSecret` with `instantUpdates`. The requests and the comparison are those of vault/websocket.go and
 * controllers/vaultstaticsecret_controller.go in the Vault Secrets Operator 1.4. A reconnect reads nothing. The operator also reads at
 * `refreshAfter` and after its fifth connection error. Both are left out, so that only an event can update the value.
 */
import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { subscriberAt } from '../../../server/src/http/testing/events.ts';
import { callApi } from '../../../tools/cluster/api.ts';
import type { Cleanup } from '../../../tools/cluster/builder.ts';
import { until } from '../../../tools/cluster/node.ts';

type Spec = {
  readonly address: string;
  readonly caFile: string;
  readonly token: string;
  readonly namespace: string;
  readonly path: string;
};

export type StaticSecret = {
  /** Waits until its field `value` is synced. */
  has(value: string): Promise<unknown>;
};

/** The operator's initial interval. */
const BACKOFF_MS = 5000;
const POLL_MS = 25;
const STALE_MS_MAX = 45_000;

export function syncSecret(t: Cleanup, { address, caFile, token, namespace, path }: Spec): StaticSecret {
  const headers = {
    'User-Agent': 'vso/1.4.1',
    'X-Vault-Request': 'true',
    'X-Vault-Token': token,
    'X-Vault-Namespace': namespace,
  };
  const pause = (ms: number) => sleep(ms, undefined, { ref: false });
  let synced: string | undefined;
  let isStopped = false;
  t.after(async () => {
    isStopped = true;
  });

  const reconcile = async () => {
    for (; !isStopped; await pause(BACKOFF_MS)) {
      const answer = await callApi({ address, caFile, headers }, 'GET', path).catch(() => undefined);
      if (answer?.status !== 200) continue;
      synced = (answer.json.data.data ?? answer.json.data).value;
      return;
    }
  };
  const isOwn = (message: string) => {
    const { event, namespace: given = '' } = JSON.parse(message).data;
    return (
      event.metadata.modified === 'true' &&
      event.metadata.path === path &&
      given.replace(/^\/+|\/+$/g, '') === namespace
    );
  };
  const stream = async () => {
    const url = `${address}/v1/sys/events/subscribe/kv%2A?json=true`;
    const { socket, messages } = await subscriberAt(url, { ca: readFileSync(caFile), headers });
    for (let seen = 0; !isStopped && socket.readyState === socket.OPEN; await pause(POLL_MS)) {
      const news = messages.slice(seen);
      seen += news.length;
      if (news.some(isOwn)) await reconcile();
    }
    socket.close(1000, 'closing event watcher');
  };
  void reconcile().then(async () => {
    for (; !isStopped; await pause(BACKOFF_MS)) await stream().catch(() => undefined);
  });
  return {
    has: (value) =>
      until(
        () => `the operator has ${synced} for ${path}, not ${value}`,
        async () => synced === value,
        STALE_MS_MAX,
      ),
  };
}
