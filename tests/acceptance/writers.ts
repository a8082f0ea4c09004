/** Concurrent clients that keep writing to a KV version 2 mount while something happens to it or to the cluster. */
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { Agent } from 'node:https';
import { setTimeout as pause } from 'node:timers/promises';
import { until } from '../../tools/cluster/node.ts';
import type { Site } from './site.ts';

type Writers = {
  /** The clients are spread over these nodes. */
  readonly nodes: readonly Site[];
  readonly token: string;
  readonly mount: string;
  /** Between two writes of a client. */
  readonly restMs?: number;
};

const CLIENTS = 12;
/** The mount is gone, or a node has no connection to the active one yet. */
const UNACKNOWLEDGED = [307, 404, 502, 503];

/** Runs `action` once writes succeed. Returns the names of the acknowledged secrets, each of which has its name as `value`. */
export async function whileWriting(
  { nodes, token, mount, restMs = 0 }: Writers,
  action: () => Promise<unknown>,
): Promise<readonly string[]> {
  const names: string[] = [];
  let isOver = false;
  const client = async (site: Site) => {
    const agent = new Agent({ ca: readFileSync(site.node.tls.caFile), keepAlive: true });
    try {
      while (!isOver) {
        const value = randomUUID();
        const { status, text } = await site.call(
          'POST',
          `${mount}/data/${value}`,
          { data: { value } },
          { agent, token },
        );
        if (status === 200) names.push(value);
        else assert.ok(UNACKNOWLEDGED.includes(status), `a write to ${mount}: ${status} ${text}`);
        await pause(restMs);
      }
    } finally {
      agent.destroy();
    }
  };
  const clients = Array.from({ length: CLIENTS }, (_, n) => client(nodes[n % nodes.length] ?? assert.fail()));
  const acting = until(`clients write to ${mount}`, async () => names.length >= 2 * CLIENTS)
    .then(action)
    .finally(() => {
      isOver = true;
    });
  await Promise.all([acting, ...clients]);
  return names;
}
