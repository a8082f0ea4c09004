/** More requests through HAProxy than the primary can serve. They may fail, but must lose no write, and cause no failover and no hand-over to a fitter node. */
import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { messageOf } from '@holdfast/api/values';
import type { Cluster } from '../../../tools/cluster/cluster.ts';
import { assertNoComplaints, Broken } from '../check.ts';
import { READ_PATH } from '../witness/traffic.ts';
import { Clients, type Stage } from './clients.ts';
import { APP } from './production-pair.ts';

/** Each sends its next request as soon as it has a response. */
const CONNECTIONS = 512;
const CONNECTIONS_PER_LOGIN = 16;
const VALUE = 'x'.repeat(4096);
const MINUTE_MS = 60_000;
const RECONNECT_MS = 100;
const TOOK_OVER = 'acquired the leader lease';
const STEPPED_DOWN = 'this node is no longer active';
const FOR_FITNESS = 'another node is fitter';

export async function runOverload(stage: Stage, minutes: number): Promise<string> {
  const { world, pair } = stage;
  const clients = new Clients(stage, true);
  await clients.balanced.servedBy(clients.a);
  const logs = [pair.primary, pair.secondary].map(followLogs);
  const wire = pair.connect();
  const send = (at: number) => {
    if (at % CONNECTIONS_PER_LOGIN === 0)
      return wire.call('POST', `auth/userpass/login/${APP.user}`, '', { password: APP.password });
    if (at % 2 === 0) return wire.call('GET', READ_PATH, pair.appToken);
    return wire.call('POST', `secret/data/flood-${at}`, pair.appToken, { data: { value: VALUE } });
  };
  let [sent, served, totalMs] = [0, 0, 0];
  const stops = Array.from({ length: CONNECTIONS }, (_, at) =>
    world.inBackground(async () => {
      const startMs = performance.now();
      const answer = await send(at).catch(() => sleep(RECONNECT_MS, undefined));
      sent += 1;
      served += Number(answer?.status === 200);
      totalMs += performance.now() - startMs;
    }),
  );
  const summary = () => {
    const [atA, atB] = logs.map((linesWith) => linesWith(TOOK_OVER).length);
    const load = `${served} of ${sent} requests served, mean latency ${Math.round(totalMs / sent)} ms`;
    return `${load}; changes of the active node: ${atA} on the primary, ${atB} on the DR secondary`;
  };
  for (let minute = 1; minute <= minutes; minute++) {
    await sleep(MINUTE_MS);
    pair.rotateAuditLogs();
    world.say(`minute ${minute}: ${summary()}`);
  }
  await Promise.all(stops.map((stop) => stop()));
  wire.close();
  try {
    await pair.arm();
    const stepDowns = logs.flatMap((linesWith) => linesWith(STEPPED_DOWN));
    for (const line of stepDowns) world.say(line);
    await clients.finish('no failover');
    assertNoComplaints(stepDowns.filter((line) => line.includes(FOR_FITNESS)));
  } catch (error) {
    throw new Broken(`${messageOf(error)}; see ${pair.keepEvidence({ requests: clients.requests })}`);
  }
  return `no failover in ${minutes} min: ${summary()}`;
}

/** Returns a function that searches what the site's nodes log from now on. Polling overloaded nodes would miss short terms. */
function followLogs({ servers }: Cluster): (text: string) => readonly string[] {
  const logs = servers.map(({ node }) => ({ node, start: readFileSync(node.logFile, 'utf8').length }));
  if (!logs.some(({ node }) => readFileSync(node.logFile).includes(TOOK_OVER)))
    throw new Broken(`no node has logged "${TOOK_OVER}", so changes of the active node cannot be counted`);
  return (text) =>
    logs.flatMap(({ node, start }) =>
      readFileSync(node.logFile, 'utf8')
        .slice(start)
        .split('\n')
        .filter((line) => line.includes(text))
        .map((line) => `${node.name}: ${line}`),
    );
}
