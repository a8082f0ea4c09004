/**
 * The writes of a stranded set as lines of JSON, as `operator dr stranded export` prints them. They are cut from the raw
 * response, because parsing it would change large numbers. Pure.
 */

const TOKEN = /"(?:[^"\\]|\\.)*"|[[\]{}:,]|[^\s[\]{}:,"]+/g;

/** Returns the items of `data.records` in a raw response, one per line. */
export function recordLines(body: string): readonly string[] {
  const lines: string[] = [];
  /** The key of each open object or list within its parent. */
  const path: string[] = [];
  let name = '';
  let line = '';
  for (const [token] of body.matchAll(TOKEN)) {
    if (token === '{' || token === '[') path.push(name);
    const isRecord = path.length > 3 && path[1] === '"data"' && path[2] === '"records"';
    if (isRecord) line += token;
    if (token === '}' || token === ']') {
      path.pop();
      if (isRecord && path.length === 3) {
        lines.push(line);
        line = '';
      }
    }
    if (token.startsWith('"')) name = token;
    else if (token !== ':') name = '';
  }
  return lines;
}
