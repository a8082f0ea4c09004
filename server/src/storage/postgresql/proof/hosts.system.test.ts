/** Tests a host that never responds, like a machine without power. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { until } from '../../../../../tools/cluster/node.ts';
import { databaseConfig, PostgresqlServer } from '../../testing/postgresql-server.ts';
import { Connection } from '../connection.ts';

/** No timeout expires during the test, so a connection that waits for the silent host fails it. */
const HOUR_S = 3600;

test('connections leave a silent host together, for a replica that is promoted later', {
  timeout: 180_000,
}, async (t) => {
  const first = await PostgresqlServer.start({ settings: ['log_connections=on'] });
  t.after(() => {
    first.signal('SIGCONT');
    return first[Symbol.asyncDispose]();
  });
  const replica = await first.replica();
  t.after(() => replica[Symbol.asyncDispose]());
  const url = first.url(`?connect_timeout=${HOUR_S}`).replace('/vault?', `,127.0.0.1:${replica.port}/vault?`);
  const { address } = databaseConfig(url);
  const connect = () => {
    const connection = new Connection(address);
    t.after(() => connection.close());
    return connection;
  };
  const portOf = async (connection: Connection) =>
    (await connection.run('SELECT inet_server_port()', [], HOUR_S * 1000))[0]?.[0];
  const [busy, idle, leaving] = [connect(), connect(), connect()];
  for (const connection of [busy, idle, leaving]) assert.equal(await portOf(connection), first.port);

  first.signal('SIGSTOP');
  const cut = assert.rejects(portOf(busy), { kind: 'lost' });
  const found = portOf(connect());
  await until('the replica was asked', async () => replica.log.includes('connection authorized: user=vault'));

  const seeking = connect();
  await Promise.all([
    assert.rejects(portOf(seeking), /the connection is closed/),
    seeking.close(),
    leaving.close(),
  ]);

  await replica.promote();
  assert.equal(await found, replica.port);
  await cut;
  for (const connection of [busy, idle]) assert.equal(await portOf(connection), replica.port);
});

test('a former primary that returns unfenced is never used', { timeout: 180_000 }, async (t) => {
  await using old = await PostgresqlServer.start();
  await using promoted = await old.replica();
  /** Each connection is that of another node. */
  const start = (second = promoted.port) => {
    const url = old.url().replace(/\/vault$/, `,127.0.0.1:${second}/vault`);
    const connection = new Connection(databaseConfig(url).address);
    t.after(() => connection.close());
    return async () => (await connection.run('SELECT inet_server_port()', [], HOUR_S * 1000))[0]?.[0];
  };
  assert.equal(await start(old.port)(), old.port, 'two addresses of one server do not conflict');
  await old.stop('immediate');
  await promoted.promote();
  const running = start();
  assert.equal(await running(), promoted.port);

  await old.start();
  const restarted = start();
  await assert.rejects(restarted(), { kind: 'unreached', message: /are both writable/ });
  assert.equal(await running(), promoted.port);

  await promoted.stop('fast');
  await running().catch(() => undefined);
  await assert.rejects(running(), { kind: 'unreached' });

  await Promise.all([old.stop('fast'), promoted.start()]);
  assert.deepEqual([await running(), await restarted()], [promoted.port, promoted.port]);
});
