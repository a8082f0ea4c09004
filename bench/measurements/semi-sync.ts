/** What semi-synchronous replication, the default, protects and costs: lost writes, latency, throughput, and a failing secondary. */
import { setTimeout as sleep } from 'node:timers/promises';
import { Random } from '../../tests/chaos/random.ts';
import { Relay } from '../../tests/chaos/relay.ts';
import { LAST_RELEASE } from '../../tests/release/corrections.ts';
import { chosen, measurement, type Run } from '../measurement.ts';
import { atLeast, atMost, median } from '../results/figure.ts';
import { clientOf } from '../rig/client.ts';
import { contest } from '../rig/contest.ts';
import { load, writes } from '../rig/load.ts';
import { builtRelease } from '../rig/released.ts';
import { expectEqual, failoverToken, invite, promote, untilStatus } from '../rig/replication.ts';
import { SECRET_BODY, secretPath } from '../rig/secrets.ts';
import { Server, type ServerOptions } from '../rig/server.ts';
import { alternate, secondsOf } from '../rig/turns.ts';

const ROUND_TRIP_MS = 100;
const ASYNCHRONOUS: ServerOptions = { extraConfig: 'replication {\n  durability = "local"\n}' };
const SECRETS = 2000;
const WRITERS = 8;
const TIMED_WRITES = 20;
const TIMED_LOGINS = 300;
/** A site that loses power falls silent a moment before its last process ends. */
const LAST_BREATH_MS = 150;
/** Long enough for the timeout, and for many writes after it. */
const OUTAGE_MS = 3000;

type Sizes = Readonly<Record<'losses' | 'rounds' | 'seconds' | 'connections', number>>;
type Pair = AsyncDisposable & Readonly<{ primary: Server; secondary: Server; link: Relay }>;

const CASES = [
  { name: 'site losses', measure: siteLosses },
  { name: 'write latency', measure: writeLatency },
  { name: 'logins', measure: logins },
  { name: 'throughput', measure: throughput },
  { name: 'outages', measure: outages },
];

export const semiSync = measurement({
  about:
    'semi-synchronous replication: site losses, write latency, logins, throughput, outages of the secondary',
  sizes: { losses: 50, rounds: 5, seconds: 3, connections: 32 },
  prepare: (run) => run.alone || builtRelease(run, LAST_RELEASE),
  async measure(run, sizes) {
    for (const { name, measure } of chosen(run, CASES)) {
      run.say(name);
      await measure(run, sizes);
    }
  },
});

async function siteLosses(run: Run, { losses }: Sizes): Promise<void> {
  const random = new Random(1);
  let [acknowledged, lost] = [0, 0];
  for (let loss = 1; loss <= losses; loss++) {
    run.say(`site loss ${loss} of ${losses}`);
    await using pair = await pairOf(run, ROUND_TRIP_MS);
    const { primary, secondary, link } = pair;
    const token = await failoverToken(primary);
    const stop = keepWriting(primary);
    await sleep(random.between(500, 1500));
    // The relay never delivers what it holds now.
    link.partition();
    await sleep(LAST_BREATH_MS);
    const ended = stop();
    await primary.node.stop('SIGKILL');
    const { paths } = await ended;
    if (paths.length === 0) throw new Error('no write was acknowledged');
    await link.close();
    await promote(secondary, token);
    await untilStatus(secondary, ({ mode }) => mode === 'primary');
    acknowledged += paths.length;
    for (const path of paths) {
      const { status } = await secondary.node.call('GET', path, undefined, secondary.keys);
      if (status === 404) lost += 1;
      else if (status !== 200) throw new Error(`GET ${path}: ${status}`);
    }
  }
  const name = `lost in ${losses} site losses, of ${acknowledged} acknowledged`;
  run.report({ name, unit: 'writes', samples: [lost], target: atMost(0) });
}

async function writeLatency(run: Run, { rounds }: Sizes): Promise<void> {
  await using ours = await pairOf(run, ROUND_TRIP_MS);
  await using other = await pairOf(run, ROUND_TRIP_MS, ASYNCHRONOUS);
  const writeMs = ({ primary }: Pair) =>
    medianMs(TIMED_WRITES, () => primary.client.call('POST', secretPath(0), SECRET_BODY));
  const tell = await alternate(run, rounds, async () => ({ ms: await writeMs(ours) }), {
    name: 'a local write plus a round trip',
    turn: async () => ({ ms: (await writeMs(other)) + ROUND_TRIP_MS }),
  });
  tell('ms', 'KV write, p50', 'ms', atMost(1.2, 'ratio'));
}

async function logins(run: Run, { rounds }: Sizes): Promise<void> {
  await using ours = await pairOf(run, ROUND_TRIP_MS);
  await using released = run.alone
    ? undefined
    : await pairOf(run, ROUND_TRIP_MS, { root: builtRelease(run, LAST_RELEASE) });
  const other = released && { name: 'the last release', turn: await loginTurn(released) };
  const tell = await alternate(run, rounds, await loginTurn(ours), other);
  tell('loginMs', 'AppRole login, p50', 'ms', atMost(1.1, 'ratio'));
  tell('renewalMs', 'token renewal, p50', 'ms', atMost(1.1, 'ratio'));
}

/** Sets up AppRole, warms the server up, and returns a turn that times logins and renewals. */
async function loginTurn({ primary: { client, node } }: Pair) {
  await client.call('POST', 'sys/auth/approle', { type: 'approle' });
  await client.call('POST', 'auth/approle/role/app', { role_id: 'app', token_ttl: '1h' });
  const { secret_id } = (await client.json('POST', 'auth/approle/role/app/secret-id', {})).data;
  const logIn = () => client.json('POST', 'auth/approle/login', { role_id: 'app', secret_id });
  const app = clientOf(node.address, node.tls.caFile, (await logIn()).auth.client_token);
  const turn = async () => ({
    loginMs: await medianMs(TIMED_LOGINS, logIn),
    renewalMs: await medianMs(TIMED_LOGINS, () => app.call('POST', 'auth/token/renew-self', {})),
  });
  await turn();
  return turn;
}

async function throughput(run: Run, { rounds, seconds, connections }: Sizes): Promise<void> {
  await using ours = await pairOf(run, 0);
  await using other = await pairOf(run, 0, ASYNCHRONOUS);
  const on =
    ({ primary, secondary }: Pair) =>
    async () => {
      const served = await load(run, primary, { calls: writes(SECRETS), connections, seconds });
      await expectEqual(primary, secondary);
      return served;
    };
  await contest(run, {
    name: `KV write, ${connections} connections`,
    rounds,
    ours: on(ours),
    other: { name: 'asynchronous', turn: on(other) },
    target: atLeast(0.85, 'ratio'),
  });
  if ((await ours.primary.metric('vault_replication_dr_semi_sync_timeouts')) > 0)
    throw new Error('some writes were asynchronous');
}

async function outages(run: Run, { rounds }: Sizes): Promise<void> {
  await using pair = await pairOf(run, ROUND_TRIP_MS);
  const { primary, secondary } = pair;
  const { node } = secondary;
  for (const { name, begin, end } of [
    { name: 'hangs', begin: () => node.signal('SIGSTOP'), end: () => node.signal('SIGCONT') },
    { name: 'dies', begin: () => node.stop('SIGKILL'), end: () => secondary.open() },
  ]) {
    let [failed, slowestMs] = [0, 0];
    for (let round = 0; round < rounds; round++) {
      const stop = keepWriting(primary);
      await sleep(3 * ROUND_TRIP_MS);
      await begin();
      await sleep(OUTAGE_MS);
      await end();
      await untilSemiSynchronous(primary);
      const result = await stop();
      failed += result.failed;
      slowestMs = Math.max(slowestMs, result.slowestMs);
    }
    run.report({
      name: `the secondary ${name}: failed`,
      unit: 'requests',
      samples: [failed],
      target: atMost(0),
    });
    run.report({
      name: `the secondary ${name}: longest wait`,
      unit: 'ms',
      samples: [slowestMs],
      target: atMost(1500),
    });
  }
}

/** Starts a primary and its DR secondary. They are connected directly if `roundTripMs` is 0, and otherwise through `link`. */
async function pairOf(run: Run, roundTripMs: number, options: ServerOptions = {}): Promise<Pair> {
  const [primary, secondary, link] = await Promise.all([
    Server.fresh(run, 'primary', options),
    Server.fresh(run, 'secondary', { ...options, cores: run.cores.load }),
    Relay.open(new Random(1)),
  ]);
  run.cleanup.defer(() => link.close());
  link.forwardTo(primary.node.clusterPort);
  await primary.audit();
  const address = roundTripMs > 0 ? { primary_cluster_addr: link.address } : {};
  await primary.client.call('POST', 'sys/replication/dr/primary/enable', address);
  await (await invite(primary, secondary))();
  await expectEqual(primary, secondary);
  if (roundTripMs > 0 && link.open === 0) throw new Error('the secondary bypasses the link');
  link.both({ delayMs: roundTripMs / 2 });
  return {
    primary,
    secondary,
    link,
    async [Symbol.asyncDispose]() {
      await Promise.all([primary, secondary].map((server) => server[Symbol.asyncDispose]()));
    },
  };
}

function untilSemiSynchronous(primary: Server): Promise<unknown> {
  return untilStatus(primary, (status) => status.durability_mode.mode === 'semi-sync');
}

/** Writes new secrets, at most 50 a second on each connection, until the returned function is called. */
function keepWriting({ client }: Server) {
  const result = { paths: [] as string[], failed: 0, slowestMs: 0 };
  let [next, isStopped] = [0, false];
  const writers = Array.from({ length: WRITERS }, async () => {
    while (!isStopped) {
      const path = secretPath(next++);
      const seconds = await secondsOf(() =>
        client.call('POST', path, SECRET_BODY).then(
          () => result.paths.push(path),
          () => result.failed++,
        ),
      );
      result.slowestMs = Math.max(result.slowestMs, 1000 * seconds);
      await sleep(20);
    }
  });
  return async () => {
    isStopped = true;
    await Promise.all(writers);
    return result;
  };
}

async function medianMs(count: number, request: () => Promise<unknown>): Promise<number> {
  const samples: number[] = [];
  while (samples.length < count) samples.push(1000 * (await secondsOf(request)));
  return median(samples);
}
