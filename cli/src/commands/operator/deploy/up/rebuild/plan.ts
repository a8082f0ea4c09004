/**
 * The steps of `operator deploy up -rebuild`. It rebuilds both sites from a backup (kind `restore`), one site from the other
 * (`site`), or single hosts from their site (`hosts`). The last argument of `steps.add` is the name and input under which a step's
 * completion is saved.
 */
import { backupFields } from '@holdfast/server/deploy/backup-block';
import { LAYOUT } from '@holdfast/server/deploy/layout';
import { Failure } from '../../../../../failure.ts';
import { createOnCallToken, onCallToken } from '../access.ts';
import type { Cluster } from '../cluster.ts';
import { readGenerated } from '../files.ts';
import { finish } from '../finish.ts';
import { awaitVoters, initialize, peersOf } from '../initialize.ts';
import { runDrill, scheduleBackup } from '../rehearsals.ts';
import { awaitSecondary, checkReadiness, enableSecondary, useWitness } from '../replication.ts';
import type { Run } from '../run.ts';
import type { Rebuild } from '../state.ts';
import { type Step, Steps } from '../steps.ts';
import { collectKeyShares } from './credentials.ts';
import { restore, serveAlone, staticKeysOf } from './restore.ts';

/** A plan that is being built. */
type Plan = {
  readonly steps: Steps;
  readonly primary: Cluster;
  readonly secondary: Cluster;
  readonly rebuild: Rebuild;
};

/** Builds the steps of a rebuild. Reads all inputs first, so that a missing one stops the run before its first change. */
export async function rebuildPlanOf(
  primary: Cluster,
  secondary: Cluster,
  rebuild: Rebuild,
  time: string,
): Promise<readonly Step[]> {
  const plan = { steps: new Steps(), primary, secondary, rebuild };
  if (primary.run.state.phase === 'revoking') addFinish(plan);
  else if (rebuild.kind === 'restore') await planRestore(plan, time);
  else if (rebuild.kind === 'site') await planSite(plan);
  else await planHosts(plan);
  return plan.steps.all();
}

/**
 * Returns the point in time to restore, or '' for the latest backup. Until a restore has been requested it records that in
 * `rebuild`, so that an interrupted run continues with it.
 */
export function chooseTime({ options }: Run, rebuild: Rebuild): string {
  const time = options.time ?? rebuild.requested ?? rebuild.time;
  if (time !== '' && rebuild.kind !== 'restore')
    throw new Failure(
      1,
      `-time needs both sites to be empty. To take a running cluster back in time, use "${options.call.program} operator dr backup restore".`,
    );
  if (rebuild.requested === undefined) rebuild.time = time;
  return time;
}

/** Both sites are empty: restores a backup in the first, and makes the second its DR secondary. */
async function planRestore(plan: Plan, time: string): Promise<void> {
  const { steps, primary, secondary, rebuild } = plan;
  const { run, site } = primary;
  const { description, folder, call } = run.options;
  const caPem = readGenerated(folder, LAYOUT.ca);
  const isBackupLocked = rebuild.restoredTo === undefined && staticKeysOf(run).length === 0;
  if (isBackupLocked || isShamir(primary) || isShamir(secondary)) await askForShares(run);
  const backup = backupFields(description, call.host.env);

  const { formed, voting } = addEmptyCluster(steps, primary, []);
  const restored = steps.add(
    `Restore ${time ? `the backup as of ${time}` : 'the latest backup'} in ${site.name}`,
    [voting],
    () => restore(primary, rebuild, backup, time),
    ['restore', time],
  );
  const alone = steps.add(`Make ${site.name} the DR primary, without the lost clusters`, [restored], () =>
    serveAlone(primary, rebuild),
  );
  const serves = steps.add('Check the on-call token, and replace it if it is not valid', [alone], () =>
    createOnCallToken(primary),
  );
  steps.add('Resume the backups, and verify a new one', [serves], () => scheduleBackup(primary, backup), [
    'backup',
    description.backup.fields,
  ]);
  // As in a first run, only the run that has initialized the first site continues.
  const empty = addEmptyCluster(steps, secondary, [formed]);
  addSecondary(plan, caPem, [serves, empty.voting]);
  addReadiness(plan);
  addFinish(plan);
}

/** One site is empty: makes it the DR secondary of the other. */
async function planSite(plan: Plan): Promise<void> {
  const { steps, primary, secondary } = plan;
  const caPem = readGenerated(primary.run.options.folder, LAYOUT.ca);
  if (isShamir(secondary)) await askForShares(primary.run);
  await addPeerReplacement(steps, primary);
  addSecondary(plan, caPem, [addEmptyCluster(steps, secondary, []).voting]);
  addReadiness(plan);
  addFinish(plan);
}

/** Both sites have their data: lets new hosts join, and removes the former ones. */
async function planHosts(plan: Plan): Promise<void> {
  const { steps, primary, secondary } = plan;
  if (isShamir(primary) || isShamir(secondary)) await askForShares(primary.run);
  await addPeerReplacement(steps, primary);
  await addPeerReplacement(steps, secondary);
  addReadiness(plan);
}

function isShamir({ site }: Cluster): boolean {
  return site.sealType === 'shamir';
}

async function askForShares(run: Run): Promise<void> {
  if (!run.options.isDryRun) await collectKeyShares(run);
}

function addEmptyCluster(steps: Steps, cluster: Cluster, after: readonly Step[]) {
  const { name, voters } = cluster.site;
  const formed = steps.add(`Form an empty cluster in ${name}`, after, () => initialize(cluster), [
    `init ${name}`,
  ]);
  const voting = steps.add(`Wait for its ${voters} voters in ${name}`, [formed], () => awaitVoters(cluster), [
    `voters ${name}`,
  ]);
  return { formed, voting };
}

async function addPeerReplacement(steps: Steps, cluster: Cluster): Promise<void> {
  const former = await cluster.run.until(() => formerPeersOf(cluster));
  const removal = former.length > 0 ? `, and remove the peer ${former.join(', ')}` : '';
  steps.add(`Wait until each host of ${cluster.site.name} is a voter${removal}`, [], () =>
    replacePeers(cluster, former),
  );
}

function addSecondary(
  { steps, primary, secondary, rebuild }: Plan,
  caPem: string,
  after: readonly Step[],
): void {
  const { name } = secondary.site;
  const follows = steps.add(
    `Make ${name} the DR secondary of ${primary.site.name}`,
    after,
    () => enableSecondary(primary, secondary, caPem),
    ['secondary'],
  );
  const synced = steps.add(`Wait until ${name} has the data, and all its nodes are unsealed`, [follows], () =>
    awaitSecondary(primary, secondary),
  );
  steps.add(`Run a drill on ${name}`, [synced], () => runDrill(secondary, []), ['drill']);
  if (primary.run.options.description.witness)
    steps.add(`Resume automatic failover with ${name}`, [synced], () =>
      useWitness(primary, secondary, rebuild.failover),
    );
}

function addReadiness({ steps, primary, secondary }: Plan): void {
  steps.add(`Check the readiness of ${secondary.site.name}`, steps.all(), () =>
    checkReadiness(primary, secondary),
  );
}

function addFinish({ steps, primary, secondary, rebuild }: Plan): void {
  const title =
    rebuild.kind === 'restore' ? 'Revoke the root token, and delete its copy' : 'Record the new cluster';
  steps.add(title, steps.all(), () => finish(primary, secondary));
}

/** Returns the Raft peers that the deployment description no longer names and that are down. Warns of those that still run. */
async function formerPeersOf(cluster: Cluster): Promise<readonly string[]> {
  const { run, site } = cluster;
  if (site.kubernetes) return [];
  const former = Object.entries(await peersOf(cluster, onCallToken(run))).filter(
    ([id]) => !site.hosts.includes(id),
  );
  for (const [id, { healthy }] of former)
    if (healthy)
      run.options.call.terminal.warn(
        `WARNING: ${id} is not described, but still runs in ${site.name}. Stop it, and run the command again to remove it.`,
      );
  return former.filter(([, { healthy }]) => !healthy).map(([id]) => id);
}

/** After hosts were replaced: waits until the site's hosts are voters, and then removes the `former` peers from Raft. */
async function replacePeers(cluster: Cluster, former: readonly string[]): Promise<void> {
  const token = onCallToken(cluster.run);
  await awaitVoters(cluster, token, former);
  const peers = await peersOf(cluster, token);
  for (const server_id of former)
    if (server_id in peers) await cluster.send('sys/storage/raft/remove-peer', { server_id }, token);
}
