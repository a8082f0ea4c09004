/** Computes the ACL policies that a login can get. The results err on the side of including too many. */

import { isObject } from '@holdfast/api/values';
import { type Bytes, tryText } from '../../../../base/bytes.ts';
import { namespacePath } from '../../../../base/namespace.ts';
import type { Pace } from '../../../../base/pace.ts';
import { getEntity } from '../../../../model/identity/entity.ts';
import { directGroupIds, groupHead, groupsAbove } from '../../../../model/identity/group.ts';
import { factorKey, groupFactorKey, localKey } from '../../../../model/identity/keys.ts';
import type { MountEntry } from '../../../../model/mounts/mount.ts';
import { ALL_PATHS, mayAllowMore, type PathRange } from '../../../../model/policy/grants.ts';
import { getPolicy } from '../../../../model/policy/policies.ts';
import { getJson, parseJsonEntry } from '../../../../storage/barrier/json-entry.ts';
import { eachKey } from '../../../../storage/barrier/listing.ts';
import { inNamespace } from '../../../../storage/barrier/namespace-view.ts';
import type { ReadTx, Tx } from '../../../../storage/barrier/store.ts';
import type { Core } from '../../../kernel/core.ts';
import { keyTableOf } from '../../storage-keys.ts';

/** Policy names in one namespace, or 'any' if every policy must be assumed. */
export type PolicyNames = readonly string[] | 'any';

/** A storage key or folder, and a function that returns the policies that one of its entries grants. */
type Source = {
  readonly from: ReadTx;
  readonly keys: string;
  readonly read: (key: string) => Promise<readonly string[]>;
};

/** An auth method with this many roles, users or aliases is assumed to grant any policy. */
const ENTRIES_MAX = 1000;

/** The policy names in the stored document of a role, a user, a mapping or an entity. */
export function policiesIn(stored: Bytes | undefined): readonly string[] {
  return stored && /olicies|"value"/.test(tryText(stored) ?? '') ? namesIn(parseJsonEntry(stored)) : [];
}

/** The policies of these groups, and of the groups above them. `tx` is in their namespace. */
export async function policiesOfGroups(tx: ReadTx, ids: readonly string[]): Promise<readonly string[]> {
  const names: string[] = [];
  for (const id of [...ids, ...(await groupsAbove(tx, ids))])
    names.push(...((await groupHead(tx, id))?.policies ?? []));
  return names;
}

/** The policies that any login to an auth method can have, by its roles and users, or by the entities and groups of its aliases. */
export async function policiesOfMethod(
  core: Core,
  whole: Tx,
  mount: MountEntry,
  pace: Pace,
): Promise<PolicyNames> {
  // Assume any policy: only the plugin can read its entries, and a token role can grant policies by a glob or inherit its
  // caller's.
  if (mount.plugin !== undefined || mount.type === 'token') return 'any';
  const tx = inNamespace(whole, mount.namespace);
  const view = await core.mounts.of(mount).view(tx);
  const entries = grantingKeys(core, mount).map((keys) => ({
    from: view,
    keys,
    read: async (key: string) => policiesIn(await view.get(key)),
  }));
  return policiesFrom([...entries, ...aliasesOf(tx, mount)], pace);
}

/** Returns the policies that a login to an auth method can get from entities and groups, besides those of its own role or user. */
export function policiesOfAliases(whole: Tx, mount: MountEntry, pace: Pace): Promise<PolicyNames> {
  return policiesFrom(aliasesOf(inNamespace(whole, mount.namespace), mount), pace);
}

/** Whether a stored user is a member of groups that its auth method maps to policies. */
export function hasGroups(stored: Bytes | undefined): boolean {
  return stored !== undefined && /"groups":\["/.test(tryText(stored) ?? '');
}

function aliasesOf(tx: ReadTx, { accessor }: MountEntry): readonly Source[] {
  const aliased = (prefix: string) => [prefix, localKey(prefix)];
  return [
    ...aliased(factorKey(accessor, '')).map((keys) => ({
      from: tx,
      keys,
      async read(key: string) {
        const id = (await getJson<string>(tx, key)) ?? '';
        const own = (await getEntity(tx, id))?.policies ?? [];
        return [...own, ...(await policiesOfGroups(tx, await directGroupIds(tx, id)))];
      },
    })),
    ...aliased(groupFactorKey(accessor, '')).map((keys) => ({
      from: tx,
      keys,
      read: async (key: string) => policiesOfGroups(tx, [(await getJson<string>(tx, key)) ?? '']),
    })),
  ];
}

async function policiesFrom(sources: readonly Source[], pace: Pace): Promise<PolicyNames> {
  const names = new Set(['default']);
  for (const { from, keys, read } of sources) {
    const found = keys.endsWith('/') ? await from.scan(keys, ENTRIES_MAX) : [keys];
    if (found.length === ENTRIES_MAX) return 'any';
    for (const key of found) {
      for (const name of await read(key)) names.add(name);
      await pace();
    }
  }
  return [...names];
}

/** The policies that the roles, users and settings of an auth method name, however many they are. `view` is its storage. */
export async function policiesNamedIn(
  core: Core,
  view: ReadTx,
  mount: MountEntry,
  pace: Pace,
): Promise<ReadonlySet<string>> {
  const names = new Set<string>();
  for await (const ofEntry of policiesOfEntries(core, view, mount)) {
    for (const name of ofEntry) names.add(name);
    await pace();
  }
  return names;
}

/** The policies of each role, user and setting of an auth method. */
export async function* policiesOfEntries(
  core: Core,
  view: ReadTx,
  mount: MountEntry,
): AsyncGenerator<readonly string[]> {
  for (const keys of grantingKeys(core, mount))
    for await (const key of keys.endsWith('/') ? eachKey(view, keys, ENTRIES_MAX) : [keys])
      yield policiesIn(await view.get(key));
}

/** The path ranges in which these policies may allow something, relative to the root namespace. `tx` is in their namespace. */
export async function rangesOf(tx: ReadTx, names: PolicyNames, pace: Pace): Promise<readonly PathRange[]> {
  const base = namespacePath(tx.namespace);
  if (names === 'any' || names.includes('root')) return [{ ...ALL_PATHS, stem: base }];
  const ranges: PathRange[] = [];
  for (const name of new Set(names))
    ranges.push(...(await mayAllowMore((await getPolicy(tx, name))?.text ?? '', '', pace)));
  return ranges.map((range) => ({ ...range, stem: base + range.stem }));
}

/** The keys and folders of an auth method whose entries may name policies. */
function grantingKeys({ backends }: Core, mount: MountEntry): readonly string[] {
  return (keyTableOf(backends, mount)?.families ?? [])
    .filter((family) => !family.revokes && ['grant', 'credential', 'setting'].includes(family.class))
    .map(({ keys }) => keys);
}

/** Collects the policy names from any JSON document. A mapping of the GitHub auth method has them in `value`, separated by commas. */
function namesIn(document: unknown): readonly string[] {
  if (!isObject(document)) return [];
  return Object.entries(document).flatMap(([field, value]) => {
    // A token role does not give the policies that it disallows, and metadata gives none.
    if (/^disallowed|metadata$/i.test(field)) return [];
    if (!/policies|^value$/i.test(field)) return namesIn(value);
    return String(value ?? '')
      .split(',')
      .map((name) => name.trim().toLowerCase())
      .filter((name) => name !== '');
  });
}
