/**
 * Turns blockers (Vault or OpenBao entries that cannot be converted) into closed items, which are kept but grant nothing. It
 * stores their original entries, and closes the mounts that they may have restricted. An attempt is the conversion of one entry.
 * A blocker has a substitute if its converter has already written a harmless replacement. Otherwise `closesWith` says what closes
 * with it: nothing, its `mount`, or the `logins` of its namespace. With `promotion` it is only reported as not enforced, and with
 * `everything` it remains a blocker.
 */

import type { Bytes } from '../../base/bytes.ts';
import { isWithin } from '../../base/namespace.ts';
import { paceOf } from '../../base/pace.ts';
import { SINGLETON_TYPES } from '../../model/mounts/catalog.ts';
import { putClosedEntry, putClosedItem } from '../../model/mounts/closed.ts';
import { type MountEntry, mountRequestPath } from '../../model/mounts/mount.ts';
import { mountByAccessorInCluster, storeMount } from '../../model/mounts/table.ts';
import type { Item, Section } from '../contract/converter.ts';
import { type Closes, closesWith } from '../converters/absence.ts';
import { Unconvertible, Unreachable } from '../source/storage.ts';
import { TEXT_CHARACTERS_MAX } from './finding-list.ts';
import type { Attempt } from './item/attempt.ts';
import type { Finding } from './report.ts';

export type Converting = Extract<Section, { readonly convert: unknown }>;

/** Closes an item after the conversion of the entry at `key`. `itemWith` builds its item. */
export async function closeItem(
  attempt: Attempt,
  key: string,
  section: Converting,
  itemWith: (value: Bytes) => Item,
): Promise<void> {
  const { findings, substituted, keptWith } = attempt;
  if (keptWith !== undefined) await keepEntry(attempt, keptWith, key);
  if (findings.blockers.length === 0) return;
  const item = itemWith((await readable(attempt, key)) ?? new Uint8Array());
  await attempt.failureOf(async () => void (await section.readRest?.(item)));
  const keys = new Set(attempt.keysRead);
  for (const finding of [...findings.blockers]) {
    const [path] = finding;
    const hasSubstitute = substituted.has(finding);
    const closes = hasSubstitute ? 'nothing' : closesWith(item.mount, section);
    if (closes === 'everything') continue;
    await closeBlocker(attempt, finding, closes === 'promotion');
    for (const accessor of [substituted.get(finding) ?? [], accessorsOf(item, closes)].flat())
      findings.closes = Object.assign(findings.closes ?? {}, { [accessor]: path });
    // The entries of tokens hold the texts of live ones, which Holdfast never stores. A lease is its own substitute.
    if (item.mount.type !== 'token') for (const one of keys) await keepEntry(attempt, path, one);
    else if (!hasSubstitute && !section.isDispensable) await keepEntry(attempt, path, key);
  }
}

/** Records a blocker as a closed item. `isUnenforced` means that it may be a restriction, and that nothing is closed in its place. */
export async function closeBlocker(attempt: Attempt, finding: Finding, isUnenforced: boolean): Promise<void> {
  const [path, cause] = finding;
  const reason = isUnenforced ? `not enforced: ${cause}` : cause;
  if (isUnenforced) attempt.findings.unenforced = (attempt.findings.unenforced ?? 0) + 1;
  await putClosedItem(attempt.tx, attempt.env.crypto, { path, reason: reason.slice(0, TEXT_CHARACTERS_MAX) });
  reportClosed(attempt, finding, reason);
}

/** Reports a finding as closed, and removes it from the blockers if it is one. */
export function reportClosed({ findings }: Attempt, finding: Finding, reason: string = finding[1]): void {
  const at = findings.blockers.indexOf(finding);
  if (at >= 0) findings.blockers.splice(at, 1);
  findings.closed ??= [];
  findings.closed.push([finding[0], reason]);
}

/** Stores the original entry at `key` with the closed item at `path`. */
export async function keepEntry(attempt: Attempt, path: string, key: string): Promise<void> {
  const value = await readable(attempt, key);
  if (value !== undefined) putClosedEntry(attempt.tx, attempt.env.crypto, path, key, value);
}

/** Closes a mount. `path` is that of the closed item. A cluster needs its built-in mounts, so those stay open. */
export async function closeMount(attempt: Attempt, accessor: string, path: string): Promise<void> {
  const { tx, env } = attempt;
  const mount = await mountByAccessorInCluster(tx, accessor);
  if (mount === undefined || mount.closed || SINGLETON_TYPES.has(mount.type)) return;
  const reason = `it may be less restricted without the closed item ${path}`.slice(0, TEXT_CHARACTERS_MAX);
  await storeMount(tx, { ...mount, closed: { reason } }, paceOf(env));
  reportClosed(attempt, [mountRequestPath(mount), reason]);
}

function accessorsOf(item: Item, closes: Closes): readonly string[] {
  if (closes !== 'logins') return closes === 'mount' ? [item.mount.accessor] : [];
  const isCovered = ({ table, namespace }: MountEntry) =>
    table === 'auth' && isWithin(namespace, item.mount.namespace);
  return item
    .namespaces()
    .flatMap(({ mounts }) => mounts.filter(({ entry }) => isCovered(entry)))
    .map(({ entry }) => entry.accessor);
}

/** Reads a source entry, or returns undefined if the source cannot decrypt it either. */
function readable(attempt: Attempt, key: string): Promise<Bytes | undefined> {
  return attempt
    .sourceAt('')
    .get(key)
    .catch((error: unknown) => {
      if (error instanceof Unconvertible || error instanceof Unreachable) return undefined;
      throw error;
    });
}
