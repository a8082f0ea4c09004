/** C4 with automatic failover, between distant sites. It asserts no duration: `npm run bench` compares its samples with the targets. */
import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { Daemon } from '../../../tools/cluster/daemon.ts';
import { until } from '../../../tools/cluster/node.ts';
import { insist } from '../../../tools/cluster/site.ts';
import { needPrograms } from '../../../tools/need.ts';
import { Broken } from '../check.ts';
import { runInside } from '../inside.ts';
import type { Lan } from '../namespaces.ts';
import type { Scenario } from '../scenario.ts';
import { Wan } from '../wan.ts';
import { wireTo } from '../wire.ts';
import { Pair, preparePair, type Settings } from '../witness/pair.ts';
import type { World } from '../world.ts';

const NODES = 3;
const DEFAULTS: Settings = { ttl: 10, delay: 30, max_loss: 10 };
const SECRETS = 1000;
const SECRET_BYTES = 10_000;
const COPY_PORT = 9000;
const TOKENS = 20;
/** Each turn has one renewal and two writes. */
const TURN_MS = 100;
const CALM_MS = 8000;

export const wanScenario: Scenario = {
  name: 'wan',
  covers: 'C4 C19',
  about:
    'network namespaces: an initial sync, then renewals and elections, over a slow and lossy link (root)',
  rounds: 2,
  onRequest: 'it is a measurement, and needs a quiet machine',
  run(world, rounds) {
    needPrograms('socat');
    return runInside(world, 'wan', preparePair(NODES), [String(rounds)]);
  },
  async inside(world, lan, [rounds]) {
    const pair = await Pair.startApart(world, lan, NODES);
    const wan = await Wan.open(world, lan, pair.primary.hosts, pair.secondary.hosts);
    await measureSync(world, lan, pair, wan);
    await pair.arm(DEFAULTS);
    await measureClients(world, pair, Number(rounds));
    return `${world.tally.cycles} elections`;
  },
};

async function measureSync(world: World, lan: Lan, pair: Pair, wan: Wan): Promise<void> {
  const active = await pair.primary.active();
  for (let n = 0; n < SECRETS; n++)
    await insist(active, `secret/data/bulk/${n}`, {
      data: { value: randomBytes(SECRET_BYTES / 2).toString('hex') },
    });
  const dataBytes = SECRETS * SECRET_BYTES;
  const syncS = await secondsOf(() => pair.replicate());
  const wireBytes = wan.bytes;
  world.say(`initial sync: ${syncS.toFixed(1)} s, ${wireBytes} bytes`);

  const [from = '', to = ''] = [pair.primary.hosts[0], pair.secondary.hosts[0]];
  const copy = (host: string, ...ends: readonly string[]) =>
    new Daemon(world, [...lan.enter(host), 'socat', '-d', '-d', '-u', ...ends]);
  const sink = copy(to, `TCP-LISTEN:${COPY_PORT}`, 'OPEN:/dev/null');
  await sink.start(async () => sink.output.includes('listening on'));
  const source = copy(from, `OPEN:/dev/zero,readbytes=${dataBytes}`, `TCP:${lan.address(to)}:${COPY_PORT}`);
  const copyS = await secondsOf(async () => {
    await source.start(async () => true);
    while (sink.exitCode === null && !source.exitCode) await sleep(TURN_MS);
  });
  if (sink.exitCode !== 0) throw new Broken(`the plain copy failed: ${source.output}${sink.output}`);
  world.say(`plain copy: ${copyS.toFixed(1)} s`);
  world.tally.samples.push({ dataBytes, wireBytes, syncS, copyS });
}

/** Each round kills the active node of each site once. Latencies count only before that. */
async function measureClients(world: World, pair: Pair, rounds: number): Promise<void> {
  const tokens: string[] = [];
  while (tokens.length < TOKENS)
    tokens.push(
      (await pair.ask('POST', 'auth/token/create', { policies: ['default'], ttl: '1h' })).auth.client_token,
    );
  await pair.armed();
  let wire = wireTo((await pair.primary.active()).node);
  const { rootToken } = await pair.primary.active();
  let [turn, isCalm] = [0, true];
  const time = async (quantity: string, path: string, token: string, body: object) => {
    const [sentMs, counts] = [performance.now(), isCalm];
    const answer = await wire.call('POST', path, token, body).catch(() => undefined);
    if (counts && answer?.status === 200)
      world.tally.samples.push({ [quantity]: performance.now() - sentMs });
  };
  const write = (name: string) =>
    time('writeMs', `secret/data/${name}`, rootToken, { data: { value: name } });
  const stopClients = world.inBackground(async () => {
    turn += 1;
    const requests = [
      () => time('renewalMs', 'auth/token/renew-self', tokens[turn % TOKENS] ?? '', {}),
      () => write(`a${turn}`),
      () => write(`b${turn}`),
    ];
    for (const send of requests) {
      void send();
      await sleep(TURN_MS / requests.length);
    }
  });
  const stopWatching = world.inBackground(async () => {
    world.tally.samples.push({ isArmed: Number((await pair.witness.tenure()).required !== 'open') });
    await sleep(TURN_MS);
  });
  await sleep(2 * CALM_MS);
  isCalm = false;
  for (let round = 0; round < rounds; round++)
    for (const site of [pair.secondary, pair.primary]) {
      const active = await site.active();
      const others = pair.primary.nodes.filter((node) => node !== active);
      if (site === pair.primary) wire = wireTo((others[0] ?? active).node);
      await site.kill([active]);
      await until(`${site.name} has elected another node`, async () => {
        const leaders = site.nodes
          .filter((node) => node !== active)
          .map((node) => node.call('GET', 'sys/leader'));
        return (await Promise.all(leaders)).some(({ json }) => json.is_self);
      });
      await site.start();
      await sleep(CALM_MS);
      world.say(`election ${++world.tally.cycles}, at ${site.name}`);
    }
  await Promise.all([stopClients(), stopWatching()]);
  const { primary } = pair;
  await pair.armed();
  if (pair.primary !== primary) throw new Broken('an election has caused a failover');
}

async function secondsOf(work: () => Promise<void>): Promise<number> {
  const begunMs = performance.now();
  await work();
  return (performance.now() - begunMs) / 1000;
}
