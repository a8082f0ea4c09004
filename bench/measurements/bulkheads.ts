/** One tenant's database, directory or cloud accepts connections and never answers. Another tenant reads and writes meanwhile. */
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { Agent, request } from 'node:https';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { createSecureContext } from 'node:tls';
import { chosen, measurement } from '../measurement.ts';
import { atLeast, median } from '../results/figure.ts';
import { warm } from '../rig/contest.ts';
import { type Call, callsOf, load, type Served } from '../rig/load.ts';
import { SECRET_BODY } from '../rig/secrets.ts';
import { Server } from '../rig/server.ts';
import { memoryOf } from '../rig/usage.ts';

type Case = {
  readonly name: string;
  /** The writes that set the tenant up, by path. */
  setUp(address: string): Readonly<Record<string, object>>;
  call(n: number): Call;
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
  },
];

const SECRETS = 200;
const WRITES_EVERY = 10;
/** At 60 requests a second, a tenant's share would be full by then. */
const ONSET_S = 22;
const WARM_TURNS_MAX = 14;
const WARM_REQUESTS = 100_000;

export const bulkheads = measurement({
  about:
    "a tenant's reads and writes while another's database, directory or cloud hangs, beside the same without it",
  sizes: { rate: 60, connections: 32, seconds: 2, rounds: 8 },
  async measure(run, { rate, connections, seconds, rounds }) {
    for (const one of chosen(run, CASES)) {
      await using server = await Server.withSecrets(run, 1);
      const { client } = server;
      for (const name of ['hung', 'well']) await client.call('POST', `sys/namespaces/${name}`, {});
      await client.call('POST', 'well/sys/mounts/kv', { type: 'kv-v2' });
      await client.many(SECRETS, (n) => client.call('POST', `well/kv/data/k${n}`, SECRET_BODY));
      const calls = callsOf(SECRETS, (n) => ({
        path: `well/kv/data/k${n}`,
        ...(n % WRITES_EVERY === 0 && { body: SECRET_BODY }),
      }));
      const turn = () => load(run, server, { calls, connections, seconds });
      await warm(turn, run.tiny ? 1 : WARM_TURNS_MAX, WARM_REQUESTS);
      const [quiet, onset, lasting]: [Served[], Served[], Served[]] = [[], [], []];
      // All of them come first: retries and revocations outlast an outage.
      while (quiet.length < rounds) quiet.push(await turn());
      run.say(`the ${one.name} hangs`);
      {
        using outage = new DisposableStack();
        const { refusalsMs, held } = await hang(outage, server, one, rate);
        const probed = async () => (await Promise.all([turn(), client.call('GET', 'sys/health')]))[0];
        const onsetEnd = performance.now() + (run.tiny ? 0 : ONSET_S * 1000);
        do onset.push(await probed());
        while (performance.now() < onsetEnd);
        while (lasting.length < rounds) lasting.push(await probed());
        if (held.size === 0) throw new Error(`no request has reached the ${one.name}`);
        run.report({ name: `${one.name}: RSS`, unit: 'MB', samples: [memoryOf(server.pid).rssMb] });
        if (refusalsMs.length > 0)
          run.report({ name: `${one.name}: time of a refusal`, unit: 'ms', samples: [median(refusalsMs)] });
      }
      for (const [when, turns] of [
        [`first ${ONSET_S} s`, onset],
        ['afterwards', lasting],
      ] as const) {
        const name = `${one.name}: other tenant, ${when}`;
        const both = (quantity: keyof Served) => ({
          samples: turns.map((served) => served[quantity]),
          beside: {
            name: 'no outage',
            samples: turns.map(() => median(quiet.map((served) => served[quantity]))),
          },
        });
        run.report({ name, unit: '/s', ...both('perSecond'), target: atLeast(0.8, 'ratio') });
        run.report({ name: `${name}: p99`, unit: 'ms', ...both('p99Ms') });
      }
    }
  },
});

/** Sends `rate` requests a second until `outage` ends, and waits for no answer. */
async function hang(outage: DisposableStack, { client, node, keys }: Server, one: Case, rate: number) {
  const held = new Set<Socket>();
  const silent = createServer((socket) => held.add(socket.resume().on('error', () => undefined)));
  await once(silent.listen(0, '127.0.0.1'), 'listening');
  const agent = new Agent({
    secureContext: createSecureContext({ ca: readFileSync(node.tls.caFile) }),
    keepAlive: true,
  });
  outage.defer(() => {
    agent.destroy();
    silent.close();
    for (const socket of held) socket.destroy();
  });
  const { port } = silent.address() as AddressInfo;
  for (const [path, body] of Object.entries(one.setUp(`127.0.0.1:${port}`)))
    await client.call('POST', `hung/${path}`, body);
  const refusalsMs: number[] = [];
  const send = ({ path, body }: Call) => {
    const begun = performance.now();
    const options = { agent, method: body ? 'POST' : 'GET', headers: { 'x-vault-token': keys.token } };
    request(`${node.address}/v1/hung/${path}`, options, (answer) => {
      if (answer.resume().statusCode === 429) refusalsMs.push(performance.now() - begun);
    })
      .on('error', () => undefined)
      .end(body);
  };
  const since = performance.now();
  let sent = 0;
  outage.use(
    setInterval(() => {
      while (sent < ((performance.now() - since) * rate) / 1000) send(one.call(sent++));
    }, 1000 / rate),
  );
  return { refusalsMs, held };
}
