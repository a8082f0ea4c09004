/**
 * Lists with `key_info`. One response may read thousands of entries, so they are read page by page, each in its own transaction.
 * Concurrent writes then do not restart the whole list, and other requests run between the pages.
 */
import type { Endpoint } from '@holdfast/api';
import { type Pace, paceOf } from '../../../base/pace.ts';
import type { Handler } from '../../../model/logical/context.ts';
import { withExternalCall } from '../../../model/logical/external-call.ts';
import type { Json } from '../../../model/logical/request.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';

/** One key of the list, and its row in key_info; lists of names have none. */
export type Row = { readonly key: string; readonly info?: Json };

const PAGE_ENTRIES = 100;

/** Builds a handler that lists the entries under `prefixes`, sorted by name. */
export function pagedListHandler<E extends Endpoint>(
  prefixes: string | readonly string[],
  rowsOf: (tx: ReadTx, name: string, pace: Pace) => Promise<readonly Row[]>,
): Handler<E> {
  return withExternalCall<E, undefined, Json>({
    prepare: async () => undefined,
    call: async (_input, { env, readAll }) => {
      const pace = paceOf(env);
      const names = (await Promise.all([prefixes].flat().map((prefix) => readAll((tx) => tx.list(prefix)))))
        .flat()
        .sort();
      const keys: string[] = [];
      let infos: Record<string, Json> | undefined;
      for (let at = 0; at < names.length; at += PAGE_ENTRIES) {
        const page = names.slice(at, at + PAGE_ENTRIES);
        for (const { key, info } of await readAll((tx) => rowsOfPage(tx, page, pace, rowsOf))) {
          keys.push(key);
          if (info === undefined) continue;
          infos ??= Object.create(null) as Record<string, Json>;
          infos[key] = info;
        }
        await pace();
      }
      return infos === undefined ? { keys } : { keys, key_info: infos };
    },
    handle: async (_call, data) => ({ data }),
  });
}

async function rowsOfPage(
  tx: ReadTx,
  names: readonly string[],
  pace: Pace,
  rowsOf: (tx: ReadTx, name: string, pace: Pace) => Promise<readonly Row[]>,
): Promise<readonly Row[]> {
  const rows: Row[] = [];
  for (const name of names) rows.push(...(await rowsOf(tx, name, pace)));
  return rows;
}
