/** Prints responses that are lists of rows: as a table for users, and unchanged for programs. */

import { utcOf } from '@holdfast/api/time';
import { ApiError } from '../../../client/errors.ts';
import type { Secret } from '../../../client/secret.ts';
import type { BaseCall } from '../../../command.ts';
import { Failure, orFail } from '../../../failure.ts';
import { goValue } from '../../../output/go-format.ts';
import { printSecret } from '../../../output/print.ts';
import { table } from '../../../output/table.ts';
import { isList, isMap, mapOf, type Tree, type TreeMap } from '../../../output/tree.ts';

/** The replication type, as spelled in command names and API paths. */
export type ReplicationType = 'dr' | 'performance';

/** The rows of a key-value table. */
export type Rows = readonly (readonly [string, string])[];

const PROGRESS_MS = 5000;

/** Awaits a response from the serving cluster. A long wait is reported on stderr. */
export async function awaitWithProgress<T>(
  { terminal, program }: BaseCall,
  failure: string,
  response: Promise<T>,
): Promise<T> {
  let waitedMs = 0;
  const progress = setInterval(() => {
    waitedMs += PROGRESS_MS;
    terminal.warn(
      `The server is still working (${waitedMs / 1000}s). It is safe to interrupt and repeat this command.`,
    );
  }, PROGRESS_MS);
  const explained = response.catch((error: unknown) => {
    if (!(error instanceof ApiError) || !error.message.includes('DR secondary mode')) throw error;
    throw new Failure(
      2,
      `This server is a DR secondary. Run this on the primary; "${program} operator dr status" shows which cluster that is.`,
    );
  });
  return orFail(failure, explained).finally(() => clearInterval(progress));
}

/** Prints a response in the requested format, and returns its data. Empty paragraphs are left out. */
export async function printResponse(
  call: BaseCall,
  failure: string,
  response: Promise<Secret | undefined>,
  paragraphs: (data: TreeMap) => readonly (string | false)[],
): Promise<TreeMap> {
  const { terminal } = call;
  const secret = await awaitWithProgress(call, failure, response);
  if (secret?.data === undefined) throw new Failure(2, `${failure}: not found`);
  const data = mapOf(secret.data);
  if (terminal.format === 'table') terminal.output(paragraphs(data).filter(Boolean).join('\n\n'));
  else printSecret(terminal, secret);
  return data;
}

export function rowsOf(list: Tree | undefined): readonly TreeMap[] {
  return isList(list) ? list.filter(isMap) : [];
}

/** Formats rows as a table; '' without rows. `titles` maps each field to its column title. */
export function rowsTable(rows: readonly TreeMap[], titles: Readonly<Record<string, string>>): string {
  const cells = rows.map((row) => Object.keys(titles).map((field) => goValue(row.get(field) ?? '')));
  return rows.length === 0 ? '' : table([Object.values(titles), ...cells]);
}

/** Returns one row if there is a value, and none otherwise. */
export function optionalRow(title: string, value: string | number | null | undefined): Rows {
  return value === undefined || value === null ? [] : [[title, String(value)]];
}

export function optionalTimeRow(title: string, value: string | number | null | undefined): Rows {
  return typeof value === 'string' ? [[title, utcOf(value)]] : [];
}
