/**
 * Generic import sections (the items of one kind) for roles and configurations, where the source server's read response can be
 * written to the target.
 */
import type { Endpoint } from '@holdfast/api';
import { importedSettings, isSet } from '@holdfast/api/import-rule';
import { numberOf, type TreeMap } from '../../../output/tree.ts';
import { plus } from './fields.ts';
import { type ImportContext, type Item, isExcluded, type Section } from './section.ts';
import { ItemFailure } from './server.ts';

/** Turns a read response into a write request. Undefined skips the item. */
export type Adapt = (data: TreeMap, name: string) => Promise<TreeMap | undefined> | TreeMap | undefined;

export const ROTATED_BY_SOURCE =
  'only the source server rotates this; when the clients move, stop that and run "holdfast operator dr replace-original"';

/** A placeholder for a hidden secret that a configuration requires. */
export const HIDDEN = 'left-at-the-old-server';

/** An item as the source shows it at `path`, which includes the mount. */
export type Listed = { readonly name: string; readonly path: string; readonly shown: TreeMap };

/** Makes the item of what the source shows. Undefined skips it. */
type ItemOf = (context: ImportContext, listed: Listed) => Promise<Item | undefined>;

/** Returns the section for the items that the source lists in a folder, or in that of an endpoint such as `roles/{name}`. */
export function listedSection(context: ImportContext, place: Endpoint | string, itemOf: ItemOf): Section {
  const folder = typeof place === 'string' ? place : place.path.replace(/\{.*/, '');
  return {
    folder,
    names: () => context.source.list(context.mount + folder),
    async load(name) {
      const shown = await readListed(context, folder + name);
      return shown && itemOf(context, { name, path: context.mount + folder + name, shown });
    },
  };
}

/** Returns the section for the items of an endpoint, which are written as they are read. */
export function namedSection(context: ImportContext, endpoint: Endpoint, adapt?: Adapt): Section {
  return listedSection(context, endpoint, settingsItem(endpoint, adapt));
}

/** Returns the section for the single item of an endpoint such as `config`. */
export function singleSection(context: ImportContext, endpoint: Endpoint, adapt?: Adapt): Section {
  const { path } = endpoint;
  return {
    ...listedSection(context, '', settingsItem(endpoint, adapt)),
    kind: path,
    names: async () => ((await context.source.read(context.mount + path)) ? [path] : []),
    isBuiltIn: () => true,
    remove: async () => endpoint.operations.delete && context.target.delete(context.mount + path),
  };
}

/**
 * Marks `section` as one whose items restrict the rest of the mount. While one of them is not imported, the later sections are
 * held back.
 */
export function restricting(section: Section): Section {
  return { ...section, restrictsMount: true };
}

/**
 * Returns the section for a setting that refers to other items. The target changes it as those are created and deleted, so a
 * change is never a conflict.
 */
export function referenceSection(context: ImportContext, endpoint: Endpoint, field: string): Section {
  const { path } = endpoint;
  return {
    ...singleSection(context, endpoint),
    names: async () => (isSet((await context.source.read(context.mount + path))?.get(field)) ? [path] : []),
    present: async () => new Map(),
  };
}

/** Reads an item that the source has listed. It may have been deleted since. */
export async function readListed(
  { source, report, mount }: ImportContext,
  path: string,
): Promise<TreeMap | undefined> {
  return (
    (await source.read(mount + path)) ??
    report.note(mount + path, 'the source server lists it, but returns no data for its path')
  );
}

/** Reports every item of a folder as not imported, because the target does not support them. */
export async function leaveAll(context: ImportContext, folder: string, reason: string): Promise<void> {
  const { source, report, mount } = context;
  const path = mount + folder;
  if (isExcluded(context, path)) return;
  for (const name of (await report.attempt(path, () => source.list(path))) ?? [])
    report.leave(path + name, reason);
}

/** The fields that `endpoint` takes. Throws ItemFailure for a setting that it lacks, unless that is known to restrict nothing. */
export function bodyOf(
  { report, holds }: ImportContext,
  endpoint: Endpoint,
  path: string,
  data: TreeMap,
): TreeMap {
  const { body, notes, refusal } = importedSettings(endpoint, data);
  for (const note of notes) report.note(path, note);
  if (refusal !== undefined) throw new ItemFailure(refusal);
  holds.checkPolicies(data);
  return new Map(body);
}

/**
 * Returns the role with its token period capped. A write refuses a period above the maximum TTL of its auth method, which may
 * have been lowered since. The source caps it there.
 */
export async function withCappedPeriod(
  { source, report, mount }: ImportContext,
  role: TreeMap,
  name: string,
): Promise<TreeMap> {
  const period = numberOf(role.get('token_period'));
  if (period === 0) return role;
  // Without the right to read it, the write decides.
  const tuning = await source
    .read(`sys/mounts/${mount}tune`)
    .catch((error: unknown) => (error instanceof ItemFailure ? undefined : Promise.reject(error)));
  const max = numberOf(tuning?.get('max_lease_ttl'));
  if (max === 0 || period <= max) return role;
  report.note(
    `${mount}role/${name}`,
    "token_period is lowered to the mount's max_lease_ttl, at which the source caps it",
  );
  return plus(role, { token_period: max, period: role.get('period') ? max : undefined });
}

/** Checks the settings like `bodyOf`, and throws as it does. */
export function checkSettings(context: ImportContext, endpoint: Endpoint, path: string, data: TreeMap): void {
  bodyOf(context, endpoint, path, data);
}

function settingsItem(endpoint: Endpoint, adapt: Adapt = (data) => data): ItemOf {
  return async (context, { name, path, shown }) => {
    const content = await adapt(shown, name);
    if (content === undefined) return undefined;
    const body = bodyOf(context, endpoint, path, content);
    return { content, write: () => context.target.write(path, body) };
  };
}
