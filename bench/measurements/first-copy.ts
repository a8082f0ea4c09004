/**
 * Initial sync: the time from `secondary/enable` until the secondary streams, which protects the site, and until it has verified
 * its copy. Then the primary is killed, and the secondary accepts a write.
 */
import type { PostgresqlServer } from '../../server/src/storage/testing/postgresql-server.ts';
import { must, needPostgresql } from '../../tools/need.ts';
import { measurement, type Run } from '../measurement.ts';
import { atLeast, atMost } from '../results/figure.ts';
import { dataSet, serverWithSet } from '../rig/data-set.ts';
import { databaseWithRows, standbyOf } from '../rig/postgresql.ts';
import {
  enablePrimary,
  expectEqual,
  failoverToken,
  freshSecondary,
  invite,
  promote,
  untilStatus,
} from '../rig/replication.ts';
import { SECRET_BODY, secretPath } from '../rig/secrets.ts';
import { alternate, secondsOf } from '../rig/turns.ts';
import { memoryOf, untilIdle, watchCpu, watchMemory } from '../rig/usage.ts';

const REST_MS_MAX = 10_000;

export const firstCopy = measurement({
  about: "first copy and promotion, beside PostgreSQL's base backup",
  sizes: { secrets: 200_000, rounds: 2 },
  async prepare(run, { secrets }) {
    if (!run.alone) needPostgresql();
    await dataSet(run, secrets);
  },
  async measure(run, { secrets, rounds }) {
    const database = run.alone ? undefined : await databaseWithRows(run, secrets);
    const peer = database && { name: 'PostgreSQL', turn: () => baseBackup(run, database) };
    const tell = await alternate(run, rounds, () => copy(run, secrets), peer);
    tell('seconds', 'time until protected', 's');
    tell('verifiedS', 'time until verified', 's');
    tell('mb', 'size', 'MB');
    tell('mbPerSecond', 'speed until protected', 'MB/s', atLeast(0.5, 'ratio'));
    tell('primaryCpuUs', "primary's CPU for a secret", 'µs');
    tell('secondaryCpuUs', "secondary's CPU for a secret", 'µs');
    tell('rssGrowthMb', "growth of the primary's RSS", 'MB', atMost(64));
    tell('anonymousGrowthMb', 'growth of its anonymous part', 'MB', atMost(64));
    tell('secondaryRssMb', "secondary's RSS", 'MB');
    tell('promotionS', 'promotion to first write', 's');
  },
});

async function copy(run: Run, secrets: number) {
  const mb = (await dataSet(run, secrets)).bytes / 1e6;
  await using primary = await serverWithSet(run, 'primary', secrets);
  await using secondary = (await Promise.all([freshSecondary(run), primary.open()]))[0];
  await enablePrimary(primary);
  const token = await failoverToken(primary);
  const follow = await invite(primary, secondary);
  await untilIdle(primary.pid, REST_MS_MAX);
  run.say(`copying ${mb.toFixed(0)} MB`);
  const cpuUs = { primary: watchCpu(primary.pid), secondary: watchCpu(secondary.pid) };
  const before = memoryOf(primary.pid);
  const peak = watchMemory(primary.pid);
  const seconds = await secondsOf(follow);
  const { rssMb, anonymousMb } = peak();
  const used = {
    primaryCpuUs: cpuUs.primary(secrets),
    secondaryCpuUs: cpuUs.secondary(secrets),
    rssGrowthMb: rssMb - before.rssMb,
    anonymousGrowthMb: anonymousMb - before.anonymousMb,
    secondaryRssMb: memoryOf(secondary.pid).rssMb,
  };
  run.say(`copied in ${seconds.toFixed(1)} s`);
  const verifiedS =
    seconds + (await secondsOf(() => untilStatus(secondary, (status) => status.initial_copy === undefined)));
  await expectEqual(primary, secondary);
  await primary[Symbol.asyncDispose]();
  const promotionS = await secondsOf(async () => {
    await promote(secondary, token);
    await secondary.client.call('POST', secretPath(secrets), SECRET_BODY);
  });
  await secondary.client.call('GET', secretPath(secrets - 1));
  return { seconds, verifiedS, mb, mbPerSecond: mb / seconds, promotionS, ...used };
}

async function baseBackup(run: Run, primary: PostgresqlServer) {
  const begun = performance.now();
  await using standby = await standbyOf(run, primary);
  const seconds = (performance.now() - begun) / 1000;
  const mb = Number.parseInt(must('du', ['-sb', standby.data]), 10) / 1e6;
  const promotionS = await secondsOf(() =>
    standby.promote().then(() => standby.sql("INSERT INTO kv VALUES ('first', 1, 'write')")),
  );
  return { seconds, mb, mbPerSecond: mb / seconds, promotionS };
}
