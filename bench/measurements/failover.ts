/**
 * The time from the start of `operator dr failover` to the first accepted write, at two data sizes, and the downtime of a
 * switchover.
 */
import { runCli } from '../../tools/cluster/cli.ts';
import { measurement, type Run } from '../measurement.ts';
import { atMost } from '../results/figure.ts';
import { dataSet, serverWithSet } from '../rig/data-set.ts';
import { enablePrimary, expectEqual, failoverToken, secondaryOf, untilStatus } from '../rig/replication.ts';
import { SECRET_BODY, secretPath } from '../rig/secrets.ts';
import type { Server } from '../rig/server.ts';
import { alternate, secondsOf } from '../rig/turns.ts';
import { untilIdle, watchCpu } from '../rig/usage.ts';

const REST_MS_MAX = 10_000;

const sizesUpTo = (secrets: number) => [Math.ceil(secrets / 100), secrets];

export const failover = measurement({
  about: 'failover and switchover by command, also with a hundredth of the secrets',
  sizes: { secrets: 200_000, rounds: 2 },
  async prepare(run, { secrets }) {
    for (const size of sizesUpTo(secrets)) await dataSet(run, size);
  },
  async measure(run, { secrets, rounds }) {
    for (const size of sizesUpTo(secrets)) {
      const tell = await alternate(run, rounds, () => turn(run, size));
      tell('seconds', `command to first write, ${size} secrets`, 's', atMost(1));
      tell('cpuMs', `standby's CPU for it, ${size} secrets`, 'ms');
      tell('gapMs', `gap of a switchover, ${size} secrets`, 'ms');
    }
  },
});

async function turn(run: Run, secrets: number) {
  await using first = await serverWithSet(run, 'primary', secrets);
  await first.open();
  await enablePrimary(first);
  const token = await failoverToken(first);
  await using second = await secondaryOf(run, first);
  await untilIdle(second.pid, REST_MS_MAX);
  const gapMs: number = (await order('switchover', second, token)).gap_ms;
  await expectEqual(second, first);
  // Restart it: a former primary has the certificate code loaded, unlike a real DR secondary.
  await first.node.stop();
  await first.open();
  await untilStatus(first, ({ state }) => state === 'stream-wals');
  await untilIdle(first.pid, REST_MS_MAX);
  await second.node.stop('SIGKILL');
  const cpuUs = watchCpu(first.pid);
  const seconds = await secondsOf(async () => {
    await order('failover', first, token);
    await first.client.call('POST', secretPath(secrets), SECRET_BODY);
  });
  const cpuMs = cpuUs(1000);
  await first.client.call('GET', secretPath(secrets - 1));
  return { seconds, cpuMs, gapMs };
}

async function order(verb: string, { node }: Server, token: string) {
  const env = node.clientEnv();
  const done = await runCli(['operator', 'dr', verb, '-dr-token=-', '-format=json'], { env, stdin: token });
  if (done.status !== 0) throw new Error(`the ${verb} failed: ${done.stderr}`);
  return JSON.parse(done.stdout);
}
