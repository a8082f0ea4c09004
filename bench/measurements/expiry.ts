/** Many tokens expire at once on three Raft nodes. The data set is cached, so the clocks of the nodes jump past its TTL. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { needBundledEtcd } from '../../tools/need.ts';
import { measurement, type Run } from '../measurement.ts';
import { atLeast, atMost } from '../results/figure.ts';
import { writeAtomically } from '../results/file.ts';
import { dataSet, TOKEN_TTL_MS } from '../rig/data-set.ts';
import { type Call, reads, writes } from '../rig/load.ts';
import { RaftCluster } from '../rig/raft.ts';
import { SECRET_BODY, secretPath } from '../rig/secrets.ts';
import type { Server } from '../rig/server.ts';
import { BUSY_SECRETS_MAX, RATE_KEPT_MIN } from './recover.ts';

const PRELOAD = join(import.meta.dirname, '../rig/clock-preload.ts');
/** Shares of the tokens. No client runs in these stretches, so all CPU time is that of the expiry. */
const EARLY = { from: 0.05, to: 0.25 };
const LATE = { from: 0.75, to: 0.95 };
/** A turn of the clients ends early when this share has expired in it. */
const TURN_SHARE_MAX = 0.1;
/** A constant cost, within the noise of compactions. */
const COST_RATIO_MAX = 1.3;
const WARM_TURNS = 2;
const POLL_MS = 500;

export const expiry = measurement({
  about:
    'tokens expire at once on three Raft nodes: the cost of each, early and late, and the rate of clients',
  sizes: { tokens: 200_000, connections: 32, seconds: 6 },
  prepare: (run, { tokens }) => needBundledEtcd() && dataSet(run, tokens, 'tokens'),
  async measure(run, { tokens, connections, seconds }) {
    const clockFile = join(run.scratch, 'clock');
    const cluster = await RaftCluster.withSet(run, tokens, {
      layout: 'tokens',
      nodeFlags: ['--require', PRELOAD],
      env: { BENCH_CLOCK_FILE: clockFile },
    });
    const server = await cluster.active();
    const { client } = server;
    await client.many(BUSY_SECRETS_MAX, (n) => client.call('POST', secretPath(n), SECRET_BODY));
    const alone = (calls: readonly Call[], turns = 1) =>
      cluster.rateDuring({ calls, connections }, () => sleep(turns * seconds * 1000));
    const loads = [];
    for (const [name, callsOf] of Object.entries({ writes, reads })) {
      run.say(`warming up for ${name}`);
      const calls = callsOf(BUSY_SECRETS_MAX);
      await alone(calls, WARM_TURNS);
      loads.push({ name, calls, before: await alone(calls), during: 0 });
    }
    assert.equal(await removedOn(server), 0, 'tokens expired before their time');

    writeAtomically(clockFile, String(TOKEN_TTL_MS));
    const begun = performance.now();
    const costOf = async ({ from, to }: typeof EARLY) => {
      await watch(run, cluster, server, from * tokens);
      return watch(run, cluster, server, to * tokens);
    };
    const early = await costOf(EARLY);
    for (const load of loads) {
      let perSecond = 0;
      const turn = () =>
        cluster.rateDuring({ ...load, connections }, async () => {
          const end = (await removedOn(server)) + TURN_SHARE_MAX * tokens;
          ({ perSecond } = await watch(run, cluster, server, end, seconds));
        });
      // A warm-up turn, as the other side has before each of its turns.
      await turn();
      load.during = await turn();
      run.report({ name: `tokens removed, under ${load.name}`, unit: '/s', samples: [perSecond] });
    }
    const late = await costOf(LATE);
    assert(late.perSecond > 0 || run.tiny, 'the expiry ended before it could be timed: raise --tokens');
    const beside = (sample: number) => ({ name: 'early', samples: [sample] });
    run.report({
      name: 'CPU for a token, late',
      unit: 'µs',
      samples: [late.cpuUs],
      beside: beside(early.cpuUs),
      target: atMost(COST_RATIO_MAX, 'ratio'),
    });
    run.report({
      name: 'tokens removed, late',
      unit: '/s',
      samples: [late.perSecond],
      beside: beside(early.perSecond),
    });
    await watch(run, cluster, server, tokens);
    run.report({ name: 'until all are removed', unit: 's', samples: [(performance.now() - begun) / 1000] });
    const { keys } = (await client.json('GET', 'auth/token/accessors?list=true')).data;
    assert.equal(keys.length, 1, 'more than the root token is left');

    await cluster.untilIdle();
    for (const { name, calls, before, during } of loads) {
      // An idle request worker may have stopped meanwhile.
      await alone(calls);
      run.report({
        name: `${name} meanwhile`,
        unit: '/s',
        samples: [during],
        beside: { name: 'no expiry', samples: [(before + (await alone(calls))) / 2] },
        target: atLeast(RATE_KEPT_MIN, 'ratio'),
      });
    }
  },
});

function removedOn(server: Server): Promise<number> {
  return server.metric('vault_expire_lease_expiration');
}

/** The rate and cost of the expiry from now, until `total` tokens are removed or `secondsMax` have passed. */
async function watch(run: Run, cluster: RaftCluster, server: Server, total: number, secondsMax = Infinity) {
  const before = await removedOn(server);
  const [spent, begun] = [cluster.watchCpu(), performance.now()];
  for (;;) {
    await sleep(POLL_MS);
    const removed = await removedOn(server);
    const seconds = (performance.now() - begun) / 1000;
    if (removed < total && seconds < secondsMax) continue;
    const cost = { perSecond: (removed - before) / seconds, cpuUs: spent(Math.max(1, removed - before)) };
    run.say(`${removed} tokens removed, lately for ${Math.round(cost.cpuUs)} µs each`);
    return cost;
  }
}
