/** Answers that are lists of rows: as a table for people, and as they came for programs. */

import { utcOf } from '@holdfast/api/time';
import { ApiError } from '../../../client/errors.ts';
import type { Secret } from '../../../client/secret.ts';
import type { BaseCall } from '../../../command.ts';
import { Failure, orFail } from '../../../failure.ts';
import { goValue } from '../../../output/go-format.ts';
import { printSecret } from '../../../output/print.ts';
import { table } from '../../../output/table.ts';
import { isList, isMap, mapOf, type Tree, type TreeMap } from '../../../output/tree.ts';

/** As in the names of commands and in API paths. */
export type ReplicationType = 'dr' | 'performance';

/** Of a table of keys and values. */
export type Rows = readonly (readonly [string, string])[];

const PROGRESS_MS = 5000;

/** The answer of the cluster that serves. A long wait shows on stderr. */
export async function awaited<T>(
  { terminal, program }: BaseCall,
  failure: string,
  answer: Promise<T>,
): Promise<T> {
  let waitedMs = 0;
  const progress = setInterval(() => {
    waitedMs += PROGRESS_MS;
    terminal.warn(
      `The server is still working (${waitedMs / 1000}s). It is safe to interrupt and repeat this command.`,
    );
  }, PROGRESS_MS);
  const explained = answer.catch((error: unknown) => {
    if (!(error instanceof ApiError) || !error.message.includes('DR secondary mode')) throw error;
    throw new Failure(
      2,
      `This server is a DR secondary. Run this on the primary; "${program} operator dr status" shows which cluster that is.`,
    );
  });
  return orFail(failure, explained).finally(() => clearInterval(progress));
}

/** Prints an answer in the format that was asked for, and gives its data. Empty paragraphs are left out. */
export async function printAnswer(
  call: BaseCall,
  failure: string,
  answer: Promise<Secret | undefined>,
  paragraphs: (data: TreeMap) => readonly (string | false)[],
): Promise<TreeMap> {
  const { terminal } = call;
  const secret = await awaited(call, failure, answer);
  if (secret?.data === undefined) throw new Failure(2, `${failure}: not found`);
  const data = mapOf(secret.data);
  if (terminal.format === 'table') terminal.output(paragraphs(data).filter(Boolean).join('\n\n'));
  else printSecret(terminal, secret);
  return data;
}

export function rowsOf(list: Tree | undefined): readonly TreeMap[] {
  return isList(list) ? list.filter(isMap) : [];
}

/** `titles` has the title of each column by its field. '' without rows. */
export function rowsTable(rows: readonly TreeMap[], titles: Readonly<Record<string, string>>): string {
  const cells = rows.map((row) => Object.keys(titles).map((field) => goValue(row.get(field) ?? '')));
  return rows.length === 0 ? '' : table([Object.values(titles), ...cells]);
}

/** A row only when there is a value. */
export function given(title: string, value: string | number | null | undefined): Rows {
  return value === undefined || value === null ? [] : [[title, String(value)]];
}

export function givenTime(title: string, value: string | number | null | undefined): Rows {
  return typeof value === 'string' ? [[title, utcOf(value)]] : [];
}
