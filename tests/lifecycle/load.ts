/** A light load on the nodes of the primary while a step runs. A node may be unavailable, but never wrong. */
import assert from 'node:assert/strict';
import { setTimeout as pause } from 'node:timers/promises';
import { settled } from '../../tools/cluster/settled.ts';
import { Random } from '../chaos/random.ts';
import type { Deployment } from './deployment.ts';
import type { Holding } from './model.ts';
import type { Move } from './step.ts';

const PAUSE_MS = 300;
const UNAVAILABLE = [307, 502, 503];

export async function runUnderLoad(deployment: Deployment, { step, seed }: Move): Promise<void> {
  const { clients, world } = deployment;
  const random = new Random(seed);
  const writes = new Map<Holding, 'acknowledged' | 'unknown'>();
  const send = async (method: string, name: string, body?: object) => {
    const server = random.pick(deployment.primary.servers);
    const answer = await server.call(method, `secret/data/${name}`, body).catch(() => undefined);
    // A 500 is checked together with the log lines of the step.
    if (answer === undefined || answer.status === 500 || UNAVAILABLE.includes(answer.status))
      return undefined;
    assert.ok(
      answer.status === 200,
      `${server.node.name}: ${method} of ${name} under load: ${answer.status} ${answer.text}`,
    );
    return answer.json.data;
  };
  const stop = world.inBackground(async () => {
    const name = clients.newName('load');
    const written = await send('POST', name, { data: { value: name } });
    writes.set({ kind: 'secret', mount: 'secret', name }, written === undefined ? 'unknown' : 'acknowledged');
    const constant = clients.constantSecret(random);
    const found = await send('GET', constant);
    if (found !== undefined) assert.equal(found.data.value, constant);
    await pause(PAUSE_MS);
  });
  await step.run(deployment, new Random(seed));
  await Promise.all(deployment.running().map((cluster) => settled(cluster)));
  await stop();
  clients.model.wroteMeanwhile(writes, step.strands === true);
}
