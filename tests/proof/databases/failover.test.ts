/**
 * A crash failover in the middle of issuing users on three real databases. The standby misses a quarter of the users and
 * several rotations. USERS and TTL_SECONDS in the environment set the size.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import { type Site, startPair } from '../../../tools/cluster/builder.ts';
import { until } from '../../../tools/cluster/node.ts';
import { settled } from '../../../tools/cluster/settled.ts';
import { DATABASES, type Database } from './servers.ts';

const USERS = Number(process.env['USERS'] ?? 120);
const TTL_MS = Number(process.env['TTL_SECONDS'] ?? 12) * 1000;
const CLIENTS = 8;
const KINDS = Object.keys(DATABASES);

/** The lease ends between these two times. */
type Issued = { readonly name: string; readonly endMin: number; readonly endMax: number };

async function setUp(site: Site, kind: string, database: Database): Promise<void> {
  await site.must('POST', `database/config/${kind}`, {
    ...database.config,
    ...(await database.addUser('engine')),
    allowed_roles: '*',
  });
  const role = { db_name: kind, creation_statements: database.creation };
  await site.must('POST', `database/roles/${kind}`, { ...role, default_ttl: TTL_MS / 1000 });
  await site.must('POST', `database/roles/long-${kind}`, { ...role, default_ttl: '1h' });
  const { username } = await database.addUser('app');
  await site.must('POST', `database/static-roles/app-${kind}`, {
    db_name: kind,
    username,
    rotation_period: '1h',
  });
}

/** Issues users until there are `count`, and calls `then` while other requests are under way. */
async function issue(
  site: Site,
  issued: Issued[],
  count: number,
  then?: () => Promise<unknown>,
): Promise<void> {
  let turn = 0;
  const clients = Array.from({ length: CLIENTS }, async () => {
    while (issued.length < count) {
      const endMin = Date.now() + TTL_MS;
      const answer = await site
        .call('GET', `database/creds/${KINDS[turn++ % KINDS.length]}`)
        .catch(() => undefined);
      if (answer === undefined && !site.node.running) return;
      assert.equal(answer?.status, 200, answer?.text);
      issued.push({ name: answer.json.data.username, endMin, endMax: Date.now() + TTL_MS });
    }
  });
  await Promise.all([Promise.race(clients).then(then), ...clients]);
}

/** Notes when each user is first missed, until `isOver` for the users that are there. */
async function watch(
  databases: readonly Database[],
  issued: readonly Issued[],
  isOver: (users: ReadonlySet<string>) => boolean,
) {
  const missed = new Map<string, number>();
  const look = async () => {
    const known = [...issued];
    const users = new Set((await Promise.all(databases.map((database) => database.users()))).flat());
    for (const { name } of known) if (!users.has(name) && !missed.has(name)) missed.set(name, Date.now());
    return isOver(users) || pause(100, false);
  };
  await until('all short-lived users are dropped', look, 3 * TTL_MS + 180_000);
  return missed;
}

test('after a crash failover every user ends, none ends early, and every password still works', async (t) => {
  const [{ a, b }, databases] = await Promise.all([
    startPair(t),
    Promise.all(Object.values(DATABASES).map((start) => start(t))),
  ]);
  const each = <T>(work: (kind: string, database: Database) => Promise<T>) =>
    Promise.all(databases.map((database, at) => work(KINDS[at] ?? '', database)));
  await a.must('POST', 'sys/mounts/database', { type: 'database' });
  await each((kind, database) => setUp(a, kind, database));
  const strangers = await each((kind, database) => database.addUser(`v-root-${kind}-AbCdEfGh1234`));

  const issued: Issued[] = [];
  const staying = new Set(strangers.map(({ username }) => username));
  const isOver = (users: ReadonlySet<string>) =>
    issued.length >= USERS && [...users].every((name) => staying.has(name) || !/^v[-_]/i.test(name));
  const watching = watch(databases, issued, isOver);
  await issue(a, issued, USERS / 4 - 2 * CLIENTS);
  // Just before the cut, so that its lease lasts until its renewal.
  const renewed = await a.must('GET', 'database/creds/postgresql');
  await settled(a, b);
  let cutTime = 0;
  await issue(a, issued, USERS / 4, () => {
    cutTime = Date.now();
    return b.node.stop('SIGKILL');
  });
  await a.must('PUT', 'sys/leases/renew', { lease_id: renewed.lease_id, increment: '1h' });
  staying.add(renewed.data.username);
  const lost = await each(async (kind) => {
    for (let round = 0; round < 3; round++) await a.must('POST', `database/rotate-root/${kind}`);
    await a.must('POST', `database/rotate-role/app-${kind}`);
    const long = await a.read(`database/creds/long-${kind}`);
    staying.add(long.username);
    return { long, app: await a.read(`database/static-creds/app-${kind}`) };
  });
  await issue(a, issued, USERS / 2, () => a.node.stop('SIGKILL'));
  const crashTime = Date.now();
  await b.resume();
  await b.promote(undefined, { force: true });
  const servedTime = Date.now();
  await issue(b, issued, USERS);

  const missed = await watching;
  const lookup = () => b.must('PUT', 'sys/leases/lookup', { lease_id: renewed.lease_id });
  await until('the lost renewal is read back from VALID UNTIL', async () => (await lookup()).data.ttl > 1800);
  await b.must('PUT', 'sys/leases/revoke', { lease_id: renewed.lease_id });
  assert.deepEqual(
    issued.filter(({ name, endMin }) => (missed.get(name) ?? 0) < endMin),
    [],
  );
  await each(async (kind, database) => {
    const { long, app } = lost[KINDS.indexOf(kind)] ?? assert.fail();
    assert.equal((await b.read(`database/static-creds/app-${kind}`)).password, app.password);
    assert.deepEqual([await database.letsIn(app), await database.letsIn(long)], [true, true]);
    await b.must('PUT', `sys/leases/revoke-prefix/database/creds/long-${kind}`);
    assert.deepEqual(
      (await database.users()).filter((name) => staying.has(name)),
      [`v-root-${kind}-AbCdEfGh1234`],
    );
    const late = issued
      .filter(({ name }) => name.toLowerCase().includes(kind.slice(0, 5)))
      .map(({ name, endMax }) => (missed.get(name) ?? 0) - endMax);
    const { recovered_users } = await b.read(`database/status/${kind}`);
    t.diagnostic(
      `${kind}: ${late.length} users, ${recovered_users} found without a lease, dropped at most ${Math.max(...late)} ms late`,
    );
  });
  t.diagnostic(
    `the outage took ${servedTime - cutTime} ms: writes were lost for ${crashTime - cutTime} ms, then no cluster served for ${servedTime - crashTime} ms`,
  );
});
