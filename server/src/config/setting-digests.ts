/**
 * Computes a digest of each setting in the configuration files, so that two loads can be compared setting by setting without a
 * list of known settings.
 */
import { hash } from 'node:crypto';
import type { HclObject, HclValue } from '@holdfast/core/base/hcl/ast';
import { folded } from './block-reader.ts';
import { resolveReference } from './references.ts';

/** The digest of each value, by a name such as `storage.raft.path`. It must not leave the process, because a value may be a short secret. */
export type SettingDigests = ReadonlyMap<string, string>;

/** A name has at most three parts: block, label and setting. Deeper keys are the operator's data. */
const NAME_PARTS_MAX = 3;
/** Listeners are compared one by one, and `initialize` has no effect after the first start. */
const LEFT_OUT = ['listener', 'initialize'];
/** Settings whose `file://` references the server rereads automatically. The content of those files is left out of the digest. */
const REREAD = /^(?:seal|hsm|kms)\.|^hook\.http\.secret$/;

/** Computes the digest of each setting in the parsed files. */
export function settingDigests(roots: readonly HclObject[]): SettingDigests {
  const leaves = roots
    .flatMap((root) => leavesOf(root, []))
    .filter(({ keys }) => !LEFT_OUT.includes(folded(keys[0] ?? '')));
  const named = Map.groupBy(leaves, ({ keys }) => keys.slice(0, NAME_PARTS_MAX).join('.'));
  return new Map(
    [...named].map(([name, all]) => {
      const values = all.map(({ keys, text }) => [keys, text, REREAD.test(name) ? '' : referencedBy(text)]);
      return [name, hash('sha256', JSON.stringify(values))];
    }),
  );
}

/** The sorted names of the settings that were added, removed or changed. */
export function changedNames(
  before: SettingDigests = new Map(),
  after: SettingDigests = new Map(),
): readonly string[] {
  const names = [...new Set([...before.keys(), ...after.keys()])];
  return names.filter((name) => before.get(name) !== after.get(name)).sort();
}

/** Whether `name` is one of the top-level settings and blocks `topLevelNames`, or is inside one. */
export function isAmong(name: string, topLevelNames: readonly string[]): boolean {
  return topLevelNames.map(folded).includes(folded(name.replace(/\..*/s, '')));
}

/** Returns `before`, with the top-level settings and blocks `topLevelNames` taken from `after`. */
export function withDigestsFrom(
  before: SettingDigests | undefined,
  after: SettingDigests | undefined,
  topLevelNames: readonly string[],
): SettingDigests {
  return new Map([
    ...[...(before ?? [])].filter(([name]) => !isAmong(name, topLevelNames)),
    ...[...(after ?? [])].filter(([name]) => isAmong(name, topLevelNames)),
  ]);
}

type Leaf = { readonly keys: readonly string[]; readonly text: string };

function leavesOf(value: HclValue, keys: readonly string[]): readonly Leaf[] {
  if (value.kind !== 'object' && value.kind !== 'list') return [{ keys, text: String(value.value) }];
  if (value.items.length === 0) return keys.length === 0 ? [] : [{ keys, text: '' }];
  return value.kind === 'list'
    ? value.items.flatMap((item) => leavesOf(item, keys))
    : value.items.flatMap((item) => leavesOf(item.value, [...keys, ...item.keys.map(({ text }) => text)]));
}

/**
 * The content that a reference resolves to, or ''. `env://` references are ignored, because the environment of a process does not
 * change.
 */
function referencedBy(text: string): string {
  const found = resolveReference(text, {});
  return found?.kind === 'value' ? found.bytes.toString().trim() : '';
}
