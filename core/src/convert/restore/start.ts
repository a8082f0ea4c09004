/**
 * Starts the restore of a Vault or OpenBao snapshot, or its dry run. Both receive the snapshot, collect its keys, and convert it
 * into scratch storage. A blocker is an entry that cannot be converted, and stops the restore. With `keepsClosed`, such entries
 * are kept in a disabled form instead.
 */

import type { ConversionFinding, ConversionReport } from '@holdfast/api/conversion-report';
import { messageOf } from '@holdfast/api/values';
import type { Log } from '../../base/env.ts';
import { withDeadline } from '../../base/scope.ts';
import { listAuditEntries } from '../../model/audit/table.ts';
import { catalogEntries } from '../../model/mounts/external-plugins.ts';
import type { ConversionRequest } from '../../requests/kernel/conversions.ts';
import type { Conversion } from '../run/conversion.ts';
import { Exclusions } from '../run/exclusions.ts';
import { openConversion } from '../run/open.ts';
import { receiveSnapshot } from '../source/snapshot.ts';
import { CONVERTED_PERCENT, restoreConverted } from './converted.ts';
import type { JobDeps } from './deps.ts';
import { Job } from './job.ts';
import { mustHaveNoOlderNode } from './older-nodes.ts';
import { SourceKeys } from './source-keys.ts';
import { pathsOf, TEXT } from './texts.ts';

const NOTHING = async () => undefined;

const OPEN_MS_MAX = 10_000;

/** Writes a conversion report to the server log, so that it survives even if it cannot be stored. */
function logReport(
  log: Log,
  { product, converted, mounts, blockers, notes, exclusions, closed }: ConversionReport,
): void {
  log.write('info', 'read the snapshot', { product, converted, blockers: blockers.length });
  for (const mount of mounts) log.write('info', 'read a mount', mount);
  for (const exclusion of exclusions) log.write('info', 'excluded', exclusion);
  for (const note of notes)
    log.write('info', 'differs from the source', { paths: pathsOf(note), reason: note.text });
  for (const one of closed?.findings ?? [])
    log.write('warn', 'kept closed', { paths: pathsOf(one), reason: one.text });
  for (const one of blockers)
    log.write('warn', 'cannot be converted', { paths: pathsOf(one), reason: one.text });
}

export function startJob(deps: JobDeps, request: ConversionRequest): Job {
  const job = new Job(deps.core.env, request.isDryRun);
  void job.run(() => work(deps, job, request));
  return job;
}

/**
 * Returns a blocker for each audit device, or none if at least one opens. The devices keep the paths and addresses of the original
 * hosts, and if none opens here, the cluster would serve nothing.
 */
async function auditBlockers(
  { core, openAuditDevice }: JobDeps,
  conversion: Conversion,
): Promise<readonly ConversionFinding[]> {
  const blockers: ConversionFinding[] = [];
  for (const { path, type, options } of await listAuditEntries(conversion)) {
    try {
      const open = () => openAuditDevice(type, options).then((device) => device.close());
      await withDeadline(core.env.timers, OPEN_MS_MAX, 'it did not open in time', open);
      return [];
    } catch (error) {
      blockers.push({ text: TEXT.auditFails(messageOf(error)), count: 1, paths: [`sys/audit/${path}`] });
    }
  }
  return blockers;
}

async function work(
  deps: JobDeps,
  job: Job,
  { file, exclude, keepsClosed = false, replacesOriginal, order }: ConversionRequest,
): Promise<void> {
  const { core, edge } = deps;
  const { env, config } = core;
  const { signal } = job;
  mustHaveNoOlderNode(deps.otherNodes());
  const exclusions = new Exclusions(exclude);
  await using cleanup = new AsyncDisposableStack();
  const snapshot = cleanup.adopt(await receiveSnapshot({ env, edge }, file, { signal }), (it) =>
    it.discard(),
  );
  const { entries, bytes, seal } = snapshot;
  job.log.write('info', 'received a Vault or OpenBao snapshot', { entries, bytes, seal: seal.type });
  const wrappers = deps.seals?.wrappers ?? [];
  const keys = new SourceKeys({
    env,
    snapshot,
    wrappers,
    signal,
    isExcluded: (path) => exclusions.find(path.replace(/\/$/, '')) !== undefined,
  });
  cleanup.defer(() => keys.close());
  await keys.tryAutoSeal();

  const convert = async (percentMax: number) => {
    const scratch = cleanup.adopt(await edge.scratch(bytes, 'rows'), (it) => it.discard());
    const conversion = await openConversion({ env, config, scratch: scratch.engine, isIncremental: false });
    cleanup.defer(() => conversion.close());
    const source = keys.source();
    const progress = (done: number) => job.advance(percentMax * Math.min(1, done / entries));
    const report = await conversion.convert({
      source,
      takenAt: source.takenAt,
      exclude,
      keepsClosed,
      plugins: { registered: await core.barrier.read(catalogEntries), files: deps.pluginFiles },
      signal,
      progress,
    });
    const blockers = [...report.blockers, ...(await auditBlockers(deps, conversion))];
    job.report = withReplicationNote(deps, { ...report, blockers });
    logReport(job.log, job.report);
    return conversion;
  };

  if (job.isDryRun) {
    await job.collect(seal, keys, { begin: NOTHING, changed: NOTHING });
    await convert(100);
    return;
  }
  await restoreConverted(deps, job, {
    replacesOriginal,
    order,
    snapshot,
    keys,
    convert: () => convert(CONVERTED_PERCENT),
    discard: () => cleanup.disposeAsync(),
  });
}

function withReplicationNote({ core: { replication } }: JobDeps, report: ConversionReport): ConversionReport {
  if (replication.drMode() === 'disabled' && replication.performance.mode() === 'disabled') return report;
  return {
    ...report,
    notes: [{ text: TEXT.leavesSet, count: 1, paths: ['sys/replication/'] }, ...report.notes],
  };
}
