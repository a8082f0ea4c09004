/**
 * Opens the backup files that a request to list, load or restore refers to. A destination (a directory or bucket) may hold the
 * files of several lineages; a lineage is all clusters that descend from one initialization. A catalog works out what the files
 * of one lineage can restore.
 */
import type { Fields } from '@holdfast/api';
import type { BackupFiles } from '@holdfast/api/backup';
import type { sysBackupFiles, sysBackupLoad, sysBackupRestore } from '@holdfast/api/endpoints/sys-backup';
import { messageOf } from '@holdfast/api/values';
import { statusForFailure } from '../base/outage.ts';
import { mapPaced, paceOf } from '../base/pace.ts';
import { badRequest, Refusal } from '../base/refusal.ts';
import { createScope } from '../base/scope.ts';
import { rfc3339 } from '../base/time.ts';
import { Catalog, type RestorePlan } from './catalog.ts';
import { type BackupDeps, type Destination, requireBackupIo } from './deps.ts';
import { type BackupFile, indexOf, lineageOf, listFiles, type Tip } from './file-name.ts';
import type { ReadListener } from './fill.ts';
import { formatGap, missingText, partialRestoreHint } from './gap.ts';
import { parseMoment } from './moment.ts';
import { type Settings, urlOf } from './settings.ts';

export type SourceRequest = Fields<typeof sysBackupFiles>;
export type RestoreRequest = Fields<typeof sysBackupRestore>;
export type LoadRequest = Fields<typeof sysBackupLoad>;
type Choice = Pick<RestoreRequest, 'file' | 'time' | 'lineage' | 'force' | 'dry_run'>;

export type Source = {
  readonly settings: Settings;
  readonly destination: Destination;
  /** The files of every lineage, oldest first. */
  readonly files: readonly BackupFile[];
  readonly onRead?: ReadListener | undefined;
};

/** Runs `work` on a destination for a request. A failure becomes a Refusal with the destination's error. */
export async function atDestination<T>(
  deps: BackupDeps,
  settings: Settings,
  work: (destination: Destination) => Promise<T>,
  statusOf: (failure: unknown) => number = statusForFailure,
): Promise<T> {
  const edge = requireBackupIo(deps);
  try {
    return await work(await edge.destination(settings, createScope().signal));
  } catch (error) {
    throw new Refusal(statusOf(error), `cannot use ${urlOf(settings)}: ${messageOf(error)}`);
  }
}

export function openSource(deps: BackupDeps, settings: Settings): Promise<Source> {
  return atDestination(deps, settings, async (destination) => ({
    settings,
    destination,
    files: await listFiles(destination, settings.file_prefix, paceOf(deps.env), deps.env.clock.now()),
  }));
}

/** Builds the response that lists the files, the restorable periods, and the gaps between them. */
export async function describeFiles(
  deps: BackupDeps,
  source: Source,
  request: SourceRequest,
): Promise<BackupFiles> {
  const pace = paceOf(deps.env);
  const chosen = source.files.filter(
    ({ lineage }) => !request.lineage || lineage === request.lineage.toLowerCase(),
  );
  // The files of one cluster must not cover the gap of another.
  const catalogs = new Map<string, Catalog>();
  for (const lineage of new Set(chosen.map((file) => file.lineage)))
    catalogs.set(lineage, await catalogOf(deps, source, lineage));
  const files = await mapPaced(chosen, pace, (file): BackupFiles['files'][number] => ({
    name: file.name,
    kind: file.from === undefined ? 'full' : 'increment',
    time: rfc3339(file.time),
    index: indexOf(file.to),
    bytes: file.bytes,
    lineage: file.lineage,
    restorable: catalogs.get(file.lineage)?.isRestorable(file) === true,
  }));
  const ofEach = <T>(items: (catalog: Catalog) => readonly T[]) =>
    [...catalogs].flatMap(([lineage, catalog]) => items(catalog).map((item) => ({ ...item, lineage })));
  return {
    url: urlOf(source.settings),
    windows: ofEach((catalog) => catalog.windows()),
    gaps: ofEach((catalog) => catalog.gaps().map(formatGap)),
    files,
  };
}

/**
 * Plans the restore that a request asks for. `stored` is the newest state that this cluster knows it stored there: the files
 * alone do not show a missing last one.
 */
export async function planRestore(
  deps: BackupDeps,
  source: Source,
  request: Choice,
  stored: Tip | undefined,
): Promise<RestorePlan> {
  if (request.file && request.time) throw badRequest('give either time or file');
  const file = source.files.find(({ name }) => name === request.file);
  if (request.file && file === undefined)
    throw badRequest(`${urlOf(source.settings)} contains no backup file with this name`);
  const own = lineageOf(deps.barrier);
  const lineage = file?.lineage ?? chosenLineage(source, request, own);
  if (lineage !== own && !request.force && !request.dry_run) {
    throw badRequest(
      'the backup has other unseal keys than this server: restore it with force, which replaces all data here, then unseal with the keys of the backup',
    );
  }
  const catalog = await catalogOf(deps, source, lineage);
  if (file !== undefined) return catalog.planOfFile(file);
  const moment = parseMoment(request.time);
  const plan = catalog.planFor(moment);
  const isCutShort = stored !== undefined && stored.time > plan.restoredTo && !catalog.has(stored.to);
  if (moment === undefined && lineage === own && isCutShort) {
    const hint = partialRestoreHint(plan.incrementals.at(-1) ?? plan.full);
    throw badRequest(`the backup has a gap at its end: ${missingText(stored)}${hint}`);
  }
  return plan;
}

export function catalogOf({ env }: BackupDeps, { files }: Source, lineage: string): Promise<Catalog> {
  return Catalog.of(
    files.filter((file) => file.lineage === lineage),
    paceOf(env),
  );
}

function chosenLineage({ settings, files }: Source, request: Choice, own: string): string {
  const newest = new Map(files.map(({ lineage, time }) => [lineage, time]));
  const [first] = newest.keys();
  if (first === undefined) {
    throw badRequest(`${urlOf(settings)} contains no backup with the file_prefix "${settings.file_prefix}"`);
  }
  const obvious = newest.size === 1 ? first : request.force ? '' : own;
  const lineage = request.lineage?.toLowerCase() || obvious;
  if (newest.has(lineage)) return lineage;
  const choices = [...newest].map(
    ([id, time]) => `${id} (${id === own ? 'this cluster, ' : ''}until ${rfc3339(time)})`,
  );
  throw badRequest(`choose the lineage to restore; the destination contains ${choices.join(', ')}`);
}
