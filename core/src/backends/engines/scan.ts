/**
 * Recursive lists of secrets. Each page is a short transaction of its own, so writers never restart a scan. A secret that exists
 * throughout the scan is returned exactly once. A standby read is one transaction, so only the active node scans.
 */

import { paceOf } from '../../base/pace.ts';
import { badRequest } from '../../base/refusal.ts';
import type { Context } from '../../model/logical/context.ts';
import { EMPTY_SCAN, pageOf, SCAN_NAMES_MAX } from '../../model/logical/page.ts';
import type { Json, Response } from '../../model/logical/request.ts';
import { type ReadTx, type Tx, withoutWrites } from '../../storage/barrier/store.ts';
import { compareKeys } from '../../storage/engine/key-order.ts';
import { listPrefix } from './document.ts';
import { LAST_CHARACTER } from './kv/listable.ts';
import { shownBelow } from './kv/shown.ts';

type Call = Pick<Context, 'env' | 'instance' | 'caller' | 'request' | 'mount'> & {
  readonly fields: Parameters<typeof pageOf>[0] & { readonly path: string };
};

type Scan = {
  /** Storage prefixes with one key for each secret. */
  readonly areas: readonly string[];
  /** The `key_info` of a secret. Undefined omits the secret. */
  readonly inspect?: ((view: Tx, path: string) => Promise<Json | undefined>) | undefined;
  readonly isDetailed?: true;
};

const PAGE_KEYS = 500;
/** The maximum total length of the names and details in one response. */
const CHARACTERS_MAX = 16 * 1024 * 1024;

/**
 * Lists the secrets below a path recursively, without those that the caller's policies hide. Throws Refusal 400 for a result over
 * the limits, because a truncated one would look complete.
 */
export async function scanSecrets(call: Call, { areas, inspect, isDetailed }: Scan): Promise<Response> {
  const { env, instance, fields } = call;
  const pace = paceOf(env);
  const read = <T>(work: (view: Tx) => Promise<T>) =>
    instance.store.read(async (tx) => work(withoutWrites(await instance.view(tx))));
  const folder = listPrefix(fields.path);
  const prefixes = areas.map((area) => area + folder);
  const { after = '', limit = Number.POSITIVE_INFINITY } = pageOf(fields);
  const shown = shownBelow(call, folder, isDetailed === true);
  const keys: string[] = [];
  const details: Record<string, Json> = Object.create(null);
  let characters = 0;
  for (let last: string | undefined = after; last !== undefined && keys.length < limit; await pace()) {
    const from: string = last;
    const count = Math.min(PAGE_KEYS, from === after ? limit : PAGE_KEYS);
    const names = await read((view) => namesAfter(view, prefixes, from, count));
    last = names[count - 1];
    for (const name of names) {
      if (keys.length === limit) break;
      await pace();
      const { isShown, closed } = shown(folder + name);
      if (closed !== undefined && name === last) last = behind(name, closed.slice(folder.length));
      if (!isShown) continue;
      const info = inspect ? await read((view) => inspect(view, folder + name)) : {};
      if (info === undefined) continue;
      characters += name.length + (isDetailed ? JSON.stringify(info).length : 0);
      if (keys.length === SCAN_NAMES_MAX || characters > CHARACTERS_MAX)
        throw badRequest(
          `the scan is too large for one response: page through it with "after" and a "limit" of at most ${keys.length}`,
        );
      keys.push(name);
      if (isDetailed) details[name] = info;
    }
  }
  return keys.length === 0 ? EMPTY_SCAN : { data: { keys, ...(isDetailed && { key_info: details }) } };
}

/** The position after `name` and the rest of its folder. */
function behind(name: string, folder: string): string {
  return compareKeys(folder + LAST_CHARACTER, name) > 0 ? folder + LAST_CHARACTER : name;
}

async function namesAfter(
  view: ReadTx,
  prefixes: readonly string[],
  after: string,
  count: number,
): Promise<readonly string[]> {
  const names = new Set<string>();
  for (const prefix of prefixes)
    for (const key of await view.scan(prefix, count, prefix + after)) names.add(key.slice(prefix.length));
  return [...names].sort(compareKeys).slice(0, count);
}
