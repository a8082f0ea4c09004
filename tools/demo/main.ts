/** `npm run demo`: DR replication between two clusters, an outage, a failover and a rejoin; or two regions. */
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { messageOf } from '@holdfast/api/values';
import { WitnessBucket } from '../../server/src/witness/testing/bucket.ts';
import { argumentsOf, type Command, wholeNumber, wrongArgument } from '../arguments.ts';
import { ClusterNode } from '../cluster/node.ts';
import { ROOT } from '../layers.ts';
import { createClusterA } from './cluster-a.ts';
import { createRegions, showRegions } from './regions.ts';
import { addData, drill, failOver, loseNode, rejoin, replicate, setUp, shutDown } from './scenes.ts';
import { Stage } from './stage.ts';
import { arm, loseSite, regainSite } from './witness.ts';

const COMMAND: Command = {
  name: 'demo',
  usage: `npm run demo -- [[--nodes N] [--witness] | --regions] [--keep]

Starts two clusters on this machine, enables DR replication, runs a drill, kills the primary, fails over with
"operator dr failover", rejoins the old primary with "operator dr follow", and cleans up.

  --nodes N  makes cluster A a Raft cluster of N nodes (3 or more) with auto-unseal, and kills its active node first.
             Needs etcd on the PATH; on Debian and Ubuntu the demo unpacks the package "etcd-server" if there is none
  --witness  shows automatic failover: a witness decides, a client carries on, and the old primary follows by itself
  --regions  shows performance replication instead: a secondary in another region, a filter, and a lost primary
  --keep     leaves both clusters running, and prints their addresses and credentials
  --help     this text`,
};

const {
  keep,
  regions,
  witness: isAutomatic,
  nodes: many,
} = argumentsOf(
  COMMAND,
  () =>
    parseArgs({
      options: {
        regions: { type: 'boolean', default: false },
        witness: { type: 'boolean', default: false },
        keep: { type: 'boolean', default: false },
        nodes: { type: 'string', default: '1' },
      },
    }).values,
);
const count = wholeNumber(COMMAND, 'nodes', many, 1);
if (regions && count > 1) wrongArgument(COMMAND, '--regions and --nodes exclude each other');
if (regions && isAutomatic) wrongArgument(COMMAND, '--regions and --witness exclude each other');

const folder = mkdtempSync(join(tmpdir(), 'holdfast-demo-'));
const stage = new Stage();
const nodes: ClusterNode[] = [];
const witness = isAutomatic ? await WitnessBucket.start() : undefined;

async function stopAll(): Promise<void> {
  await Promise.all(nodes.map((node) => node.stop('SIGKILL')));
  witness?.[Symbol.dispose]();
}

async function cleanUp(): Promise<void> {
  await stopAll();
  rmSync(folder, { recursive: true, force: true, maxRetries: 10 });
}

for (const signal of ['SIGINT', 'SIGTERM'] as const) {
  process.once(signal, () => {
    void cleanUp().then(() => process.exit(130));
  });
}

/** What `--keep` prints. `fronts` has one node of each cluster, the primary's first. */
type Kept = {
  readonly rootToken: string;
  readonly keys: readonly string[];
  readonly fronts: readonly ClusterNode[];
};

async function disasterRecovery(): Promise<Kept> {
  const extraConfig = witness?.stanza ?? '';
  const [a, ...standbys] = await createClusterA(folder, count, extraConfig);
  const b = await ClusterNode.create({ name: 'cluster-b', folder: join(folder, 'cluster-b'), extraConfig });
  nodes.push(b, a, ...standbys);
  const clusters = await setUp(stage, a, standbys, b);
  const appToken = await addData(stage, clusters);
  await loseNode(stage, clusters);
  await replicate(stage, clusters);
  await drill(stage, clusters, appToken);
  if (witness === undefined) {
    await failOver(stage, clusters, appToken);
    await rejoin(stage, clusters);
  } else {
    await arm(stage, clusters, witness);
    await loseSite(stage, clusters, appToken);
    await regainSite(stage, clusters);
  }
  if (!keep) await shutDown(clusters);
  return { ...clusters, fronts: [b, a] };
}

async function twoRegions(): Promise<Kept> {
  const fronts = await createRegions(folder);
  nodes.push(...fronts);
  return { ...(await showRegions(stage, ...fronts)), fronts };
}

try {
  // Clusters that are kept should serve the Web UI, whose files a server reads when it starts.
  if (keep && !existsSync(join(ROOT, 'web', 'dist', 'index.html'))) await import('../build.ts');
  const started = performance.now();
  const { rootToken, keys, fronts } = await (regions ? twoRegions() : disasterRecovery());
  stage.summary();
  console.log(`\n   The demo ran in ${((performance.now() - started) / 1000).toFixed(1)} s.`);
  if (keep) {
    console.log(`\n   Both clusters are still running. To use them:`);
    for (const node of nodes) {
      console.log(`     export VAULT_ADDR=${node.address} VAULT_CACERT=${node.tls.caFile}   # ${node.name}`);
    }
    console.log(`     export VAULT_TOKEN=${rootToken}`);
    console.log(
      `     bin/holdfast ${regions ? 'read sys/replication/performance/status' : 'operator dr status'}`,
    );
    for (const node of fronts) console.log(`     Web UI:      ${node.address}/ui/   # ${node.name}`);
    console.log(`     unseal keys: ${keys.join(' ')}`);
    const kill = `kill ${nodes.map((node) => node.pid).join(' ')}; rm -r ${folder}`;
    console.log(
      `     to stop:     ${witness ? 'press Ctrl-C; until then this process is the witness' : kill}`,
    );
    for (const node of nodes) node.release();
  } else {
    await cleanUp();
  }
} catch (failure) {
  console.error(`\ndemo: ${messageOf(failure)}`);
  console.error(`demo: logs of both clusters are kept in ${folder}`);
  await stopAll();
  process.exitCode = 1;
}
