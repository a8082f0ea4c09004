/**
 * The steps of `operator deploy up -rebuild` that restore a backup into an empty cluster, which takes the place of the lost
 * primary. Each function is idempotent, and throws `Pending` to be retried. `rebuild.requested` saves the point in time of a
 * restore request that may have succeeded, for a run that continues after an interruption.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import type { BackupRestored, BackupStatus } from '@holdfast/api/backup';
import type { AnyStatus } from '@holdfast/api/dr-status';
import type { Backup } from '@holdfast/server/deploy/description';
import { LAYOUT } from '@holdfast/server/deploy/layout';
import { DR_STATUS } from '../../../../../client/dr-status.ts';
import { Failure } from '../../../../../failure.ts';
import { byteSize } from '../../../raft/snapshot/one-file.ts';
import type { Cluster } from '../cluster.ts';
import { readOptional } from '../files.ts';
import { destinationIn } from '../rehearsals.ts';
import { enablePrimary } from '../replication.ts';
import { allowing, DR, hasStatus, Pending, reasonOf } from '../requests.ts';
import type { Run } from '../run.ts';
import type { Rebuild } from '../state.ts';
import { staleSharesHint } from '../stored-shares.ts';
import { collectKeyShares } from './credentials.ts';

const PROGRESS_MS = 10_000;

/** Returns the static seal keys of both sites, because either may have taken the backup. */
export function staticKeysOf({ options: { folder, description } }: Run): readonly string[] {
  return description.sites.flatMap(({ name }) => readOptional(folder, LAYOUT.sealKey(name))?.trim() || []);
}

/**
 * Restores the backup as of `time`, and waits until every node has the data. The root token of this run is added to the restored
 * data, so it is valid before and after.
 */
export async function restore(
  primary: Cluster,
  rebuild: Rebuild,
  backup: Backup['fields'],
  time: string,
): Promise<void> {
  const { run, state, site } = primary;
  if ((await primary.activeNode()).awaiting_data) {
    rebuild.time = time;
    // The restored cluster has another ID.
    delete state.clusterId;
    const { restored_to, notices } = await sendRestore(primary, rebuild, backup, time);
    rebuild.restoredTo = restored_to;
    rebuild.notices = notices;
    run.save();
  }
  if (rebuild.requested !== time)
    throw new Failure(
      1,
      `${site.name} is restored already, to ${rebuild.requested || 'the latest backup'}. Complete the rebuild without -time, and then use "${run.options.call.program} operator dr backup restore".`,
    );
  state.clusterId = await run.until(async () => {
    const nodes = await primary.nodes();
    await primary.unseal(nodes);
    const { cluster_id } = await primary.activeNode();
    if (!cluster_id || nodes.some((node) => node.awaiting_data || node.cluster_id !== cluster_id))
      throw new Pending(`not every node of ${site.name} has the restored data`);
    return cluster_id;
  });
}

async function sendRestore(
  primary: Cluster,
  rebuild: Rebuild,
  backup: Backup['fields'],
  time: string,
): Promise<BackupRestored> {
  const { run, keys } = primary;
  const body = {
    ...destinationIn(backup),
    force: true,
    time,
    lineage: run.options.lineage ?? '',
    root_token: keys.rootToken,
    static_keys: staticKeysOf(run),
    key_shares: run.keyShares ?? [],
  };
  const { address } = await primary.activeNode();
  const request = {
    address,
    path: `${DR}/backup/restore`,
    token: keys.rootToken,
    body,
    timeoutMs: Number.POSITIVE_INFINITY,
  };
  const earlier = rebuild.requested;
  rebuild.requested = time;
  run.save();
  const done = new AbortController();
  // The token is refused for a moment at the end, and the restore reports its own failures.
  const progress = showProgress(primary, done.signal).catch(() => undefined);
  try {
    return (await run.options.send<{ data: BackupRestored }>(request)).data;
  } catch (error) {
    if (!hasStatus(error, 400)) throw error;
    // The restore of an interrupted run may yet succeed.
    rebuild.requested = error.body.includes('is being restored') ? earlier : undefined;
    run.save();
    if (error.body.includes('is being restored')) throw new Pending(reasonOf(error));
    if (time !== '' && error.body.includes('no backup covers'))
      throw new Failure(2, `${error.message.trimEnd()}\n\nGive another -time, or -time=latest.`);
    if (error.body.includes('choose the lineage'))
      throw new Failure(
        2,
        `${error.message.trimEnd()}\n\nRun the command again with -lineage and one of these.`,
      );
    if (!error.body.includes('do not open the backup')) throw error;
    const hint = staleSharesHint(run);
    if (hint) throw new Failure(2, `${error.message.trimEnd()}\n\n${hint}`);
    if (run.keyShares !== undefined) throw error;
  } finally {
    done.abort();
    await progress;
  }
  await collectKeyShares(run);
  return sendRestore(primary, rebuild, backup, time);
}

async function showProgress(primary: Cluster, signal: AbortSignal): Promise<void> {
  for (;;) {
    await sleep(PROGRESS_MS, undefined, { signal });
    const { restoring } = await primary.read<BackupStatus>(`${DR}/backup/status`);
    if (restoring)
      primary.run.options.call.terminal.output(
        `  wait  read ${byteSize(restoring.done_bytes)} of ${byteSize(restoring.total_bytes)}`,
      );
  }
}

/**
 * Lets the restored cluster serve without the lost ones. It would otherwise wait for their write lease grants and synchronous
 * acknowledgements, or stay fenced by a failover that the witness has recorded.
 */
export async function serveAlone(primary: Cluster, rebuild: Rebuild): Promise<void> {
  const { run, site } = primary;
  const status = await primary.read<AnyStatus>(DR_STATUS);
  const names = run.options.description.sites.map(({ name }) => name);
  const own = status.secondaries?.filter(({ node_id }) => names.includes(node_id));
  if (own?.some(({ connection_status }) => connection_status === 'connected')) return;
  if (status.fenced && status.fenced.reported_by !== 'witness')
    throw new Failure(
      2,
      `${site.name} is fenced, because another cluster of its replication set has newer data or still serves: ${status.fenced.reason}`,
    );
  const auto = status.auto_failover?.mode === 'off' ? undefined : status.auto_failover;
  if (auto) {
    const { mode, delay, max_loss, ttl, cooldown, stop_reads, lossless_renewals } = auto;
    rebuild.failover = {
      mode,
      ...(status.fenced && { delay, max_loss, ttl, cooldown, stop_reads, lossless_renewals }),
    };
    run.save();
  }
  // The server refuses where there is nothing to suspend.
  const suspend = () => primary.send(`${DR}/safety/suspend`, {}).catch(allowing(400));
  if (!status.fenced) await suspend();
  if (status.fenced) {
    run.options.call.terminal.warn(
      `WARNING: The witness records a failover after the restored time. ${site.name} begins a new replication set, and will not fence a former host that starts again.`,
    );
    rebuild.leavesSet = true;
    run.save();
    await primary.send(`${DR}/primary/disable`, { force: true });
  } else if (status.mode === 'primary' && run.state.activationToken === undefined) {
    if (auto) await primary.send(`${DR}/auto-failover`, { mode: 'off' });
    for (const id of status.known_secondaries ?? [])
      if (names.includes(id)) await primary.send(`${DR}/primary/revoke-secondary`, { id });
  }
  // Leaving has made it a copy, which would neither back up nor rotate.
  if (rebuild.leavesSet) await primary.send(`${DR}/replace-original`, {});
  await enablePrimary(primary);
  await suspend();
}
