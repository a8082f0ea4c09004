/** How far a secondary is behind a primary that takes writes at a steady rate. */
import type pg from 'pg';
import { needPostgresql } from '../../tools/need.ts';
import { measurement, type Run } from '../measurement.ts';
import { atMost } from '../results/figure.ts';
import { WARM_REQUESTS } from '../rig/contest.ts';
import { lagOf, type Stream, streamOf } from '../rig/lag.ts';
import { databaseWithRows, poolOf, standbyOf, UPSERT } from '../rig/postgresql.ts';
import { enablePrimary, expectEqual, secondaryOf } from '../rig/replication.ts';
import { secretPath } from '../rig/secrets.ts';
import { Server } from '../rig/server.ts';
import { alternate } from '../rig/turns.ts';
import { watchCpu } from '../rig/usage.ts';

export const lag = measurement({
  about: "lag of a secondary, beside PostgreSQL's streaming replication",
  sizes: { rate: 500, seconds: 4, rounds: 4 },
  prepare: (run) => run.alone || needPostgresql(),
  async measure(run, { rate, seconds, rounds }) {
    const theirs = run.alone ? undefined : await databaseStream(run);
    const primary = await Server.withSecrets(run, 0);
    await enablePrimary(primary);
    const secondary = await secondaryOf(run, primary);
    const ours = streamOf(primary, secondary);
    const turn = async () => {
      const cpuUs = { primary: watchCpu(primary.pid), secondary: watchCpu(secondary.pid) };
      return {
        ...(await lagOf(ours, rate, seconds)),
        primaryCpuUs: cpuUs.primary(rate * seconds),
        secondaryCpuUs: cpuUs.secondary(rate * seconds),
      };
    };
    run.say('warming up');
    await primary.client.many(Math.min(WARM_REQUESTS, 8 * rate * seconds), ours.write);
    for (let round = 0; round < rounds; round++) await turn();
    if (theirs !== undefined) await lagOf(theirs, rate, 1);
    const peer = theirs && { name: 'PostgreSQL', turn: () => lagOf(theirs, rate, seconds) };
    const tell = await alternate(run, rounds, turn, peer);
    await expectEqual(primary, secondary);
    tell('p50Ms', 'lag p50', 'ms', atMost(2));
    tell('p99Ms', 'lag p99', 'ms', atMost(1.5, 'ratio'));
    tell('questionMs', 'one question to the follower, p50', 'ms');
    tell('perSecond', 'acknowledged writes', '/s');
    tell('primaryCpuUs', "primary's CPU for a write", 'µs');
    tell('secondaryCpuUs', "secondary's CPU for a write", 'µs');
  },
});

async function databaseStream(run: Run): Promise<Stream> {
  const database = await databaseWithRows(run, 1);
  const primary = poolOf(database, 8);
  const standby = poolOf(await standbyOf(run, database), 1);
  const position = async (pool: pg.Pool, of: string): Promise<number> =>
    Number((await pool.query(`SELECT ${of}() - '0/0' AS bytes`)).rows[0].bytes);
  let next = 0;
  return {
    write: () => primary.query(UPSERT, [secretPath(next++)]),
    written: () => position(primary, 'pg_current_wal_flush_lsn'),
    applied: () => position(standby, 'pg_last_wal_replay_lsn'),
  };
}
