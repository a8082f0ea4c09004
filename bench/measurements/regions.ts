/** A performance secondary: local requests beside its primary's, forwarded writes, its initial sync, and the cost of a filter change. */

import { setTimeout as sleep } from 'node:timers/promises';
import { until } from '../../tools/cluster/node.ts';
import { needBundledEtcd } from '../../tools/need.ts';
import { chosen, measurement, type Run } from '../measurement.ts';
import { atLeast, atMost, median } from '../results/figure.ts';
import { freshSite } from '../rig/backlog.ts';
import { contest } from '../rig/contest.ts';
import { dataSet, serverWithSet } from '../rig/data-set.ts';
import { load, reads } from '../rig/load.ts';
import { RaftCluster, raftOptions } from '../rig/raft.ts';
import { LOGIN_PATH, PERFORMANCE, Regions, SECONDARY_ID, statusOf } from '../rig/regions.ts';
import { freshSecondary } from '../rig/replication.ts';
import { SECRET_BODY, secretName, secretPath } from '../rig/secrets.ts';
import { Server } from '../rig/server.ts';
import { alternate, secondsOf } from '../rig/turns.ts';
import { watchCpu } from '../rig/usage.ts';
import { nodeWithSet } from './raft.ts';

const ROUND_TRIP_MS = 50;
const WRITES_PER_TURN = 20;
const PROBE_PAUSE_MS = 50;
const FILTER_PATH = `${PERFORMANCE}/primary/paths-filter/${SECONDARY_ID}`;

export const regions = measurement({
  about: 'reads and logins on a performance secondary beside its primary, and forwarded writes at 50 ms',
  sizes: { secrets: 2000, connections: 32, seconds: 2, rounds: 3 },
  async measure(run, { secrets, connections, seconds, rounds }) {
    const set = await Regions.around(run, await Server.withSecrets(run, secrets));
    const { primary, link } = set;
    const secondary = await set.join(await Server.fresh(run, 'secondary'));
    link.both({ delayMs: ROUND_TRIP_MS / 2 });
    const cases = [
      { name: 'KV read', calls: reads(secrets) },
      { name: 'AppRole login', calls: [{ path: LOGIN_PATH, body: set.login }] },
    ];
    for (const { name, calls } of chosen(run, cases)) {
      const on = (server: Server) => async () => {
        const served = await load(run, server, { calls, connections, seconds });
        // The audit device is replicated, so both clusters write the primary's file.
        primary.dropAuditLines();
        return served;
      };
      const other = { name: 'the primary', turn: on(primary) };
      await contest(run, { name, rounds, ours: on(secondary), other, target: atLeast(0.9, 'ratio') });
    }
    const write = async () => {
      link.both({ delayMs: 0 });
      const nearbyMs = await writeMs(secondary);
      link.both({ delayMs: ROUND_TRIP_MS / 2 });
      const ms = await writeMs(secondary);
      return { ms, roundTrips: (ms - nearbyMs) / ROUND_TRIP_MS };
    };
    const direct = { name: 'the primary', turn: async () => ({ ms: await writeMs(primary) }) };
    const tell = await alternate(run, rounds, write, direct);
    tell('ms', 'forwarded KV write, p50', 'ms');
    tell('roundTrips', 'what the distance adds to it', 'round trips', atMost(1.2));
  },
});

export const regionSync = measurement({
  about: 'the initial sync of a performance secondary, while a client writes on the primary',
  sizes: { secrets: 200_000, keys: 1000 },
  prepare: (run, { secrets }) => needBundledEtcd() && dataSet(run, secrets),
  async measure(run, { secrets, keys }) {
    const cases = [
      { name: 'single nodes', sites: singleNodes, denied: undefined },
      { name: 'small mount filtered', sites: singleNodes, denied: 'small/' },
      { name: 'large mount filtered', sites: singleNodes, denied: 'secret/' },
      { name: 'three Raft nodes a site', sites: raftSites, denied: undefined },
    ];
    for (const { name, sites, denied } of chosen(run, cases)) {
      const { primary, secondary, all } = await sites(run, secrets);
      const set = await Regions.around(run, primary);
      const { client } = primary;
      await client.call('POST', 'sys/mounts/small', { type: 'kv-v2' });
      await client.many(keys, (n) => client.call('POST', `small/data/${n}`, SECRET_BODY));
      if (denied !== undefined) await client.call('POST', FILTER_PATH, { mode: 'deny', paths: [denied] });
      const tell = await alternate(run, 1, () => timeSync(set, secondary));
      tell('seconds', `${name}: until it streams`, 's', secrets <= 200_000 ? atMost(30) : undefined);
      tell('primaryCpuS', `${name}: primary's CPU`, 's');
      tell('secondaryCpuS', `${name}: secondary's CPU`, 's');
      tell('writeMs', `${name}: write on the primary, p50`, 'ms');
      tell('slowestWriteMs', `${name}: slowest write`, 'ms');
      await secondary.client.call('GET', denied === 'secret/' ? 'small/data/0' : secretPath(secrets - 1));
      await Promise.all(all.map((server) => server[Symbol.asyncDispose]()));
    }
  },
});

export const filterChange = measurement({
  about: 'the traffic of a filter change that adds 1,000 secrets, beside that of the initial sync',
  sizes: { secrets: 200_000, keys: 1000 },
  prepare: (run, { secrets }) => dataSet(run, secrets),
  async measure(run, { secrets, keys }) {
    const primary = await serverWithSet(run, 'primary', secrets);
    await primary.open();
    const set = await Regions.around(run, primary);
    const { client } = primary;
    const added = (n: number) => `added/data/${secretName(n, 'folders')}`;
    await client.call('POST', 'sys/mounts/added', { type: 'kv-v2' });
    await client.many(keys, (n) => client.call('POST', added(n), SECRET_BODY));
    await client.call('POST', FILTER_PATH, { mode: 'deny', paths: ['added/'] });
    run.say('the initial sync');
    const begun = performance.now();
    const secondary = await set.join(await Server.fresh(run, 'secondary'));
    const initial = { bytes: set.link.happened.bytes, seconds: (performance.now() - begun) / 1000 };
    const { node, keys: theirs } = secondary;
    const seconds = await secondsOf(async () => {
      await client.call('DELETE', FILTER_PATH);
      const isThere = async () => (await node.call('GET', added(0), undefined, theirs)).status === 200;
      await until('the mount appears', isThere);
    });
    const bytes = set.link.happened.bytes - initial.bytes;
    await secondary.client.many(keys, (n) => secondary.client.call('GET', added(n)));
    const beside = (sample: number) => ({ name: 'the initial sync', samples: [sample] });
    run.report({ name: 'traffic', unit: 'MB', samples: [bytes / 1e6], beside: beside(initial.bytes / 1e6) });
    run.report({
      name: 'traffic per secret',
      unit: 'bytes',
      samples: [bytes / keys],
      beside: beside(initial.bytes / secrets),
    });
    run.report({
      name: 'until the mount is served',
      unit: 's',
      samples: [seconds],
      beside: beside(initial.seconds),
    });
  },
});

async function singleNodes(run: Run, secrets: number) {
  const primary = await serverWithSet(run, 'primary', secrets);
  const [secondary] = await Promise.all([freshSecondary(run), primary.open()]);
  return { primary, secondary, all: [primary, secondary] };
}

async function raftSites(run: Run, secrets: number) {
  const first = await RaftCluster.around(run, await nodeWithSet(run, secrets), raftOptions(run));
  const second = await freshSite(run);
  return {
    primary: await first.active(),
    secondary: await second.active(),
    all: [...first.servers, ...second.servers],
  };
}

/** Times the initial sync, and how long the secondary takes to apply all concurrent writes. The writes stop when the sync ends. */
async function timeSync(set: Regions, secondary: Server) {
  const { primary } = set;
  const cpuUs = { primary: watchCpu(primary.pid), secondary: watchCpu(secondary.pid) };
  const writesMs: number[] = [];
  const write = async () => {
    while ((await statusOf(secondary)).mode !== 'secondary') {
      const path = secretPath(writesMs.length);
      writesMs.push(1000 * (await secondsOf(() => primary.client.call('POST', path, SECRET_BODY))));
      await sleep(PROBE_PAUSE_MS);
    }
  };
  const seconds = await secondsOf(() => Promise.all([set.join(secondary), write()]));
  return {
    seconds,
    primaryCpuS: cpuUs.primary(1) / 1e6,
    secondaryCpuS: cpuUs.secondary(1) / 1e6,
    writeMs: median(writesMs),
    slowestWriteMs: Math.max(...writesMs),
  };
}

/** The median time of a write. Each is read back at once from the same server. */
async function writeMs({ client }: Server): Promise<number> {
  const samples: number[] = [];
  while (samples.length < WRITES_PER_TURN) {
    const begun = performance.now();
    const written = await client.json('POST', secretPath(0), SECRET_BODY);
    samples.push(performance.now() - begun);
    const read = await client.json('GET', secretPath(0));
    if (read.data.metadata.version !== written.data.version)
      throw new Error('a writer did not read its own write');
  }
  return median(samples);
}
