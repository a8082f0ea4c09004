/**
 * A primary with many secondaries beside a primary with one. One of the many hangs: its process is stopped, so its link stays
 * open and reads nothing. All secondaries share one core, so their lag is mostly this machine's.
 */
import { measurement, type Run } from '../measurement.ts';
import { lagOf, streamOf } from '../rig/lag.ts';
import { enablePrimary, expectEqual, secondaryOf } from '../rig/replication.ts';
import { Server } from '../rig/server.ts';
import { alternate, secondsOf } from '../rig/turns.ts';
import { memoryOf, watchCpu } from '../rig/usage.ts';

export const secondaries = measurement({
  about: 'a primary with many secondaries, one of them dead, beside a primary with one',
  sizes: { secondaries: 16, rate: 200, seconds: 3, rounds: 2 },
  async measure(run, { secondaries, rate, seconds, rounds }) {
    if (secondaries < 2) throw new Error('--secondaries is at least 2, for one of them is dead');
    const one = await primaryWith(run, 1, rate, seconds);
    const many = await primaryWith(run, secondaries - 1, rate, seconds);
    const dead = await secondaryOf(run, many.primary);
    run.say('warming up');
    await one.turn();
    await many.turn();
    dead.node.signal('SIGSTOP');
    run.cleanup.defer(() => dead.node.signal('SIGCONT'));
    const tell = await alternate(run, rounds, many.turn, { name: 'one secondary', turn: one.turn });
    tell('perSecond', 'acknowledged writes', '/s');
    tell('cpuUs', "primary's CPU for a write", 'µs');
    tell('rssMb', "primary's RSS", 'MB');
    tell('anonymousMb', "primary's anonymous memory", 'MB');
    tell('p50Ms', 'lag of a live one, p50', 'ms');
    tell('p99Ms', 'lag of a live one, p99', 'ms');
    await dead.node.stop('SIGKILL');
    const backS = await secondsOf(() => dead.open().then(() => expectEqual(many.primary, dead)));
    run.report({ name: 'the dead one starts and catches up', unit: 's', samples: [backS] });
  },
});

async function primaryWith(run: Run, count: number, rate: number, seconds: number) {
  const primary = await Server.withSecrets(run, 0);
  await enablePrimary(primary);
  const watched = await secondaryOf(run, primary);
  const live = [watched];
  while (live.length < count) {
    run.say(`live secondary ${live.length + 1} of ${count}`);
    live.push(await secondaryOf(run, primary));
  }
  const stream = streamOf(primary, watched);
  const turn = async () => {
    const spent = watchCpu(primary.pid);
    const lag = await lagOf(stream, rate, seconds);
    const cpuUs = spent(rate * seconds);
    for (const secondary of live) await expectEqual(primary, secondary);
    return { ...lag, cpuUs, ...memoryOf(primary.pid) };
  };
  return { primary, turn };
}
