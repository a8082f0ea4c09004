/**
 * The steps of `operator deploy up -rebuild`. It rebuilds both sites from a backup (kind `restore`), one site from the other
 * (`site`), or single hosts from their site (`hosts`). `rebuild.requested` is the point in time of a restore that an earlier run
 * has already sent. The last argument of `steps.add` is the name and input under which a step's completion is saved.
 */
import { backupFields } from '@holdfast/server/deploy/backup-block';
import { LAYOUT } from '@holdfast/server/deploy/layout';
import { Failure } from '../../../../../failure.ts';
import { createOnCallToken } from '../access.ts';
import type { Cluster } from '../cluster.ts';
import { readGenerated } from '../files.ts';
import { finish } from '../finish.ts';
import { awaitVoters, initialize } from '../initialize.ts';
import { runDrill, scheduleBackup } from '../rehearsals.ts';
import { awaitSecondary, checkReadiness, enableSecondary, useWitness } from '../replication.ts';
import type { Rebuild } from '../state.ts';
import { type Step, Steps } from '../steps.ts';
import { collectKeyShares } from './credentials.ts';
import { formerPeersOf, replacePeers } from './peers.ts';
import { restore, serveAlone, staticKeysOf } from './restore.ts';

/** Builds the steps of a rebuild. Reads all inputs first, so that a missing one stops the run before its first change. */
export async function rebuildPlanOf(
  primary: Cluster,
  secondary: Cluster,
  rebuild: Rebuild,
): Promise<readonly Step[]> {
  const { run } = primary;
  const { description, folder, call, isDryRun } = run.options;
  const [a, b] = [primary.site.name, secondary.site.name];
  const time = run.options.time ?? rebuild.requested ?? rebuild.time;
  if (time !== '' && rebuild.kind !== 'restore')
    throw new Failure(
      1,
      `-time needs both sites to be empty. To take a running cluster back in time, use "${call.program} operator dr backup restore".`,
    );
  if (rebuild.requested === undefined) rebuild.time = time;
  const steps = new Steps();
  const last = () =>
    steps.add(
      rebuild.kind === 'restore' ? 'Revoke the root token, and delete its copy' : 'Record the new cluster',
      steps.all(),
      () => finish(primary, secondary),
    );
  if (run.state.phase === 'revoking') return [last()];

  const caPem = readGenerated(folder, LAYOUT.ca);
  const restores = rebuild.kind === 'restore';
  const unsealed = [primary, secondary].filter(({ holdsData }) => !holdsData || rebuild.kind === 'hosts');
  const needsShares =
    unsealed.some(({ site }) => site.sealType === 'shamir') ||
    (restores && rebuild.restoredTo === undefined && staticKeysOf(run).length === 0);
  if (needsShares && !isDryRun) await collectKeyShares(run);

  const prepare = (cluster: Cluster, after: readonly Step[]) => {
    const { name, voters } = cluster.site;
    const formed = steps.add(`Form an empty cluster in ${name}`, after, () => initialize(cluster), [
      `init ${name}`,
    ]);
    return steps.add(`Wait for its ${voters} voters in ${name}`, [formed], () => awaitVoters(cluster), [
      `voters ${name}`,
    ]);
  };
  for (const cluster of [primary, secondary].filter(({ holdsData }) => holdsData)) {
    const former = await run.until(() => formerPeersOf(cluster));
    const removal = former.length > 0 ? `, and remove the peer ${former.join(', ')}` : '';
    steps.add(`Wait until each host of ${cluster.site.name} is a voter${removal}`, [], () =>
      replacePeers(cluster, former),
    );
  }
  let serves: readonly Step[] = [];
  if (restores) {
    const backup = backupFields(description, call.host.env);
    const restored = steps.add(
      `Restore ${time ? `the backup as of ${time}` : 'the latest backup'} in ${a}`,
      [prepare(primary, [])],
      () => restore(primary, rebuild, backup, time),
      ['restore', time],
    );
    const alone = steps.add(`Make ${a} the DR primary, without the lost clusters`, [restored], () =>
      serveAlone(primary, rebuild),
    );
    serves = [
      steps.add('Check the on-call token, and replace it if it is not valid', [alone], () =>
        createOnCallToken(primary),
      ),
    ];
    steps.add('Resume the backups, and verify a new one', serves, () => scheduleBackup(primary, backup), [
      'backup',
      description.backup.fields,
    ]);
  }
  if (rebuild.kind !== 'hosts') {
    // As in a first run, only the run that has initialized the first site continues.
    const empty = prepare(secondary, steps.all().slice(0, restores ? 1 : 0));
    const follows = steps.add(
      `Make ${b} the DR secondary of ${a}`,
      [...serves, empty],
      () => enableSecondary(primary, secondary, caPem),
      ['secondary'],
    );
    const synced = steps.add(`Wait until ${b} has the data, and all its nodes are unsealed`, [follows], () =>
      awaitSecondary(primary, secondary),
    );
    steps.add(`Run a drill on ${b}`, [synced], () => runDrill(secondary, []), ['drill']);
    if (description.witness)
      steps.add(`Resume automatic failover with ${b}`, [synced], () =>
        useWitness(primary, secondary, rebuild.failover),
      );
  }
  steps.add(`Check the readiness of ${b}`, steps.all(), () => checkReadiness(primary, secondary));
  if (rebuild.kind !== 'hosts') last();
  return steps.all();
}
