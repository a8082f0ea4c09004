/** Concurrent clients that keep writing to a KV version 2 mount while something happens to it or to the cluster. */
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { keptAlive } from '../../tools/cluster/api.ts';
import type { Site } from '../../tools/cluster/builder.ts';
import { Load } from '../../tools/cluster/load.ts';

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
  const doors = nodes.map((site) => ({ site, agent: keptAlive(site.node.tls.caFile) }));
  const load = new Load(
    undefined,
    doors.map(({ agent }) => ({ close: () => agent.destroy() })),
  );
  load.repeat(async (client) => {
    const { site, agent } = doors[client % doors.length] ?? assert.fail();
    const value = randomUUID();
    const { answer, error } = await load.ask(
      site.call('POST', `${mount}/data/${value}`, { data: { value } }, { agent, token }),
    );
    if (answer === undefined) throw error;
    if (answer.status === 200) names.push(value);
    else
      assert.ok(
        UNACKNOWLEDGED.includes(answer.status),
        `a write to ${mount}: ${answer.status} ${answer.text}`,
      );
    await load.rest(restMs);
  }, CLIENTS);
  await load
    .reach(2 * CLIENTS)
    .then(action)
    .finally(() => load.stop());
  return names;
}
