/** Maps a server error to the form field that it names. Pure. */
import { ServerError } from '../api/server-error.ts';
import type { FieldErrors, FormField } from './model.ts';

/** The statuses of input errors. Others concern the caller or the cluster, whatever their message says. */
const ABOUT_INPUT: ReadonlySet<number> = new Set([400, 422]);

/**
 * Assigns each line of a server error to the field that it names, as in `"ttl" is no duration`. A line that matches several
 * fields goes to the longest name, because `token` also occurs in `token_policies`. Empty when no field is named.
 */
export function serverFieldErrors(failure: unknown, fields: readonly FormField[]): FieldErrors {
  if (!(failure instanceof ServerError) || !ABOUT_INPUT.has(failure.status)) return {};
  const names = fields.map((field) => field.name).sort((a, b) => b.length - a.length);
  const errors: Record<string, string> = {};
  for (const line of failure.errors) {
    const named = names.find((name) => namesField(line, name));
    if (named !== undefined && errors[named] === undefined) errors[named] = line;
  }
  return errors;
}

/** Short common words name a field only in quotes: `id` and `type` occur in many sentences. */
function namesField(line: string, name: string): boolean {
  const quoted = [`"${name}"`, `'${name}'`, `\`${name}\``].some((word) => line.includes(word));
  if (quoted) return true;
  return name.includes('_') && new RegExp(`(?<![\\w/])${name}(?![\\w/])`).test(line);
}
