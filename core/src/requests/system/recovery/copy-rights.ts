/**
 * Prevents privilege escalation through a recovery under a new name. Policies name paths, so the rules for the original do not
 * apply to a copy. It is refused if the caller could do more with the copy.
 */

import { hasDeletedVersions } from '../../../backends/engines/kv/recovery.ts';
import { METADATA } from '../../../backends/engines/kv-v2/secrets.ts';
import { runPaced } from '../../../base/pace.ts';
import { deniedByPolicy, type Refusal } from '../../../base/refusal.ts';
import { type MountEntry, mountRequestPath } from '../../../model/mounts/mount.ts';
import { quoted } from '../../../model/mounts/mount-path.ts';
import { backendOf } from '../../../model/mounts/table.ts';
import type { Capability } from '../../../model/policy/acl.ts';
import {
  escapes,
  findEscape,
  READ_CAPABILITIES,
  UNNAMED,
  USE_CAPABILITIES,
} from '../../../model/policy/escape.ts';
import type { Pair } from '../../kernel/snapshots/counterparts.ts';
import { type Comparison, keysBelow, viewFor } from './comparison.ts';
import type { ItemRecovery } from './item.ts';
import type { Permits } from './permits.ts';

/**
 * Throws if the caller has more rights below `to` than below `from`, for a mount or a namespace. Both paths are relative to the
 * root namespace.
 */
export async function refuseEscape(
  { pace }: Comparison,
  permits: Permits,
  from: string,
  to: string,
  operations: readonly Capability[],
): Promise<void> {
  if (from === to) return;
  const path = await runPaced(
    findEscape(await permits.below(from), await permits.below(to), operations),
    pace,
  );
  if (path !== undefined) throw escaping(from + path, to + path);
}

/**
 * As `refuseEscape`, for the copy of a mount. `past` is the mount in the snapshot, `now` the copy, and `from` a path that the
 * original has had.
 */
export async function refuseMountEscape(
  comparison: Comparison,
  permits: Permits,
  { past, now }: Pair<MountEntry>,
  from: string,
): Promise<void> {
  const to = mountRequestPath(now);
  // A write to a copy of static secrets tells nothing about the original.
  await refuseEscape(comparison, permits, from, to, now.type === 'kv' ? READ_CAPABILITIES : USE_CAPABILITIES);
  if (backendOf(past) !== 'kv-v2') return;
  // Undeleting is the one write that discloses a value.
  await refuseEscape(comparison, permits, `${from}undelete/`, `${to}undelete/`, ['update']).catch(
    async (error: unknown) => {
      const view = await viewFor(comparison.core, comparison.past, past);
      const then = { view, mount: past, time: comparison.snapshot.time };
      for await (const key of keysBelow(view, METADATA)) {
        if (await hasDeletedVersions(then, key.slice(METADATA.length))) throw error;
        await comparison.pace();
      }
    },
  );
}

/**
 * `refuseEscape` for the copy of a key, which is also used at other paths than its own, such as `decrypt/NAME` and
 * `export/TYPE/NAME`.
 */
export async function refuseKeyEscape(
  { core, pace }: Comparison,
  permits: Permits,
  { mounts, rule, from, to }: ItemRecovery,
): Promise<void> {
  const base = mountRequestPath(mounts.now);
  const acl = await permits.below(base);
  const named = acl.rulePaths().map((path) => path.replace(/\*$/, UNNAMED).split('/'));
  const own = core.routes
    .map(({ endpoint }) => endpoint)
    .filter((one) => one.backend === backendOf(mounts.now));
  const parameter = own.find(({ path }) => path.startsWith(`${rule.folder}{`))?.path.match(/\{[^}]+\}/)?.[0];
  for (const { path, operations } of own) {
    if (parameter === undefined || !path.includes(parameter) || path === rule.folder + parameter) continue;
    const used = USE_CAPABILITIES.filter((one) => one !== 'delete' && one in operations);
    const choices = path.split('/').map((segment, at): readonly Paths[] => {
      if (segment === parameter) return [[from, to]];
      const values = segment.startsWith('{')
        ? [UNNAMED, ...named.flatMap((one) => one[at] ?? [])]
        : [segment];
      return [...new Set(values)].map((value) => [value, value]);
    });
    for (const [original, copy] of pathPairs(choices)) {
      if (escapes(acl.permissions({ path: original }), acl.permissions({ path: copy }), used))
        throw escaping(base + original.slice(1), base + copy.slice(1));
      await pace();
    }
  }
}

function escaping(original: string, copy: string): Refusal {
  const shown = (path: string) => quoted(path.replaceAll(UNNAMED, '*'));
  return deniedByPolicy(
    `a copy must not escape the policies of this token, which treat ${shown(copy)} differently from ${shown(original)}`,
  );
}

/** Of the original and of the copy. */
type Paths = readonly [string, string];

/** Yields the paths for all combinations of segments one by one, because a policy can name too many to hold. */
function* pathPairs(
  [first, ...rest]: readonly (readonly Paths[])[],
  [a, b]: Paths = ['', ''],
): Generator<Paths> {
  if (first === undefined) yield [a, b];
  for (const [x, y] of first ?? []) yield* pathPairs(rest, [`${a}/${x}`, `${b}/${y}`]);
}
