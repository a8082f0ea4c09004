/** Adapts the IDs, names and metadata of entities, groups and their aliases for an export to Vault or OpenBao (the target). */
import type { Encodable } from '@holdfast/api/protobuf-writer';
import { displayTime, type Migrated } from '../../../base/as-migrated.ts';
import type { StringMap } from '../../../model/identity/alias.ts';
import { localKey } from '../../../model/identity/keys.ts';
import type { Json } from '../../../model/logical/request.ts';
import { getJson } from '../../../storage/barrier/json-entry.ts';
import type { ExportItem } from '../../contract/exporter.ts';
import { pairMessages, type TIME, timeMessage } from '../../source/protobuf.ts';
import { Unconvertible } from '../../source/storage.ts';
import { policyNaming } from './policy-uses-export.ts';

type Timed = Migrated & { readonly creationTime: number; readonly lastUpdateTime: number };

const METADATA_KEY = /^(?!vault-)[\w=/+-]+$/;
const FRACTION = /\.(\d+)/;

/**
 * Returns an ID as the target needs it. In a namespace, OpenBao ends each ID with that of the namespace, and renames any other at
 * its next unseal.
 */
export function idInTarget({ mount }: Pick<ExportItem, 'mount'>, id: string): string {
  const { namespace } = mount.entry;
  return namespace === undefined || id.endsWith(namespace.id) ? id : `${id}.${namespace.id}`;
}

/**
 * Returns the target's ID for the entity, group or alias `id`. Throws Unconvertible if the ID changes, and a policy that
 * restricts by it would no longer apply.
 */
export async function checkedTargetId(item: ExportItem, id: string): Promise<string> {
  const renamed = idInTarget(item, id);
  if (renamed === id) return id;
  const policy = await policyNaming(item, id);
  if (policy !== undefined)
    throw new Unconvertible(
      `OpenBao changes the ID ${id} to ${renamed}, and the policy ${policy} may restrict by it: repeat its rules with the new ID`,
    );
  await item.once('renamed', () =>
    item.report(
      'note',
      "OpenBao appends the namespace's ID to the IDs of entities, groups and aliases, so policy templates and the sub claim give other values, and earlier identity tokens fail introspection",
      'entity',
    ),
  );
  return renamed;
}

/**
 * Returns a name that is unique in the target. At unseal the target fails on an empty name, and merges entities whose aliases it
 * considers equal. Go lowercases each character alone, so it equates a few names that Holdfast distinguishes. `keyOf` gives the
 * index entry of a name, and `ownerId` its value.
 */
export async function uniqueName(
  item: ExportItem,
  name: string,
  ownerId: string,
  keyOf: (name: string) => string,
): Promise<string> {
  if (name === '') throw new Unconvertible('it has an empty name or alias: rename it');
  const lowered = name.replaceAll('İ', 'i').replaceAll('Σ', 'σ').toLowerCase();
  if (lowered === name.toLowerCase()) return name;
  const key = keyOf(lowered);
  const owners = await item.once('lowered names', () => new Map<string, string>());
  const rival =
    owners.get(key) ??
    (await getJson<string>(item.tx, key)) ??
    (await getJson<string>(item.tx, localKey(key)));
  if (rival !== undefined)
    throw new Unconvertible(
      `the target takes its name or alias for that of ${rival}, ignoring case: rename one`,
    );
  owners.set(key, ownerId);
  return name;
}

/** Returns the metadata fields of the entity or group at `path`. */
export function metadataFields(item: ExportItem, path: string, metadata: StringMap | null): Json {
  if (Object.keys(metadata ?? {}).some((key) => !METADATA_KEY.test(key)))
    item.report(
      'note',
      'the target refuses to update it while a metadata key begins with "vault-", or has characters other than letters, digits and =/+_-',
      path,
    );
  return { metadata: pairMessages(metadata) };
}

/**
 * Returns the functions with which `fieldsOf` exports the creation and update times. Those of a migrated item keep their
 * nanoseconds.
 */
export function timeDecisions(timed: Timed): Record<keyof Timed, () => Json> {
  return {
    creationTime: () => ({ created: exactTime(timed, 'creationTime') }),
    lastUpdateTime: () => ({ updated: exactTime(timed, 'lastUpdateTime') }),
    asMigrated: () => ({}),
  };
}

function exactTime(timed: Timed, field: 'creationTime' | 'lastUpdateTime'): Encodable<typeof TIME> {
  const fraction = FRACTION.exec(displayTime(timed, field) ?? '')?.[1];
  return { ...timeMessage(timed[field]), ...(fraction && { nanos: Number(fraction.padEnd(9, '0')) }) };
}
