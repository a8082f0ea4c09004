/**
 * An index of members by path pattern, in policy syntax. Unlike a `RuleIndex` it is mutable, and finds all matches. It may find
 * too many, because a long pattern is cut short, and never too few.
 */

const SEGMENTS_MAX = 16;
const GLOB_CHARACTERS_MAX = 64;

/** A child's name is `=segment`, `+`, or `*prefix` for a pattern that ends in a glob. */
type Node<T> = { children?: Map<string, Node<T>>; members?: Set<T>; longestGlob: number };

export class PathIndex<T> {
  readonly #root: Node<T> = { longestGlob: -1 };
  readonly #patterns = new Map<T, Set<string>>();

  add(member: T, pattern: string): void {
    const patterns = this.#patterns.getOrInsertComputed(member, () => new Set());
    if (patterns.has(pattern)) return;
    patterns.add(pattern);
    let node = this.#root;
    for (const name of namesOf(pattern)) {
      if (name.startsWith('*')) node.longestGlob = Math.max(node.longestGlob, name.length - 1);
      node.children ??= new Map();
      const child = node.children.getOrInsertComputed(name, () => ({ longestGlob: -1 }));
      node = child;
    }
    node.members = (node.members ?? new Set<T>()).add(member);
  }

  delete(member: T): void {
    for (const pattern of this.#patterns.get(member) ?? []) remove(this.#root, namesOf(pattern), member);
    this.#patterns.delete(member);
  }

  /** Adds the members with a pattern for `path` to `found`. */
  collect(path: string, found: Set<T>): void {
    if (this.#patterns.size > 0) visit(this.#root, path, 0, found);
  }
}

function namesOf(pattern: string): readonly string[] {
  const segments = pattern.split('/', SEGMENTS_MAX + 1);
  if (segments.length > SEGMENTS_MAX) segments[SEGMENTS_MAX] = '*';
  return segments.map((segment, at) => {
    if (at === segments.length - 1 && segment.endsWith('*'))
      return `*${segment.slice(0, -1).slice(0, GLOB_CHARACTERS_MAX)}`;
    return segment === '+' ? segment : `=${segment}`;
  });
}

/** `from` is where the next segment of `path` begins. */
function visit<T>(node: Node<T> | undefined, path: string, from: number, found: Set<T>): void {
  if (from > path.length) for (const member of node?.members ?? []) found.add(member);
  if (from > path.length || node?.children === undefined) return;
  const slash = path.indexOf('/', from);
  const segment = path.slice(from, slash < 0 ? undefined : slash);
  for (let length = Math.min(node.longestGlob, segment.length); length >= 0; length--)
    visit(node.children.get(`*${segment.slice(0, length)}`), path, path.length + 1, found);
  visit(node.children.get(`=${segment}`), path, from + segment.length + 1, found);
  visit(node.children.get('+'), path, from + segment.length + 1, found);
}

/** Removes a member, and returns whether `node` is empty afterwards. */
function remove<T>(node: Node<T>, [name, ...rest]: readonly string[], member: T): boolean {
  const child = name === undefined ? undefined : node.children?.get(name);
  if (name === undefined) node.members?.delete(member);
  else if (child !== undefined && remove(child, rest, member)) node.children?.delete(name);
  return !node.members?.size && !node.children?.size;
}
