/**
 * Opens the backup files that a request to list, load or restore refers to. A destination (a directory or bucket) may hold the
 * files of several histories (history.ts), also of several lineages; a lineage is all clusters that descend from one
 * initialization. A catalog works out what the files of one history can restore.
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
import { type BackupFile, fileNameParser, indexOf, type Tip } from './file-name.ts';
import type { ReadListener } from './fill.ts';
import { formatGap, missingText, partialRestoreHint } from './gap.ts';
import { ancestryOf, currentBranch, type History, otherHistories, ownFiles } from './history.ts';
import { Listing, type ListOptions } from './listing.ts';
import { isWithin } from './merge-plan.ts';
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

/** Runs `work` on a destination for a request, with the earlier versions of its files if `withVersions`. A failure becomes a Refusal with the destination's error. */
export async function atDestination<T>(
  deps: BackupDeps,
  settings: Settings,
  work: (destination: Destination) => Promise<T>,
  statusOf: (failure: unknown) => number = statusForFailure,
  withVersions = false,
): Promise<T> {
  const edge = requireBackupIo(deps);
  try {
    return await work(await edge.destination(settings, createScope().signal, withVersions));
  } catch (error) {
    throw new Refusal(statusOf(error), `cannot use ${urlOf(settings)}: ${messageOf(error)}`);
  }
}

export function openSource(deps: BackupDeps, settings: Settings, options?: ListOptions): Promise<Source> {
  const open = async (destination: Destination) => {
    const { files } = await new Listing(deps.env, settings.file_prefix).read(destination, options);
    return { settings, destination, files };
  };
  return atDestination(deps, settings, open, statusForFailure, true);
}

/** Tells the operator that a plan reads files which are no longer at the destination as they were written. */
export function versionWarnings({ full, incrementals }: RestorePlan): readonly string[] {
  const count = [full, ...incrementals].filter(({ versions }) => versions).length;
  if (count === 0) return [];
  return [
    `Files that were overwritten or deleted in the bucket: ${count} of ${1 + incrementals.length}. Their intact earlier versions are used. Unless they had expired, find out who has changed them.`,
  ];
}

/** Adds to a refusal about missing or damaged files that the bucket may still have earlier versions. */
export function withVersionsHint({ destination: { versionsError } }: Source, error: unknown): unknown {
  const isAboutFiles =
    error instanceof Refusal && /no (?:full )?backup|a gap|^\S+\.(?:snap|inc): /.test(error.message);
  if (!isAboutFiles || !versionsError) return error;
  return new Refusal(
    error.status,
    `${error.message}. If the bucket keeps earlier versions of its files, allow s3:ListBucketVersions and s3:GetObjectVersion: ${versionsError}`,
  );
}

/** Builds the response that lists the files, the restorable periods, and the gaps between them. */
export async function describeFiles(
  deps: BackupDeps,
  source: Source,
  request: SourceRequest,
): Promise<BackupFiles> {
  const pace = paceOf(deps.env);
  const own = ownHistory(deps, source);
  const all = [own, ...otherHistories(source.files, own.files, own.lineage)];
  // The files of one cluster must not cover the gap of another.
  const catalogs = new Map<string, Catalog>();
  const listedIn = new Map<string, string>();
  for (const history of request.lineage ? all.filter(isNamedBy(request.lineage, own)) : all) {
    catalogs.set(history.id, await catalogOf(deps, history));
    for (const { name } of history.files) if (!listedIn.has(name)) listedIn.set(name, history.id);
  }
  const chosen = source.files.filter(({ name }) => listedIn.has(name));
  const files = await mapPaced(chosen, pace, (file): BackupFiles['files'][number] => {
    const lineage = listedIn.get(file.name) ?? file.lineage;
    return {
      name: file.name,
      kind: file.from === undefined ? 'full' : 'increment',
      time: rfc3339(file.time),
      index: indexOf(file.to),
      bytes: file.bytes,
      lineage,
      restorable: catalogs.get(lineage)?.isRestorable(file) === true,
      ...(file.versions && { earlier_version: true }),
    };
  });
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
  const listed = source.files.find(({ name }) => name === request.file);
  // An incremental backup may have been merged since its name was shown.
  const merged = listed
    ? undefined
    : fileNameParser(source.settings.file_prefix)({ name: request.file ?? '', bytes: 0 });
  const file = listed ?? source.files.find((one) => merged !== undefined && isWithin(merged, one));
  if (request.file && file === undefined)
    throw badRequest(`${urlOf(source.settings)} contains no backup file with this name`);
  const own = ownHistory(deps, source);
  const all = [own, ...otherHistories(source.files, own.files, own.lineage)].filter(
    ({ files }) => files.length > 0,
  );
  const history =
    all.find(({ files }) => files.some(({ name }) => name === file?.name)) ??
    chosenHistory(source, request, all, own);
  if (history.lineage !== own.lineage && !request.force && !request.dry_run) {
    throw badRequest(
      'the backup has other unseal keys than this server: restore it with force, which replaces all data here, then unseal with the keys of the backup',
    );
  }
  const catalog = await catalogOf(deps, history);
  if (file !== undefined) {
    if (merged === undefined) return catalog.planOfFile(file);
    return { ...catalog.planThrough(file), until: merged.to, restoredTo: Math.min(merged.time, file.time) };
  }
  const moment = parseMoment(request.time);
  const plan = catalog.planFor(moment);
  const isCutShort = stored !== undefined && stored.time > plan.restoredTo && !catalog.has(stored.to);
  if (moment === undefined && history === own && isCutShort) {
    const hint = partialRestoreHint(plan.incrementals.at(-1) ?? plan.full);
    throw badRequest(`the backup has a gap at its end: ${missingText(stored)}${hint}`);
  }
  const rivals = all.filter((other) => other !== history && other.lineage === history.lineage);
  if (history === own || request.lineage || rivals.length === 0) return plan;
  const choice = `The destination has the backups of clusters that both served. This is ${describe(history, own)}, which took over last. To restore another, give its lineage: ${rivals.map((rival) => describe(rival, own)).join(', ')}.`;
  return { ...plan, choice };
}

export function ownHistory({ barrier }: BackupDeps, { files }: Source): History {
  const ancestry = ancestryOf(barrier);
  return { id: currentBranch(ancestry).history, lineage: ancestry.lineage, files: ownFiles(files, ancestry) };
}

export function catalogOf({ env }: BackupDeps, { files }: History): Promise<Catalog> {
  return Catalog.of(files, paceOf(env));
}

function isNamedBy(given: string, own: History): (history: History) => boolean {
  const id = given.toLowerCase();
  return (history) => history.id === id || (history === own && id === own.lineage);
}

/** Chooses among `all` histories that have files. Throws Refusal 400 if the operator has to. */
function chosenHistory(
  { settings }: Source,
  request: Choice,
  all: readonly History[],
  own: History,
): History {
  if (all.length === 0) {
    throw badRequest(`${urlOf(settings)} contains no backup with the file_prefix "${settings.file_prefix}"`);
  }
  const chosen = request.lineage
    ? all.find(isNamedBy(request.lineage, own))
    : (obviousHistory(all, own, request.force) ??
      obviousHistory(all.filter(hasCurrentFile), own, request.force));
  if (chosen !== undefined) return chosen;
  throw badRequest(
    `choose the lineage to restore; the destination contains ${all.map((history) => describe(history, own)).join(', ')}`,
  );
}

/**
 * A cluster means its own history, unless it is asked to replace its keys while there are unrelated ones. A new server takes the
 * only history, or that of a cluster which took over from all the others and outlived them.
 */
function obviousHistory(all: readonly History[], own: History, force: boolean): History | undefined {
  const [first, ...others] = all;
  if (all.some(({ lineage }) => lineage === own.lineage))
    return first === own && (!force || others.every(({ lineage }) => lineage === own.lineage))
      ? own
      : undefined;
  const isOutlived = (other: History) => other.id.startsWith(`${first?.id}.`) && endOf(other) <= endOf(first);
  return others.every(isOutlived) ? first : undefined;
}

/** The files of another cluster may have been deleted on purpose. */
function hasCurrentFile({ files }: History): boolean {
  return files.some(({ isHidden }) => !isHidden);
}

function endOf(history: History | undefined): number {
  return history?.files.at(-1)?.time ?? 0;
}

function describe(history: History, own: History): string {
  return `${history.id} (${history === own ? 'this cluster, ' : ''}until ${rfc3339(endOf(history))})`;
}
