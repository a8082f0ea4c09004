/**
 * Starts the restore of a Vault or OpenBao snapshot, or its dry run. Both receive the snapshot, collect its keys, and convert it
 * into scratch storage. A blocker is an entry that cannot be converted, and stops the restore. With `keepsClosed`, such entries
 * are kept in a disabled form instead.
 */
import type { ConversionReport } from '@holdfast/api/conversion-report';
import { catalogEntries } from '../../model/mounts/external-plugins.ts';
import type { ConversionRequest } from '../../requests/kernel/conversions.ts';
import { Exclusions } from '../run/exclusions.ts';
import { openConversion } from '../run/open.ts';
import { receiveSnapshot } from '../source/snapshot.ts';
import { auditBlockers } from './audit-check.ts';
import type { JobDeps } from './deps.ts';
import { Job } from './job.ts';
import { mustHaveNoOlderNode } from './older-nodes.ts';
import { CONVERTED_PERCENT, Replacement } from './replacement.ts';
import { logReport } from './report-log.ts';
import { SourceKeys } from './source-keys.ts';
import { TEXT } from './texts.ts';

const NOTHING = async () => undefined;

export function startJob(deps: JobDeps, request: ConversionRequest): Job {
  const job = new Job(deps.core.env, request.isDryRun);
  void job.run(() => work(deps, job, request));
  return job;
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
  await new Replacement(deps, job).run({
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
