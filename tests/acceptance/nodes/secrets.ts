/** Many secrets below `secret/`, and what each must be. */
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { type AnyJson, keptAlive } from '../../../tools/cluster/api.ts';
import type { Site } from '../../../tools/cluster/builder.ts';
import { inParallel } from '../../../tools/cluster/load.ts';
import { until } from '../../../tools/cluster/node.ts';

const CLIENTS = 16;

/** Values by path. */
export type Secrets = ReadonlyMap<string, string>;

/** Returns `before` with `count` new values below `folder`. */
export async function writeSecrets(
  site: Site,
  folder: string,
  count: number,
  before: Secrets = new Map(),
  token = site.rootToken,
): Promise<Secrets> {
  const written = new Map(
    Array.from({ length: count }, (_, n) => [`secret/data/${folder}/${n}`, randomUUID()]),
  );
  await forEach(site, written, token, (send, value) => send('POST', { data: { value } }));
  return new Map([...before, ...written]);
}

export function readSecrets(site: Site, secrets: Secrets, token = site.rootToken): Promise<void> {
  return forEach(site, secrets, token, async (send, value) =>
    assert.equal((await send('GET')).data.data.value, value),
  );
}

/** A request is repeated after a 502 or 503, because the active node may change on a busy machine. */
async function forEach(
  site: Site,
  secrets: Secrets,
  token: string,
  work: (send: (method: string, body?: unknown) => Promise<AnyJson>, value: string) => Promise<void>,
): Promise<void> {
  const agent = keptAlive(site.node.tls.caFile);
  const send = async (path: string, method: string, body?: unknown) => {
    const { status, text, json } = await until(`${site.node.name} serves ${path}`, async () => {
      const answer = await site.call(method, path, body, { agent, token });
      return ![502, 503].includes(answer.status) && answer;
    });
    assert.equal(status, 200, `${method} ${path}: ${text}`);
    return json;
  };
  await inParallel([...secrets], CLIENTS, ([path, value]) =>
    work((method, body) => send(path, method, body), value),
  ).finally(() => agent.destroy());
}
