/** Sections of roles and configurations: a write here takes what a read there gave. */
import type { Endpoint } from '@holdfast/api';
import { isSetIn, unsupportedAt } from '@holdfast/api/unsupported-fields';
import { isMap, type Tree, type TreeMap } from '../../../output/tree.ts';
import { isSet } from './members.ts';
import { type Item, isExcluded, type Place, type Section } from './section.ts';
import { ItemFailure } from './server.ts';

/** Turns a read into a write. Undefined leaves the item behind. */
export type Adapt = (data: TreeMap, name: string) => Promise<TreeMap | undefined> | TreeMap | undefined;

/** Members of answers that are no settings, or that only tune the old server's own work. */
const FACTS: readonly string[] = [
  'name',
  'type',
  'status',
  'token_reviewer_jwt_set',
  'page_size',
  // Terraform writes the path of the mount into a database connection.
  'backend',
  'role_cache_size',
  // No request to this server chooses a not_before, so each bound holds.
  'not_before_bound',
];

/** Settings that this server lacks, with the value that means what it does anyway. */
const USUAL: Readonly<Record<string, Tree>> = {
  callback_mode: 'client',
};

export const NO_CEL = 'Holdfast does not support CEL roles; create a regular role instead';

export const ROTATED_TWICE =
  'both servers now rotate this password; stop rotation on the source server when the clients move';

/** Stands in for a hidden secret that a configuration cannot be without. */
export const HIDDEN = 'left-at-the-old-server';

/** The items of an endpoint such as `roles/{name}`. */
export function named(place: Place, endpoint: Endpoint, adapt?: Adapt): Section {
  const folder = endpoint.path.replace(/\{.*/, '');
  return {
    folder,
    names: () => place.source.list(place.mount + folder),
    load: (name) => itemOf(place, endpoint, folder, name, adapt),
  };
}

/** The one item of an endpoint such as `config`. */
export function single(place: Place, endpoint: Endpoint, adapt?: Adapt): Section {
  const { path } = endpoint;
  return {
    folder: '',
    kind: path,
    names: async () => ((await place.source.read(place.mount + path)) ? [path] : []),
    load: (name) => itemOf(place, endpoint, '', name, adapt),
    isBuiltIn: () => true,
    remove: async () => endpoint.operations.delete && place.target.delete(place.mount + path),
  };
}

/** `section`, whose items restrict the rest of the mount. */
export function restricting(section: Section): Section {
  return { ...section, restrictsMount: true };
}

/** A setting that names other items. This server changes it as those come and go, so no change of it is a conflict. */
export function reference(place: Place, endpoint: Endpoint, member: string): Section {
  const { path } = endpoint;
  return {
    ...single(place, endpoint),
    names: async () => (isSet((await place.source.read(place.mount + path))?.get(member)) ? [path] : []),
    present: async () => new Map(),
  };
}

/** A thing that the old server has listed. It may be gone by now. */
export async function listed({ source, report, mount }: Place, path: string): Promise<TreeMap | undefined> {
  return (
    (await source.read(mount + path)) ??
    report.note(mount + path, 'the source server lists it, but returns no data for its path')
  );
}

/** Names the items of a folder that this server has no place for. */
export async function leaveAll(place: Place, folder: string, reason: string): Promise<void> {
  const { source, report, mount } = place;
  const path = mount + folder;
  if (isExcluded(place, path)) return;
  for (const name of (await report.attempt(path, () => source.list(path))) ?? [])
    report.leave(path + name, reason);
}

/** Throws ItemFailure for a setting that `endpoint` lacks, unless it is known to restrict nothing. */
export function checkSettings(
  { report, holds }: Place,
  endpoint: Endpoint,
  path: string,
  data: TreeMap,
): void {
  const lacking: string[] = [];
  for (const [name, value] of data) {
    if (
      Object.hasOwn(endpoint.fields, name) ||
      !isSet(value) ||
      FACTS.includes(name) ||
      USUAL[name] === value
    )
      continue;
    const row = unsupportedAt(endpoint).get(name);
    if (row !== undefined && (row.kind === 'harmless' || !isSetIn(row, isMap(value) ? [...value] : value)))
      continue;
    if (row?.kind === 'unusable') report.note(path, `imported without ${name}: ${row.reason}`);
    else lacking.push(name);
  }
  if (lacking.length > 0)
    throw new ItemFailure(
      `Holdfast does not support the setting ${lacking.join(', ')}, and the item could be less restricted without it; unset it on the source server, or create the item here manually`,
    );
  holds.checkPolicies(data);
}

/** The members that `endpoint` takes. Throws as `checkSettings`. */
export function bodyOf(place: Place, endpoint: Endpoint, path: string, data: TreeMap): TreeMap {
  checkSettings(place, endpoint, path, data);
  const { fields } = endpoint;
  const body = new Map<string, Tree>();
  for (const [name, value] of data) {
    const field = Object.hasOwn(fields, name) ? fields[name] : undefined;
    if (
      field !== undefined &&
      field.in !== 'path' &&
      !(field.deprecated && !isSet(value) && field.default === undefined)
    ) {
      // A write may ignore null, and would keep what the old server has emptied.
      body.set(name, value === null && ['list', 'map', 'kvpairs'].includes(field.type) ? [] : value);
    }
  }
  return body;
}

async function itemOf(
  place: Place,
  endpoint: Endpoint,
  folder: string,
  name: string,
  adapt: Adapt = (data) => data,
): Promise<Item | undefined> {
  const path = place.mount + folder + name;
  const data = await listed(place, folder + name);
  const content = data && (await adapt(data, name));
  if (content === undefined) return undefined;
  const body = bodyOf(place, endpoint, path, content);
  return { content, write: () => place.target.write(path, body) };
}
