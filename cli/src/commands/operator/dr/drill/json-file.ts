/** The JSON files that the commands for drills read. */

import { syntaxErrorPosition } from '@holdfast/api/json-position';
import { Failure } from '../../../../failure.ts';
import type { Host } from '../../../../host.ts';
import { fileCause } from '../../../../input/file-cause.ts';
import { readTextFile } from '../../../../input/text-file.ts';

/** Reads and parses a JSON file; "-" is the standard input. Throws Failure 1 with the cause, and without the content. */
export async function readJsonFile<T>(host: Host, path: string, parse: (text: string) => T): Promise<T> {
  let text = '';
  try {
    text = path === '-' ? await host.stdin.readAll() : readTextFile(path);
    return parse(text);
  } catch (error) {
    if (error instanceof Failure) throw error;
    const cause =
      error instanceof SyntaxError
        ? `invalid JSON (${syntaxErrorPosition(text) ?? 'unexpected end of input'})`
        : fileCause(error);
    throw new Failure(1, `Error reading ${path}: ${cause}`);
  }
}
