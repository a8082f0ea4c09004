/** A crash failover under simulated time. USERS in the environment sets the size. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Databases } from '../../../base/databases.ts';
import type { Env } from '../../../base/env.ts';
import { Mutex } from '../../../base/mutex.ts';
import { AclServer, CONNECTION } from '../../../testing/backends/database.ts';
import { DR, type Site, Sites } from '../../../testing/sites.ts';

const USERS = Number(process.env['USERS'] ?? 120);
const DROP_MS = 10;
const ISSUE_MS = 50;
const DOWN_MS = 13_300;
/** Leases end within the outage, within the grace, and after it. */
const TTLS_S = [4, 20, 40];

/** Drops one user after the other, and notes when. */
function slowDatabase({ clock, timers }: Env, dropTimes: Map<string, number>): Databases {
  const server = new AclServer();
  const line = new Mutex();
  return {
    session: (lane, target, signal, work) =>
      server.session(lane, target, signal, (query) =>
        work(async (command, values = []) => {
          const [verb, name = ''] = values;
          if (verb === 'DELUSER') {
            await line.run(() => timers.sleep(DROP_MS));
            dropTimes.set(name, dropTimes.get(name) ?? clock.now());
          }
          return query(command, values);
        }),
      ),
  };
}

test('no user outlives its lease by more than the outage, and none is dropped early', async () => {
  const sites = new Sites();
  const { clock } = sites.env;
  const dropTimes = new Map<string, number>();
  sites.outside = { ...sites.outside, databases: slowDatabase(sites.env, dropTimes) };
  const [a, b] = [await sites.add('a'), await sites.add('b')];
  await a.write('sys/mounts/db', { type: 'database' });
  await a.write('db/config/cache', CONNECTION);
  for (const ttl of TTLS_S) await a.write(`db/roles/for-${ttl}-s`, { db_name: 'cache', default_ttl: ttl });
  await a.write(`${DR}/primary/enable`);
  await sites.enable(a, b);
  const ends: (readonly [name: string, time: number])[] = [];
  async function issue(site: Site, count: number): Promise<void> {
    while (ends.length < count) {
      await clock.advance(ISSUE_MS);
      const ttl = TTLS_S[ends.length % TTLS_S.length] ?? 0;
      ends.push([(await site.read(`db/creds/for-${ttl}-s`)).text('data.username'), clock.now() + ttl * 1000]);
    }
  }

  await issue(a, USERS / 4);
  await clock.advance(1);
  sites.network.cut(a.address, b.address);
  const cutTime = clock.now();
  await issue(a, USERS / 2);
  await sites.settle(a.vault.close());
  await clock.advance(DOWN_MS);
  await b.operate('promote');
  const outageMs = clock.now() - cutTime;
  await issue(b, USERS);
  await clock.advance(41_000);

  const lateMs = ends.map(([name, end]) => (dropTimes.get(name) ?? Number.POSITIVE_INFINITY) - end);
  assert.deepEqual(
    lateMs.filter((ms) => ms < 0 || ms > outageMs),
    [],
    `the outage took ${outageMs} ms`,
  );
  assert.equal(lateMs.at(-1), DROP_MS, 'the job wakes at the end of a lease');
});
