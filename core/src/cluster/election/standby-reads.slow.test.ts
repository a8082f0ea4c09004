/** Performance standbys, in whole clusters of several nodes. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { OperationName } from '@holdfast/api';
import { testEnv } from '../../base/testing/env.ts';
import type { Json } from '../../model/logical/request.ts';
import { createRootToken } from '../../model/tokens/create.ts';
import { SAFETY_DEFAULTS } from '../../replication/dr/safety/settings.ts';
import { loadProgress, storeProgress } from '../../replication/performance/rows.ts';
import { MemoryNetwork } from '../../replication/testing/memory-network.ts';
import { type CoreConfig, tokenDeps } from '../../requests/kernel/core.ts';
import { GRANT_RENEW_MS } from '../../requests/workers/publisher.ts';
import { sealsOf, TestKeyService } from '../../storage/seal/testing/key-service.ts';
import { type Answered, type Node, SeveralNodes } from '../../testing/several-nodes.ts';
import { DR, PERFORMANCE } from '../../testing/sites.ts';
import { REUSE_MS_MAX } from './version-check.ts';

type Extra = Parameters<SeveralNodes['call']>[5];

const PLAIN = { plaintext: 'aGVsbG8=' };

const at = ({ json }: Answered, path: string) =>
  path.split('.').reduce<unknown>((value, name) => (value as Json | undefined)?.[name], json);

/** Two nodes. Every call goes by way of the standby. */
class Cluster extends SeveralNodes {
  get standby(): Node {
    return this.nodes.find((node) => node !== this.active()) as Node;
  }

  send(operation: OperationName, path: string, body: Json = {}, token = this.token, extra?: Extra) {
    return this.settle(this.call(this.standby, operation, path, body, token, extra));
  }

  async write(path: string, body: Json = {}): Promise<Answered> {
    const answer = await this.send('update', path, body);
    assert.ok(answer.status < 300, `${path}: ${JSON.stringify(answer.json)}`);
    return answer;
  }

  async newToken(body: Json = {}): Promise<string> {
    return String(at(await this.write('auth/token/create', body), 'auth.client_token'));
  }

  /** The status, and which node answered. */
  async outcome(...asked: Parameters<Cluster['send']>): Promise<string> {
    const { status, by } = await this.send(...asked);
    return `${status} ${by === this.standby.name ? 'standby' : 'active'}`;
  }

  async health(query: Json = {}): Promise<number> {
    const fields = Object.entries(query).map(([name, value]) => [name, [String(value)]]);
    return (await this.send('read', 'sys/health', {}, '', { query: Object.fromEntries(fields) })).status;
  }

  async serves(): Promise<void> {
    await this.until(
      'the standby serves',
      async () => (await this.outcome('read', 'sys/mounts')) === '200 standby',
    );
    const { workers } = this.standby;
    if (workers === undefined) return;
    await this.env.clock.advance(GRANT_RENEW_MS);
    const { served } = workers;
    await this.send('read', 'kv/a');
    assert.equal(workers.served, served + 1);
  }
}

async function clusters(workers: number, config: Partial<CoreConfig>, ...prefixes: string[]) {
  const env = testEnv();
  const network = new MemoryNetwork(env.timers);
  const all: Cluster[] = [];
  for (const prefix of prefixes) {
    const seals = sealsOf(new TestKeyService(env).wrapper());
    const cluster: Cluster = new Cluster({
      env,
      prefix,
      config: { performanceStandby: true, ...config },
      seals: () => seals,
      network: (address) => network.at(address),
      unwrapAtPrimary: async ({ token }) => {
        const primary = all.find((other) => other !== cluster) as Cluster;
        return (await primary.call(primary.standby, 'update', 'sys/wrapping/unwrap', {}, token)).json[
          'data'
        ] as Json;
      },
    });
    if (workers > 0) cluster.workers = { count: workers };
    all.push(cluster);
    await cluster.begin(2);
  }
  const [a, b] = all as [Cluster, Cluster];
  await a.write('sys/mounts/kv', { type: 'kv' });
  await a.write('sys/mounts/transit', { type: 'transit' });
  await a.write('kv/a', { n: 0 });
  const link = (how: 'cut' | 'heal') => {
    for (const from of a.nodes)
      for (const to of b.nodes) network[how](`${from.name}.test:8201`, `${to.name}.test:8201`);
  };
  return { a, b, link, clock: env.clock };
}

async function join(primary: Cluster, secondary: Cluster, paths: string): Promise<void> {
  await primary.write(`${paths}/primary/enable`);
  const token = at(await primary.write(`${paths}/primary/secondary-token`, { id: 'b' }), 'wrap_info.token');
  await secondary.write(`${paths}/secondary/enable`, { token });
}

for (const [workers, on] of [
  [0, ''],
  [1, ', on a request worker'],
] as const) {
  test(`a performance standby${on}`, async (t) => {
    const { a } = await clusters(workers, { forwardsViaHeader: true }, 'a');
    await a.serves();

    await t.test('reports 473, which only perfstandbyok covers', async () => {
      const queries = [
        {},
        { standbyok: true },
        { standbycode: 200 },
        { perfstandbyok: true },
        { performancestandbycode: 299 },
      ];
      const statuses: number[] = [];
      for (const query of queries) statuses.push(await a.health(query));
      assert.deepEqual(statuses, [473, 473, 473, 200, 299]);
      assert.equal(at(await a.send('read', 'sys/leader'), 'performance_standby'), true);
      await a.until('ha-status says so', async () =>
        JSON.stringify((await a.send('read', 'sys/ha-status')).json).includes('"performance_standby":true'),
      );
    });

    await t.test('sees each write, new token, policy change and revocation at once', async () => {
      // The clock is stopped, so only a catch-up can bring them.
      const read = (token: string) => a.call(a.standby, 'read', 'kv/a', {}, token);
      const write = (path: string, body: Json) => a.call(a.standby, 'update', path, body);
      await write('sys/policy/reader', { policy: 'path "kv/*" { capabilities = ["read"] }' });
      const token = String(
        at(await write('auth/token/create', { policies: ['reader'] }), 'auth.client_token'),
      );
      for (const n of [1, 2, 3]) {
        await write('kv/a', { n });
        const answer = await read(token);
        assert.deepEqual([at(answer, 'data.n'), answer.by], [n, a.standby.name]);
      }
      await write('kv/b', { n: 0 });
      assert.deepEqual(at(await a.call(a.standby, 'list', 'kv/'), 'data.keys'), ['a', 'b']);
      await write('sys/policy/reader', { policy: 'path "other/*" { capabilities = ["read"] }' });
      assert.match(JSON.stringify((await read(token)).json), /1 error occurred/);
      await write('auth/token/revoke', { token });
      const revoked = await read(token);
      assert.match(JSON.stringify(revoked.json), /invalid token/);
      assert.equal(revoked.by, a.standby.name);
      for (const path of ['mounts', 'mounts/kv/a', 'namespaces']) {
        const preflight = await a.call(a.standby, 'read', `sys/internal/ui/${path}`, {}, token);
        assert.match(`${preflight.status} ${JSON.stringify(preflight.json)}`, /^403 .*invalid token/, path);
      }
    });

    await t.test('shares one catch-up among concurrent reads', async () => {
      const catchUps = () =>
        a.standby.metrics.measurements.filter(({ name }) => name.endsWith('catch_up')).length;
      const before = catchUps();
      const answers = await Promise.all(Array.from({ length: 32 }, () => a.ask(a.standby, 'read', 'kv/a')));
      assert.deepEqual([answers.every(({ status }) => status === 200), catchUps() - before], [true, 1]);
    });

    await t.test(
      'audits what it serves from the moment a device is enabled, and nothing that it forwards',
      async () => {
        const [active, standby] = [a.active() as Node, a.standby];
        for (const node of a.nodes) node.audited = [];
        const [twice, once] = [
          await a.newToken({ num_uses: 2 }),
          await a.newToken({ num_uses: 1, policies: ['default'] }),
        ];
        await a.write('sys/audit/file', { type: 'file', options: { file_path: 'x' } });
        active.audited = [];
        const outcomes = [
          await a.outcome('read', 'kv/a'),
          await a.outcome('read', 'kv/absent'),
          await a.outcome('update', 'transit/encrypt/new', PLAIN),
          await a.outcome('update', 'transit/encrypt/new', PLAIN),
          await a.outcome('read', 'kv/b', {}, twice),
          await a.outcome('read', 'kv/b', {}, twice),
          await a.outcome('read', 'kv/b', {}, once),
          await a.outcome('read', 'kv/b', {}, a.token, { wrapTtlMs: 60_000 }),
          await a.outcome('read', 'kv/b', {}, a.token, { headers: { 'x-vault-forward': 'active-node' } }),
        ];
        assert.equal(
          outcomes.join(),
          '200 standby,404 standby,200 active,200 standby,200 active,200 active,403 active,200 active,200 active',
        );
        const pairs = (...paths: string[]) =>
          paths.flatMap((path) => [`request ${path}`, `response ${path}`]);
        assert.deepEqual(standby.audited, pairs('kv/a', 'kv/absent', 'transit/encrypt/new'));
        assert.deepEqual(active.audited, pairs('transit/encrypt/new', ...Array(5).fill('kv/b')));
        for (const token of [twice, once])
          assert.equal(await a.outcome('read', 'auth/token/lookup-self', {}, token), '403 standby');

        await a.send('delete', 'sys/audit/file');
        standby.audited = undefined;
        await a.write('sys/audit/file', { type: 'file', options: { file_path: 'x' } });
        assert.equal(await a.outcome('read', 'kv/a'), '500 standby');
        await a.send('delete', 'sys/audit/file');
      },
    );

    await t.test('signs outside of a transaction, and forwards other long work', async () => {
      await a.write('transit/keys/signer', { type: 'ed25519' });
      assert.equal(await a.outcome('update', 'transit/sign/signer', { input: 'aGVsbG8=' }), '200 standby');
      assert.equal(await a.outcome('list', 'identity/entity/id/'), '404 active');
    });

    await t.test('obeys a quota and CORS rules at once', async () => {
      await a.write('sys/quotas/rate-limit/one', { path: 'kv/', rate: 1, interval: '1h' });
      assert.deepEqual(
        [await a.outcome('read', 'kv/a'), await a.outcome('read', 'kv/a')],
        ['200 standby', '429 standby'],
      );
      await a.send('delete', 'sys/quotas/rate-limit/one');
      await a.write('sys/config/cors', { allowed_origins: ['https://app.test'] });
      await a.settle(Promise.resolve(a.standby.vault.refreshHeaders?.()));
      assert.deepEqual(a.standby.vault.cors?.()?.allowedOrigins, ['https://app.test']);
    });

    await t.test('limits a request by its namespace, in the path or in the header', async () => {
      await a.write('sys/namespaces/team');
      await a.write('team/sys/quotas/rate-limit/one', { path: 'cubbyhole', rate: 1, interval: '1h' });
      await a.serves();
      const inTeam = { headers: { 'x-vault-namespace': 'team' } };
      assert.deepEqual(
        [
          await a.outcome('read', 'team/cubbyhole/a'),
          await a.outcome('read', 'cubbyhole/a', {}, a.token, inTeam),
        ],
        ['404 standby', '429 standby'],
      );
    });

    await t.test('reads what was written under a rotated key', async () => {
      await a.write('sys/rotate');
      await a.write('kv/a', { n: 'rotated' });
      assert.equal(at(await a.send('read', 'kv/a'), 'data.n'), 'rotated');
      await a.serves();
      assert.equal(await a.outcome('read', 'kv/a'), '200 standby');
    });

    await t.test('forwards without a quorum, although its cache is warm', async () => {
      a.standby.hasQuorum = false;
      await a.env.clock.advance(REUSE_MS_MAX);
      assert.deepEqual([await a.outcome('read', 'kv/a'), await a.health()], ['200 active', 429]);
      a.standby.hasQuorum = true;
      await a.serves();
    });

    await t.test('takes over, and the former active node serves reads', async () => {
      const { standby } = a;
      await a.write('sys/step-down');
      await a.until('the standby is active', () => a.active() === standby);
      await a.write('kv/a', { n: 'after' });
      await a.serves();
      assert.equal(at(await a.send('read', 'kv/a'), 'data.n'), 'after');
    });
    await a.close();
  });

  test(`the standby of a DR primary keeps the promises of key material and stop_reads${on}`, async () => {
    const safety = { ...SAFETY_DEFAULTS, writeLease: { secondaries: 1, ttlMs: 10_000, stopsReads: true } };
    const { a, b, link, clock } = await clusters(workers, { safety }, 'a', 'b');
    await a.write('transit/keys/old');
    await join(a, b, DR);
    await b.until('the secondary reports itself', async () => (await b.health()) === 472);
    await clock.advance(3000);
    await a.serves();
    assert.equal(await b.outcome('read', 'kv/a', {}, a.token), '400 active');

    link('cut');
    await a.write('transit/keys/unconfirmed');
    const uses = [
      await a.outcome('update', 'transit/encrypt/unconfirmed', PLAIN),
      await a.outcome('update', 'transit/encrypt/old', PLAIN),
    ];
    assert.deepEqual(uses, ['200 active', '200 standby']);

    const { replication } = (a.active() as Node).vault.core;
    await a.until('the write lease lapses', () => replication.isOutOfService());
    assert.equal(await a.outcome('read', 'kv/a'), '503 active');
    link('heal');
    await a.until(
      'the key is confirmed',
      async () => (await a.outcome('update', 'transit/encrypt/unconfirmed', PLAIN)) === '200 standby',
    );

    await a.write(`${DR}/primary/demote`);
    assert.equal(await a.outcome('read', 'kv/a'), '400 active');
    for (const cluster of [a, b]) await cluster.close();
  });

  test(`the standby of a performance secondary serves, unless it lacks a state or the data is partial${on}`, async () => {
    const { a, b, link, clock } = await clusters(workers, {}, 'a', 'b');
    await join(a, b, PERFORMANCE);
    const { core } = (b.active() as Node).vault;
    b.token = await b.settle(core.store.transact((tx) => createRootToken(tx, tokenDeps(core))));
    await b.serves();
    assert.equal(await b.outcome('update', 'kv/a', { n: 1 }), '204 active');
    assert.equal(at(await b.send('read', 'kv/a'), 'data.n'), 1);

    link('cut');
    const headers = { 'x-vault-index': String((await a.write('kv/a', { n: 2 })).headers['x-vault-index']) };
    assert.equal(await b.outcome('read', 'kv/a'), '200 standby');
    assert.equal(await b.outcome('read', 'kv/a', {}, b.token, { headers }), '412 active');
    assert.equal(
      await b.outcome('read', 'kv/a', {}, b.token, { headers: { 'x-vault-forward': 'active-node' } }),
      '400 standby',
    );
    link('heal');
    await b.until(
      'the state arrives',
      async () => (await b.outcome('read', 'kv/a', {}, b.token, { headers })) === '200 standby',
    );

    // The end of a connection stores the progress.
    link('cut');
    await clock.advance(100);
    await core.store.transact(async (tx) =>
      storeProgress(tx, { ...(await loadProgress(tx)), partial: true }),
    );
    assert.equal((await b.ask(b.standby, 'read', 'kv/a')).misdirected, true);
    await b.until('health says so', async () => (await b.health()) === 429);
    for (const cluster of [a, b]) await cluster.close();
  });

  test(`after a promotion no standby node answers 412 to an index of the former primary${on}`, async () => {
    const { a, b, link } = await clusters(workers, {}, 'a', 'b');
    await join(a, b, PERFORMANCE);
    const { core } = (b.active() as Node).vault;
    b.token = await b.settle(core.store.transact((tx) => createRootToken(tx, tokenDeps(core))));
    link('cut');
    for (let n = 1; n < 50; n++) await a.write('kv/a', { n });
    const headers = { 'x-vault-index': String((await a.write('kv/a', { n: 50 })).headers['x-vault-index']) };
    const read = async (cluster: Cluster) => {
      await cluster.serves();
      return cluster.outcome('read', 'kv/a', {}, cluster.token, { headers });
    };
    assert.equal(await read(b), '412 active');

    await b.write(`${PERFORMANCE}/secondary/promote`);
    assert.equal(await read(b), '200 standby');
    link('heal');
    await a.until('a is fenced', () => a.active()?.vault.core.replication.performance.mode() === 'secondary');
    assert.equal(await read(a), '200 standby');
    const token = at(await b.write(`${PERFORMANCE}/primary/secondary-token`, { id: 'a' }), 'wrap_info.token');
    await a.write(`${PERFORMANCE}/secondary/update-primary`, { token });
    await a.until('a has the data of b', async () => at(await a.send('read', 'kv/a'), 'data.n') === 0);
    assert.equal(await read(a), '200 standby');
    for (const cluster of [a, b]) await cluster.close();
  });

  test(`a standby node does not serve the older data to a writer whose forwarded write has not arrived${on}`, async (t) => {
    const { a, b } = await clusters(workers, {}, 'a', 'b');
    await join(a, b, PERFORMANCE);
    const { core } = (b.active() as Node).vault;
    b.token = await b.settle(core.store.transact((tx) => createRootToken(tx, tokenDeps(core))));
    await b.serves();
    const { ledger } = (a.active() as Node).vault.core.barrier;
    const read = ledger.read.bind(ledger);
    const stall = Promise.withResolvers<void>();
    t.mock.method(ledger, 'read', (from: number, bytes: number) =>
      stall.promise.then(() => read(from, bytes)),
    );
    assert.match(String(at(await b.write('kv/a', { n: 1 }), 'warnings')), /has not reached this secondary/);
    assert.equal(await b.outcome('read', 'kv/a'), '412 active');
    stall.resolve();
    await b.serves();
    assert.equal(at(await b.send('read', 'kv/a'), 'data.n'), 1);
    for (const cluster of [a, b]) await cluster.close();
  });
}

test('a worker of a standby node learns that its cluster has become a DR primary', async () => {
  const { a, b, link } = await clusters(1, {}, 'a', 'b');
  await a.serves();
  await join(a, b, DR);
  await b.until('the secondary reports itself', async () => (await b.health()) === 472);
  await a.serves();
  link('cut');
  await a.write('transit/keys/unconfirmed');
  assert.equal(await a.outcome('update', 'transit/encrypt/unconfirmed', PLAIN), '200 active');
  for (const cluster of [a, b]) await cluster.close();
});
