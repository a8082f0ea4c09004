/** More requests through HAProxy than the primary can serve. They may fail, but must cause no failover and lose no write. */
import { setTimeout as sleep } from 'node:timers/promises';
import { messageOf } from '@holdfast/api/values';
import { Broken } from '../check.ts';
import { READ_PATH } from '../witness/traffic.ts';
import { Clients, type Stage } from './clients.ts';
import { APP } from './production-pair.ts';

/** Each sends its next request as soon as it has a response. */
const CONNECTIONS = 512;
const CONNECTIONS_PER_LOGIN = 16;
const VALUE = 'x'.repeat(4096);
const MINUTE_MS = 60_000;
const RECONNECT_MS = 100;

export async function runOverload(stage: Stage, minutes: number): Promise<string> {
  const { world, pair } = stage;
  const clients = new Clients(stage, true);
  await clients.balanced.servedBy(clients.a);
  const wire = pair.connect();
  const send = (at: number) => {
    if (at % CONNECTIONS_PER_LOGIN === 0)
      return wire.call('POST', `auth/userpass/login/${APP.user}`, '', { password: APP.password });
    if (at % 2 === 0) return wire.call('GET', READ_PATH, pair.appToken);
    return wire.call('POST', `secret/data/flood-${at}`, pair.appToken, { data: { value: VALUE } });
  };
  let [sent, served, totalMs] = [0, 0, 0];
  const stops = Array.from({ length: CONNECTIONS }, (_, at) =>
    world.beside(async () => {
      const startMs = performance.now();
      const answer = await send(at).catch(() => sleep(RECONNECT_MS, undefined));
      sent += 1;
      served += Number(answer?.status === 200);
      totalMs += performance.now() - startMs;
    }),
  );
  const summary = () => `${served} of ${sent} requests served, mean latency ${Math.round(totalMs / sent)} ms`;
  for (let minute = 1; minute <= minutes; minute++) {
    await sleep(MINUTE_MS);
    pair.rotateAuditLogs();
    world.say(`minute ${minute}: ${summary()}`);
  }
  await Promise.all(stops.map((stop) => stop()));
  wire.close();
  try {
    await pair.arm();
    await clients.finish('no failover');
  } catch (error) {
    throw new Broken(`${messageOf(error)}; see ${pair.keepEvidence({ requests: clients.requests })}`);
  }
  return `no failover in ${minutes} min: ${summary()}`;
}
