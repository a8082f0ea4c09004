/**
 * One tenant's database, directory or cloud accepts connections and never answers. Another tenant reads and writes meanwhile. The
 * machine's speed drifts during such a long outage, so the server alternates with one that has no outage. Each is paused while
 * the other runs.
 */
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { Agent, request } from 'node:https';
import { createServer, type Socket } from 'node:net';
import { createSecureContext } from 'node:tls';
import { listenLocally } from '../../tools/cluster/ports.ts';
import { chosen, measurement, type Run } from '../measurement.ts';
import { atLeast, median } from '../results/figure.ts';
import { warm } from '../rig/contest.ts';
import { type Call, callsOf, load } from '../rig/load.ts';
import { SECRET_BODY } from '../rig/secrets.ts';
import { Server } from '../rig/server.ts';
import { alternate } from '../rig/turns.ts';
import { memoryOf } from '../rig/usage.ts';

type Case = {
  readonly name: string;
  /** The writes that set the tenant up, by path. */
  setUp(address: string): Readonly<Record<string, object>>;
  call(n: number): Call;
  /** What the system answers before the outage. By default it only closes the connection. */
  readonly denial?: string;
};

const CASES: readonly Case[] = [
  {
    name: 'database',
    setUp: (address) => ({
      'sys/mounts/db': { type: 'database' },
      'db/config/main': {
        plugin_name: 'postgresql-database-plugin',
        connection_url: `postgresql://u:p@${address}/d?sslmode=disable`,
        verify_connection: false,
        allowed_roles: '*',
      },
      'db/roles/app': { db_name: 'main', creation_statements: 'CREATE ROLE "{{name}}"' },
    }),
    call: () => ({ path: 'db/creds/app' }),
  },
  {
    name: 'directory',
    setUp: (address) => ({
      'sys/auth/ldap': { type: 'ldap' },
      'auth/ldap/config': { url: `ldap://${address}`, userdn: 'dc=example,dc=com' },
    }),
    call: (n) => ({ path: `auth/ldap/login/user${n}`, body: '{"password":"secret"}' }),
  },
  {
    name: 'cloud',
    setUp: (address) => ({
      'sys/mounts/aws': { type: 'aws' },
      'aws/config/root': {
        access_key: 'AKIABENCHMARK0000000',
        secret_key: 'secret',
        iam_endpoint: `http://${address}`,
        sts_endpoint: `http://${address}`,
      },
      'aws/roles/app': { credential_type: 'iam_user', policy_arns: 'arn:aws:iam::aws:policy/ReadOnlyAccess' },
    }),
    call: () => ({ path: 'aws/creds/app' }),
    denial:
      'HTTP/1.0 403 Forbidden\r\n\r\n<ErrorResponse><Error><Code>AccessDenied</Code></Error></ErrorResponse>',
  },
];

const SECRETS = 200;
const WRITES_EVERY = 10;
/** At 60 requests a second, a tenant's share would be full by then. */
const ONSET_S = 22;
const WARM_TURNS_MAX = 14;
const WARM_REQUESTS = 100_000;
const FIRST_CALLS = 20;

type Sizes = Readonly<Record<'rate' | 'connections' | 'seconds' | 'rounds', number>>;

export const bulkheads = measurement({
  about:
    "a tenant's reads and writes while another's database, directory or cloud hangs, beside the same without it",
  sizes: { rate: 60, connections: 32, seconds: 2, rounds: 8 },
  async measure(run, sizes) {
    for (const one of chosen(run, CASES)) {
      await using stack = new AsyncDisposableStack();
      const reference = await warmSide(run, stack, one, sizes);
      const { server, tenant, turn } = await warmSide(run, stack, one, sizes);
      run.say(`the ${one.name} hangs`);
      for (const [when, rounds] of [
        [`first ${ONSET_S} s`, run.tiny ? 1 : Math.ceil(ONSET_S / sizes.seconds)],
        ['afterwards', sizes.rounds],
      ] as const) {
        const inOutage = async () => {
          using _sending = tenant.hang(sizes.rate, sizes.seconds);
          return await turn();
        };
        const tell = await alternate(run, rounds, inOutage, { name: 'no outage', turn: reference.turn });
        const name = `${one.name}: other tenant, ${when}`;
        tell('perSecond', name, '/s', atLeast(0.8, 'ratio'));
        tell('cpuUs', `${name}: CPU`, 'µs');
        tell('p99Ms', `${name}: p99`, 'ms');
      }
      const { held, refusalsMs } = tenant;
      if (held.size === 0) throw new Error(`no request has reached the ${one.name}`);
      run.report({ name: `${one.name}: RSS`, unit: 'MB', samples: [memoryOf(server.pid).rssMb] });
      if (refusalsMs.length > 0)
        run.report({ name: `${one.name}: time of a refusal`, unit: 'ms', samples: [median(refusalsMs)] });
    }
  },
});

/** A server with both tenants, which runs only during its turns. */
async function warmSide(run: Run, stack: AsyncDisposableStack, one: Case, { connections, seconds }: Sizes) {
  const server = stack.use(await Server.withSecrets(run, 1));
  const { client, node } = server;
  stack.defer(() => void node.signal('SIGCONT'));
  for (const name of ['hung', 'well']) await client.call('POST', `sys/namespaces/${name}`, {});
  await client.call('POST', 'well/sys/mounts/kv', { type: 'kv-v2' });
  await client.many(SECRETS, (n) => client.call('POST', `well/kv/data/k${n}`, SECRET_BODY));
  const tenant = await callingTenant(stack, server, one);
  const calls = callsOf(SECRETS, (n) => ({
    path: `well/kv/data/k${n}`,
    ...(n % WRITES_EVERY === 0 && { body: SECRET_BODY }),
  }));
  const turn = async () => {
    node.signal('SIGCONT');
    const [served] = await Promise.all([
      load(run, server, { calls, connections, seconds }),
      client.call('GET', 'sys/health'),
    ]);
    node.signal('SIGSTOP');
    return served;
  };
  await warm(turn, run.tiny ? 1 : WARM_TURNS_MAX, WARM_REQUESTS);
  return { server, tenant, turn };
}

/** The tenant has called its system before the outage. The first call of a process loads a driver, whether it hangs or not. */
async function callingTenant(stack: AsyncDisposableStack, { client, node, keys }: Server, one: Case) {
  const held = new Set<Socket>();
  let hangs = false;
  const system = createServer((socket) => {
    socket.resume().on('error', () => undefined);
    if (hangs) held.add(socket);
    else socket.once('data', () => socket.end(one.denial ?? ''));
  });
  const port = await listenLocally(system);
  const agent = new Agent({
    secureContext: createSecureContext({ ca: readFileSync(node.tls.caFile) }),
    keepAlive: true,
  });
  stack.defer(() => {
    agent.destroy();
    system.close();
    for (const socket of held) socket.destroy();
  });
  for (const [path, body] of Object.entries(one.setUp(`127.0.0.1:${port}`)))
    await client.call('POST', `hung/${path}`, body);
  const refusalsMs: number[] = [];
  let sent = 0;
  const send = () => {
    const { path, body } = one.call(sent++);
    const begun = performance.now();
    const options = { agent, method: body ? 'POST' : 'GET', headers: { 'x-vault-token': keys.token } };
    return request(`${node.address}/v1/hung/${path}`, options, (answer) => {
      if (answer.resume().statusCode === 429) refusalsMs.push(performance.now() - begun);
    })
      .on('error', () => undefined)
      .end(body);
  };
  await Promise.all(Array.from({ length: FIRST_CALLS }, () => once(send(), 'close')));
  // Open connections would spare the outage some of its handshakes.
  agent.destroy();
  /** Sends `rate` requests a second, and waits for no answer. */
  const hang = (rate: number, seconds: number): Disposable => {
    hangs = true;
    const [since, before] = [performance.now(), sent];
    return setInterval(() => {
      while (sent - before < rate * Math.min(seconds, (performance.now() - since) / 1000)) send();
    }, 1000 / rate);
  };
  return { refusalsMs, held, hang };
}
