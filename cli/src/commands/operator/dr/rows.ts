/** Answers that are lists of rows: as a table for people, and as they came for programs. */

import type { Secret } from '../../../client/secret.ts';
import type { BaseCall } from '../../../command.ts';
import { Failure, orFail } from '../../../failure.ts';
import { goValue } from '../../../output/go-format.ts';
import { printSecret } from '../../../output/print.ts';
import { table } from '../../../output/table.ts';
import { isList, isMap, mapOf, type Tree, type TreeMap } from '../../../output/tree.ts';

/** Prints an answer in the format that was asked for, and gives its data. Empty paragraphs are left out. */
export async function printAnswer(
  { terminal }: BaseCall,
  failure: string,
  answer: Promise<Secret | undefined>,
  paragraphs: (data: TreeMap) => readonly (string | false)[],
): Promise<TreeMap> {
  const secret = await orFail(failure, answer);
  if (secret?.data === undefined) throw new Failure(2, `${failure}: the server does not know it`);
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
