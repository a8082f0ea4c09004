/** Finds the line of a policy that a server error refers to. Pure. */

/** Returns the line (from 1) of the policy `text` that the server's `errors` refer to, or undefined if they name none. */
export function policyErrorLine(text: string, errors: readonly string[]): number | undefined {
  const lines = text.split('\n');
  for (const error of errors) {
    const named = /\bAt (\d+):\d+:/i.exec(error)?.[1] ?? /\bon line (\d+)\b/.exec(error)?.[1];
    if (named !== undefined) return Math.min(lines.length, Math.max(1, Number(named)));
    const line = lineOfPath(lines, error);
    if (line !== undefined) return line;
  }
  return undefined;
}

/** The line, from 1, on which the first rule for `path` begins. */
export function ruleLine(text: string, path: string): number | undefined {
  const lines = text.split(/\r\n?|\n/);
  const at = lines.findIndex((line) => line.includes(`"${path}"`) && !/^\s*(?:#|\/\/)/.test(line));
  return at < 0 ? undefined : at + 1;
}

/**
 * For an error such as `path "secret/*": invalid capability "raed"`, returns the line of the quoted word in that path's block, or
 * else the block's first line.
 */
function lineOfPath(lines: readonly string[], error: string): number | undefined {
  const found = /\bpath "(.*?)": (.*)$/s.exec(error);
  const path = found?.[1];
  if (path === undefined) return undefined;
  const begin = lines.findIndex((line) => /\bpath\b/.test(line) && line.includes(`"${path}"`));
  if (begin < 0) return undefined;
  const word = /"([^"]+)"/.exec(found?.[2] ?? '')?.[1];
  if (word === undefined) return begin + 1;
  const next = lines.findIndex((line, at) => at > begin && /^\s*"?path\b/.test(line));
  const block = lines.slice(begin, next < 0 ? undefined : next);
  // The path itself may contain the word, so it is removed before the search.
  const first = (block[0] ?? '').replace(`"${path}"`, '');
  const at = [first, ...block.slice(1)].findIndex((line) => mentions(line, word));
  return begin + 1 + Math.max(0, at);
}

function mentions(line: string, word: string): boolean {
  const at = line.indexOf(word);
  const around = `${line[at - 1] ?? ' '}${line[at + word.length] ?? ' '}`;
  return at >= 0 && /^[^\w][^\w]$/.test(around);
}
