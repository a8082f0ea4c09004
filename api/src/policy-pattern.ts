/**
 * Path patterns of policies: literal text, `+` for exactly one segment, and a trailing `*` for any suffix. A `*` elsewhere and a
 * `+` inside a segment are literal.
 */

export type Pattern = {
  /** The pattern as written, without a leading slash. */
  readonly text: string;
  /** Segments before the last, `+` standing for any one. */
  readonly segments: readonly string[];
  /** Last segment; with `glob` the text that the path's segment must begin with. */
  readonly last: string;
  /** Ends with `*`. */
  readonly glob: boolean;
  /** Number of `+` segments. */
  readonly wildcards: number;
  /** The index of the first `+` segment or of the `*`; the length when there is none. */
  readonly firstWildcard: number;
};

export function parsePattern(path: string): Pattern {
  const text = path.startsWith('/') ? path.slice(1) : path;
  const glob = text.endsWith('*');
  const body = glob ? text.slice(0, -1) : text;
  const parts = body.split('/');
  let wildcards = 0;
  let firstWildcard = body.length;
  let at = 0;
  for (const part of parts) {
    if (part === '+') {
      if (wildcards === 0) firstWildcard = at;
      wildcards += 1;
    }
    at += part.length + 1;
  }
  return { text, segments: parts.slice(0, -1), last: parts.at(-1) ?? '', glob, wildcards, firstWildcard };
}

/**
 * Positive when `a` is the more specific of two patterns that match one path, by Vault's documented order: the
 * later first wildcard, then not ending in `*`, then fewer `+`, then the longer text, then the greater text.
 */
export function moreSpecific(a: Pattern, b: Pattern): number {
  return (
    a.firstWildcard - b.firstWildcard ||
    Number(b.glob) - Number(a.glob) ||
    b.wildcards - a.wildcards ||
    a.text.length - Number(a.glob) - (b.text.length - Number(b.glob)) ||
    (a.text < b.text ? -1 : a.text > b.text ? 1 : 0)
  );
}

/** Whether one pattern matches `path`. */
export function matchesPath({ segments, last, glob }: Pattern, path: string): boolean {
  const parts = path.split('/');
  const end = parts[segments.length];
  if (end === undefined || !segments.every((segment, at) => segment === '+' || segment === parts[at]))
    return false;
  return glob ? end.startsWith(last) : parts.length === segments.length + 1 && (last === '+' || last === end);
}

/** Whether some path at or below the folder `parts` could match `pattern`. */
export function reachesBelow(pattern: Pattern, parts: readonly string[]): boolean {
  const own = [...pattern.segments, pattern.last];
  for (const [i, part] of parts.entries()) {
    const segment = own[i];
    const last = i === own.length - 1;
    if (segment === undefined) return false;
    if (last && pattern.glob) return part.startsWith(segment);
    if (segment !== '+' && segment !== part) return false;
    if (last) return false;
  }
  return true;
}
