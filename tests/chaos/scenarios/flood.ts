/** C10, C11, C12: clients that exhaust connections, time and memory. */
import { readFileSync } from 'node:fs';
import { connect as connectTls, type TLSSocket } from 'node:tls';
import { until } from '../../../tools/cluster/node.ts';
import { settled } from '../../../tools/cluster/settled.ts';
import { needDescriptors } from '../../../tools/need.ts';
import { assertNoComplaints, Broken, checkBoth, checkEqual } from '../check.ts';
import { startLoad } from '../load.ts';
import type { Scenario } from '../scenario.ts';
import { squeezed } from '../squeeze.ts';
import { Wire } from '../wire.ts';
import type { RelayedSite, World } from '../world.ts';
import { idleConnections } from './files.ts';

type Latencies = { readonly p99: number; readonly max: number; readonly failed: number };

/**
 * Polls the health of `addSite`, to measure the latency that other clients see. The returned function stops polling, and returns
 * the 99th percentile and maximum in ms, and the number of failures.
 */
function pollHealth(world: World, place: RelayedSite): () => Promise<Latencies> {
  const wire = new Wire({ address: place.clients.address, caFile: place.site.node.tls.caFile });
  const times: number[] = [];
  let failed = 0;
  world.after(async () => wire.close());
  const stop = world.inBackground(async () => {
    const begun = performance.now();
    const answer = await wire.call('GET', 'sys/health', '').catch(() => undefined);
    if (answer?.status !== 200) failed += 1;
    times.push(performance.now() - begun);
    await new Promise((resolve) => setTimeout(resolve, 5));
  });
  return async () => {
    await stop();
    const sorted = times.sort((one, two) => one - two);
    const at = (share: number): number => Math.round(sorted[Math.floor(share * (sorted.length - 1))] ?? 0);
    return { p99: at(0.99), max: at(1), failed };
  };
}

type RawExchange = { readonly socket: TLSSocket; readonly end: Promise<string> };

/** Sends `text` as soon as the connection is open. `end` resolves to what was received until the connection closed. */
function sendRaw(world: World, place: RelayedSite, ca: Buffer, text: string): Promise<RawExchange> {
  return new Promise((resolve, reject) => {
    const socket = connectTls({ host: '127.0.0.1', port: place.site.node.apiPort, ca });
    world.after(async () => {
      socket.destroy();
    });
    const end = new Promise<string>((closed) => {
      let heard = '';
      socket.on('data', (bytes) => {
        heard += bytes.toString('latin1');
      });
      socket.once('close', () => closed(heard));
    });
    socket.once('error', reject);
    socket.once('secureConnect', () => {
      socket.on('error', () => undefined);
      socket.write(text);
      resolve({ socket, end });
    });
  });
}

const IDLE = 10_000;

export const idleConnectionsScenario: Scenario = {
  name: 'idle-connections',
  covers: 'C10 R20',
  about: `${IDLE} connections that say nothing: those who are served go on, and new ones are served again soon`,
  rounds: 1,
  async run(world) {
    needDescriptors(2 * IDLE);
    const { a, b } = await world.pair();
    const history = world.history();
    const load = startLoad(world, a, history, world.seed, { name: `idle-${world.seed}` });
    await load.reach(20);
    const beating = pollHealth(world, a);
    const begun = performance.now();
    const sockets = await idleConnections(world, a.site.node.apiPort, IDLE);
    await load.reach(50);
    const beats = await beating();
    const known = (await b.site.drStatus()).last_wal;
    await load.reach(10);
    await until('records arrive at the standby', async () => (await b.site.drStatus()).last_wal > known);
    // The clients never close them, so the server must.
    await until(
      'a new client is served',
      async () => (await a.site.put(`new-${world.seed}`, 1).catch(() => undefined))?.status === 200,
    );
    const served = Math.round(performance.now() - begun);
    for (const socket of sockets) socket.destroy();
    // Connections in the accept queue come in first, and briefly occupy slots.
    let rounds = 0;
    await until('new clients are served, many at a time', async () => {
      const answers = await Promise.all(
        Array.from({ length: 32 }, () => a.site.call('GET', 'sys/health').catch(() => undefined)),
      );
      rounds = answers.every((answer) => answer?.status === 200) ? rounds + 1 : 0;
      return rounds === 5;
    });
    await load.stop();
    if (load.failed + beats.failed > 0)
      throw new Broken(`${load.failed + beats.failed} requests of others failed`);
    world.tally.cycles += IDLE;
    await checkBoth(world, a.site, b.site, history);
    return `others: p99 ${beats.p99} ms, longest ${beats.max} ms, 0 failed; a new client was served after ${served} ms`;
  },
};

const HEAD_BEGINS = 'GET /v1/sys/health HTTP/1.1\r\nHost: x\r\n';
const BODY_BEGINS = 'POST /v1/secret/data/x HTTP/1.1\r\nHost: x\r\nContent-Length: 5000\r\n\r\n{';

export const slowClientsScenario: Scenario = {
  name: 'slow-clients',
  covers: 'C10',
  about: '200 clients send heads and bodies a byte at a time: they are cut off, others notice nothing',
  rounds: 1,
  async run(world) {
    const a = await world.addSite('a', {
      listenerConfig: '  http_read_header_timeout = "2s"\n  http_read_timeout = "4s"',
    });
    await a.site.mountSecrets();
    const beating = pollHealth(world, a);
    const ca = readFileSync(a.site.node.tls.caFile);
    // Each client sends immediately: its header timeout starts with its own connection, while the others are still connecting.
    const slow = await Promise.all(
      Array.from({ length: 200 }, async (_, i) => {
        const begin = i % 2 === 0 ? HEAD_BEGINS : BODY_BEGINS;
        const { socket, end } = await sendRaw(world, a, ca, begin);
        const drip = setInterval(() => {
          if (socket.writable) socket.write(i % 2 === 0 ? 'X' : ' ');
        }, 200);
        world.after(async () => clearInterval(drip));
        return end.finally(() => clearInterval(drip));
      }),
    );
    const beats = await beating();
    if (beats.failed > 0) throw new Broken(`${beats.failed} requests of others failed`);
    world.tally.cycles += slow.length;
    return `200 slow clients cut off; others: p99 ${beats.p99} ms, longest ${beats.max} ms, 0 failed`;
  },
};

/** The statuses for an oversized request; 0 if the connection closes while the client is still sending. */
const TOO_LARGE = [0, 400, 413, 414, 431];

/** Requests whose bodies or headers cost more to process than their size suggests. */
function hostileRequests(): readonly {
  readonly what: string;
  readonly head: string;
  readonly body: string;
  readonly statuses: readonly number[];
}[] {
  const post = (body: string, more = ''): string =>
    `POST /v1/secret/data/x HTTP/1.1\r\nHost: x\r\nContent-Type: application/json\r\n${more}Content-Length: ${Buffer.byteLength(body)}\r\nConnection: close\r\n\r\n`;
  const deep = `${'{"a":'.repeat(100_000)}1${'}'.repeat(100_000)}`;
  const many = `{"data":{${Array.from({ length: 400_000 }, (_, i) => `"k${i}":1`).join(',')}}}`;
  const large = `{"data":{"a":"${'x'.repeat(40 * 1024 * 1024)}"}}`;
  const arrays = '['.repeat(1_000_000);
  const headers = Array.from({ length: 100_000 }, (_, i) => `X-${i}: 1\r\n`).join('');
  return [
    { what: '100,000 levels', head: post(deep), body: deep, statuses: TOO_LARGE },
    { what: '400,000 keys', head: post(many), body: many, statuses: TOO_LARGE },
    { what: '40 MiB', head: post(large), body: large, statuses: TOO_LARGE },
    { what: '1,000,000 open brackets', head: post(arrays), body: arrays, statuses: TOO_LARGE },
    {
      what: '100,000 headers',
      head: `GET /v1/sys/health HTTP/1.1\r\nHost: x\r\n${headers}\r\n`,
      body: '',
      statuses: TOO_LARGE,
    },
    {
      what: 'a path of 1 MiB',
      head: `GET /v1/${'a'.repeat(1024 * 1024)} HTTP/1.1\r\nHost: x\r\n\r\n`,
      body: '',
      statuses: TOO_LARGE,
    },
    {
      what: 'compressed',
      head: post('\u001f\u008b garbage', 'Content-Encoding: gzip\r\n'),
      body: '\u001f\u008b garbage',
      statuses: [400, 415],
    },
  ];
}

export const hostileBodiesScenario: Scenario = {
  name: 'hostile-bodies',
  covers: 'C11',
  about: 'deep, wide, huge and compressed bodies, many headers: refused, while others are served',
  rounds: 1,
  async run(world) {
    const { a, b } = await world.pair();
    const requests = hostileRequests();
    const ca = readFileSync(a.site.node.tls.caFile);
    const beating = pollHealth(world, a);
    const complaints: string[] = [];
    for (const { what, head, body, statuses } of requests) {
      const withToken = head.replace('Host: x', `Host: x\r\nX-Vault-Token: ${a.site.rootToken}`);
      const { end } = await sendRaw(world, a, ca, withToken + body);
      const status = Number(/^HTTP\/1\.1 (\d+)/.exec(await end)?.[1] ?? 0);
      if (!statuses.includes(status)) complaints.push(`${what}: ${status}`);
    }
    const beats = await beating();
    if (beats.failed > 0) complaints.push(`${beats.failed} requests of others failed`);
    assertNoComplaints(complaints);
    await checkEqual(world, a.site, b.site);
    world.tally.cycles += requests.length;
    return `${requests.length} kinds refused; others: p99 ${beats.p99} ms, longest ${beats.max} ms, 0 failed`;
  },
};

export const memoryScenario: Scenario = {
  name: 'memory-squeeze',
  withoutWorkers: 'a server starts none with so little memory',
  covers: 'C12 R20',
  about: 'a primary with 256 MiB of memory, large bodies from many clients: it lives (root)',
  rounds: 1,
  async run(world) {
    const { a, b } = await world.pair();
    a.site.node.launch = squeezed(world, { memoryBytes: 256 * 1024 * 1024, processorShare: 1 });
    await a.site.restart();
    await settled(a.site, b.site);
    const history = world.history();
    const load = startLoad(world, a, history, world.seed, {
      name: `tight-${world.seed}`,
      clients: 4,
    });
    await load.reach(20);
    const blob = 'z'.repeat(900_000);
    const answers = await Promise.all(
      Array.from({ length: 60 }, (_, i) =>
        a.site.put(`blob-${world.seed}/${i}`, blob).then(
          (answer) => answer.status,
          () => 0,
        ),
      ),
    );
    for (const [i, status] of answers.entries()) {
      const subject = `blob-${world.seed}/${i}`;
      const outcome = status === 200 ? 'acknowledged' : status === 503 ? 'refused' : 'unknown';
      history.add({ kind: 'put', subject, value: blob, place: a.name, outcome });
    }
    await load.reach(20);
    await load.stop();
    const odd = answers.filter((status) => status !== 200 && status !== 503);
    if (odd.length > 0) throw new Broken(`${odd.length} of 60 large writes were answered with ${odd[0]}`);
    world.tally.cycles += answers.length;
    await checkBoth(world, a.site, b.site, history);
    return `60 writes of 900 kB, ${answers.filter((status) => status === 200).length} taken`;
  },
};

export const processorScenario: Scenario = {
  name: 'processor-squeeze',
  covers: 'C12 R16 R20',
  about:
    'a secondary with a tenth of a processor: the primary is not held up, the secondary catches up (root)',
  rounds: 1,
  async run(world) {
    const { a, b } = await world.pair();
    b.site.node.launch = squeezed(world, { memoryBytes: 512 * 1024 * 1024, processorShare: 0.1 });
    await b.site.restart();
    const history = world.history();
    const load = startLoad(world, a, history, world.seed, { name: `weak-${world.seed}`, clients: 4 });
    await load.reach(300);
    await load.stop();
    if (load.failed > 0) throw new Broken(`${load.failed} requests failed because the secondary is slow`);
    world.tally.cycles += 1;
    await checkBoth(world, a.site, b.site, history);
    return 'it caught up and was promoted';
  },
};
