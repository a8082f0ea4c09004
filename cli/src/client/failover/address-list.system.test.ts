import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { run } from '../../run.ts';
import { type FakeAnswer, type FakeServer, fakeServer } from '../../testing/fake-server.ts';
import { pretendedHost } from '../../testing/pretended-host.ts';
import { NO_TLS } from '../../testing/self-signed.ts';
import { addressLabel, parseAddress, parseAddresses } from '../address.ts';
import { Client } from '../client.ts';
import { tlsFiles } from '../tls-files.ts';
import type { TransportSettings } from '../transport.ts';
import { AddressList } from './address-list.ts';

const HEALTH = 'GET /v1/sys/health';
const STATUS = 'GET /v1/sys/replication/dr/status';
const WRITE = 'PUT /v1/x';
const READ = 'GET /v1/x';

/** `dr: null` is a listener without the replication status. */
type Role = {
  readonly epoch?: number;
  readonly status?: number;
  readonly health?: object;
  readonly dr?: object | null;
};

const SECONDARY: Role = { status: 472, health: { replication_dr_mode: 'secondary' } };
const STANDBY_OF_A: Role = { status: 429, health: { standby: true, cluster_id: 'a' } };

const json = (status: number, body: object): FakeAnswer => ({ status, body: JSON.stringify(body) });
const refused = (status: number, text: string): FakeAnswer => json(status, { errors: [text] });
const statusAt = (counter: number, more = {}) =>
  json(200, { data: { cluster_id: 'set', epoch: { counter, id: 'e' }, ...more } });
const requestsTo = (server: FakeServer): number =>
  server.takeAsked().filter(({ path }) => path === '/v1/x').length;
const writer = async (client: Client) => (await client.write('x', {}))?.data?.get('by');

function play(server: FakeServer, name: string, { epoch = 1, status = 200, health, dr = {} }: Role): void {
  server.answer(
    HEALTH,
    json(status, { sealed: false, replication_dr_mode: 'primary', cluster_id: name, ...health }),
  );
  server.answer(STATUS, dr === null ? refused(404, 'disabled path') : statusAt(epoch, dr));
  for (const route of [READ, WRITE]) server.answer(route, json(200, { data: { by: name } }));
}

/** Pauses between tries take no time, and a probe is never given up. */
const patient: TransportSettings['pause'] = (ms, signal) =>
  signal && ms >= 250 ? new Promise(() => {}) : Promise.resolve();

function givingUpAfter(waitMs: number): typeof patient {
  return (ms, signal) => patient(ms, ms === waitMs ? undefined : signal);
}

async function pair(t: TestContext, roleA: Role, roleB: Role) {
  const [a, b] = await Promise.all([fakeServer(), fakeServer()]);
  const home = mkdtempSync(join(tmpdir(), 'holdfast-home-'));
  t.after(async () => {
    await Promise.all([a, b].map((server) => server[Symbol.asyncDispose]()));
    rmSync(home, { recursive: true });
  });
  play(a, 'a', roleA);
  play(b, 'b', roleB);
  const both = `${a.address}, ${b.address}`;
  const connect = (change: Partial<TransportSettings> = {}): Client => {
    const addresses = parseAddresses(both);
    const transport = {
      tls: tlsFiles(NO_TLS),
      maxRetries: 0,
      timeoutMs: 60_000,
      proxyEnv: undefined,
      pause: patient,
      ...change,
    };
    const list = new AddressList(pretendedHost({ homeDirectory: home }), addresses, {
      transport,
      headers: [],
    });
    const plain = { token: 'hvs.t', headers: [], wrapTtl: '', generate: undefined, program: 'holdfast' };
    return new Client({ ...plain, address: addresses[0], list, transport, followRedirects: true });
  };
  const cli = async (words: string, env = {}) => {
    const host = pretendedHost({ homeDirectory: home, env: { VAULT_ADDR: both, ...env } });
    return { code: await run(host, 'holdfast', words.split(' ')), text: host.out() + host.err() };
  };
  return { a, b, home, connect, cli };
}

test('a list may have blanks, repeats and a last comma, and a single address keeps the commas of its path', () => {
  const labels = (text: string) => parseAddresses(text).map(addressLabel);
  assert.deepEqual(labels(' http://a:1/ ,\nunix:///s,,http://a:1,'), ['http://a:1', 'unix:///s']);
  for (const one of ['http://a/x,y', 'unix:///run/x,y']) assert.deepEqual(labels(one), [one]);
  for (const wrong of ['http://a,b:8200', ',']) assert.throws(() => labels(wrong), /must begin with http/);
});

const IN_HEALTH = { replication_dr_set_id: 'set', replication_dr_epoch: { counter: 2, id: 'e' } };
const WITHOUT_DR = { replication_dr_mode: 'disabled' };

for (const [name, a, b, expected] of [
  ['the higher epoch is used', {}, { epoch: 2 }, 'b'],
  ['the higher ID decides between equal counters', {}, { dr: { epoch: { counter: 1, id: 'f' } } }, 'b'],
  ['a secondary that passes its health check is skipped', { ...SECONDARY, status: 200 }, {}, 'b'],
  ['the active node is preferred', STANDBY_OF_A, { health: { cluster_id: 'a' } }, 'b'],
  ['a standby node of the newer primary is preferred to a stale one', { ...STANDBY_OF_A, epoch: 2 }, {}, 'a'],
  ['a sealed node is skipped', { status: 503, health: { sealed: true } }, {}, 'b'],
  ['sys/health stands in for a disabled status', {}, { dr: null, health: IN_HEALTH }, 'b'],
  [
    'nodes without DR are one cluster',
    { health: WITHOUT_DR },
    { health: { ...WITHOUT_DR, cluster_id: 'a' } },
    'a',
  ],
  ['an unknown epoch may be the higher one', {}, { dr: null }, /does not report its epoch/],
  ['a secondary reveals a stale primary', {}, { ...SECONDARY, epoch: 2 }, /replaced by epoch 2/],
  [
    'a fence reveals a stale primary',
    {},
    { dr: { role: 'fenced', fenced: { epoch: { counter: 3 } } } },
    /by epoch 3/,
  ],
  [
    'a lapsed primary serves nobody',
    { status: 503, health: { write_lease_lapsed: true } },
    SECONDARY,
    /lapsed.*\n.*DR secondary/,
  ],
  ['two clusters in one epoch are refused', {}, {}, /split brain/],
  [
    'another replication set is refused',
    {},
    { ...SECONDARY, dr: { cluster_id: 'other' } },
    /different replication sets/,
  ],
  [
    'a performance secondary beside its primary is refused',
    {},
    { health: { ...WITHOUT_DR, replication_performance_mode: 'secondary' } },
    /its own tokens/,
  ],
] as const) {
  test(name, async (t) => {
    const sites = await pair(t, a, b);
    if (typeof expected === 'string') return assert.equal(await writer(sites.connect()), expected);
    await assert.rejects(writer(sites.connect()), expected);
    assert.equal(requestsTo(sites.a) + requestsTo(sites.b), 0);
  });
}

test('a stale primary that responds first does not win', async (t) => {
  const { b, connect } = await pair(t, {}, {});
  const waitsForRivals = Promise.withResolvers<void>();
  b.answer(STATUS, () => waitsForRivals.promise.then(() => statusAt(2)));
  const pause: typeof patient = (ms, signal) => {
    if (ms === 2000) waitsForRivals.resolve();
    return patient(ms, signal);
  };
  assert.equal(await writer(connect({ pause })), 'b');
});

test('a silent address is given up, and sooner under an exclusive write lease', async (t) => {
  for (const [exclusive, waitMs] of [
    [false, 2000],
    [true, 250],
  ] as const) {
    const { a, connect } = await pair(t, {}, { dr: { write_lease: { state: 'held', exclusive } } });
    a.answer(HEALTH, 'silence');
    assert.equal(await writer(connect({ pause: givingUpAfter(waitMs) })), 'b');
  }
});

test('a promotion is noticed while the former primary stays silent', async (t) => {
  const { a, b, connect } = await pair(t, {}, {});
  a.answer(HEALTH, 'silence');
  b.answer(STATUS, statusAt(1, { mode: 'secondary' }), statusAt(2));
  assert.equal(await writer(connect({ pause: givingUpAfter(2000) })), 'b');
});

test('a later command refuses a lower epoch, until the folder in the error is deleted', async (t) => {
  const { b, home, connect } = await pair(t, {}, { epoch: 2 });
  await writer(connect());
  await b[Symbol.asyncDispose]();
  const folder = join(home, '.cache', 'holdfast', 'epochs-set');
  writeFileSync(join(folder, '9 stray'), '{');
  await assert.rejects(writer(connect()), new RegExp(`by epoch 2.\n.*delete the folder ${folder}\n`));
  rmSync(folder, { recursive: true });
  assert.equal(await writer(connect()), 'a');
});

test('a cache that cannot be written does no harm', async (t) => {
  const { home, connect } = await pair(t, {}, { epoch: 2 });
  writeFileSync(join(home, '.cache'), '');
  assert.equal(await writer(connect()), 'b');
});

test('a write that may have run is never repeated, and a read is', async (t) => {
  for (const answer of [
    refused(502, 'lost'),
    refused(504, 'late'),
    { status: 503, body: '<html>' },
    'hang-up',
  ] as const) {
    const { a, b, connect } = await pair(t, {}, STANDBY_OF_A);
    for (const route of [READ, WRITE]) a.answer(route, answer);
    await assert.rejects(writer(connect({ maxRetries: 2 })), /may have been carried out/);
    assert.deepEqual([a, b].map(requestsTo), [1, 0]);
    assert.equal((await connect().read('x'))?.data?.get('by'), 'b');
  }
});

test('a write that did not run goes to the new primary', async (t) => {
  for (const answer of [
    refused(503, 'fenced'),
    refused(400, 'path disabled in replication DR secondary mode'),
    undefined,
  ]) {
    const { a, b, connect } = await pair(t, {}, SECONDARY);
    const client = connect();
    await client.read('x');
    play(b, 'b', { epoch: 2 });
    if (answer === undefined) await a[Symbol.asyncDispose]();
    else a.answer(WRITE, answer);
    assert.equal(await writer(client), 'b');
  }
});

test('a command that has written does not continue in another epoch', async (t) => {
  const { a, b, connect } = await pair(t, {}, SECONDARY);
  const client = connect();
  await writer(client);
  play(b, 'b', { epoch: 2 });
  await a[Symbol.asyncDispose]();
  await assert.rejects(writer(client), /became the primary during this command/);
});

test('a redirect reaches neither an unlisted address nor a stale primary', async (t) => {
  await using stranger = await fakeServer();
  const { a, b, connect } = await pair(t, { epoch: 2 }, {});
  for (const target of [stranger, b]) {
    a.answer(READ, { status: 307, body: '', headers: { Location: `${target.address}/v1/x` } });
    await assert.rejects(connect().read('x'), /redirects to/);
    await assert.rejects(connect().transfer('GET', 'x'), /redirects to/);
    assert.equal(requestsTo(target), 0);
  }
});

test('a client for another server leaves the list behind', async (t) => {
  const { b, connect } = await pair(t, {}, SECONDARY);
  assert.equal(await writer(connect().with({ address: parseAddress(b.address) })), 'b');
});

test('probes carry no token and no namespace, and a single address is not probed', async (t) => {
  const { a, cli } = await pair(t, {}, SECONDARY);
  const env = { VAULT_TOKEN: 'hvs.t', VAULT_NAMESPACE: 'team' };
  const sent = () =>
    a.takeAsked().map(({ headers }) => [headers['x-vault-token'], headers['x-vault-namespace']].join(''));
  await cli('read x', env);
  assert.deepEqual(sent(), ['', '', 'hvs.tteam/']);
  await cli(`read -address=${a.address} x`, env);
  assert.deepEqual(sent(), ['hvs.tteam/']);
});

test('an operation on one particular server is refused before any request', async (t) => {
  const { a, b, cli } = await pair(t, {}, SECONDARY);
  for (const words of [
    'operator init',
    'operator unseal',
    'operator seal',
    'operator raft join',
    'operator raft list-peers -dr-token=t',
    'operator generate-root -dr-token -init',
    'operator dr promote',
    'operator dr failover',
    'operator dr safety -suspend',
    'write -f /sys//seal/',
    'write -f sys/replication/dr/primary/demote',
    'write -f sys/replication/performance/secondary/enable',
  ]) {
    const { code, text } = await cli(words);
    assert.equal(code, 1, words);
    assert.match(text, /one particular server/, words);
  }
  assert.deepEqual([...a.takeAsked(), ...b.takeAsked()], []);
});

test('a token helper finds the token of a login after a failover', async (t) => {
  const { a, b, home, cli } = await pair(t, {}, SECONDARY);
  const script = `#!/bin/sh\nf="${home}/$(echo "$VAULT_ADDR" | cksum)"\nif [ $1 = get ]; then cat "$f"; else cat > "$f"; fi\n`;
  writeFileSync(join(home, 'helper'), script, { mode: 0o700 });
  writeFileSync(join(home, '.vault'), `token_helper = "${home}/helper"`);
  a.answer('PUT /v1/auth/userpass/login/ann', json(200, { auth: { client_token: 'hvs.ann' } }));
  await cli('login -method=userpass username=ann password=p');
  play(a, 'a', SECONDARY);
  play(b, 'b', { epoch: 2 });
  await cli('read x');
  assert.equal(b.takeAsked().at(-1)?.headers['x-vault-token'], 'hvs.ann');
});
