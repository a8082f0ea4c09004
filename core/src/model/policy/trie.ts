/**
 * Patterns by segment. A lookup visits a node at most once, so it costs at most the size of the policies,
 * whatever they and the path hold; nothing is turned into a regular expression.
 */

import { moreSpecific, type Pattern } from '@holdfast/api/policy-pattern';
import type { Steps } from '../../base/pace.ts';

const STEP_NODES = 500;

type Leaf<T> = { readonly pattern: Pattern; readonly value: T };

type Glob<T> = Leaf<T> & {
  /** The longest other glob of the node whose text this one's begins with. */
  parent: Glob<T> | undefined;
};

/** One for each segment of each pattern, most of them with one child alone: what is empty is not there. */
type Node<T> = {
  children: Map<string, Node<T>> | undefined;
  any: Node<T> | undefined;
  /** Patterns without `*` by their last segment. */
  ends: Map<string, Leaf<T>> | undefined;
  /** The pattern whose last segment is `+`. */
  anyEnd: Leaf<T> | undefined;
  /** Patterns with `*`, sorted by their last text. */
  globs: Glob<T>[] | undefined;
};

export class PatternTrie<T> {
  readonly #root: Node<T> = emptyNode();
  /** Nodes whose globs are not in order yet. */
  readonly #unsorted = new Set<Node<T>>();

  /** Each pattern once, and all of them before `finish`. */
  add(pattern: Pattern, value: T): void {
    let node = this.#root;
    for (const segment of pattern.segments) node = childOf(node, segment);
    if (pattern.glob) {
      const glob = { pattern, value, parent: undefined };
      if (node.globs === undefined) node.globs = [glob];
      else node.globs.push(glob);
      this.#unsorted.add(node);
    } else if (pattern.last === '+') {
      node.anyEnd = { pattern, value };
    } else {
      node.ends ??= new Map();
      node.ends.set(pattern.last, { pattern, value });
    }
  }

  *finish(): Steps<void> {
    let sorted = 0;
    for (const { globs = [] } of this.#unsorted) {
      sortGlobs(globs);
      if (++sorted % STEP_NODES === 0) yield;
    }
    this.#unsorted.clear();
  }

  /** The most specific entry that matches `path`. */
  find(path: string): Leaf<T> | undefined {
    const parts = path.split('/');
    let best: Leaf<T> | undefined;
    const offer = (leaf: Leaf<T> | undefined) => {
      if (leaf !== undefined && (best === undefined || moreSpecific(leaf.pattern, best.pattern) > 0))
        best = leaf;
    };
    let level: Node<T>[] = [this.#root];
    for (let i = 0; i < parts.length && level.length > 0; i++) {
      const part = parts[i] ?? '';
      const next: Node<T>[] = [];
      for (const node of level) {
        if (node.globs !== undefined) offer(longestGlob(node.globs, part));
        if (i === parts.length - 1) {
          offer(node.ends?.get(part));
          offer(node.anyEnd);
        } else {
          const child = node.children?.get(part);
          if (child !== undefined) next.push(child);
          if (node.any !== undefined) next.push(node.any);
        }
      }
      level = next;
    }
    return best;
  }
}

function emptyNode<T>(): Node<T> {
  return { children: undefined, any: undefined, ends: undefined, anyEnd: undefined, globs: undefined };
}

function childOf<T>(node: Node<T>, segment: string): Node<T> {
  if (segment === '+') {
    node.any ??= emptyNode();
    return node.any;
  }
  node.children ??= new Map();
  let child = node.children.get(segment);
  if (child === undefined) {
    child = emptyNode();
    node.children.set(segment, child);
  }
  return child;
}

function sortGlobs<T>(globs: Glob<T>[]): void {
  globs.sort((a, b) => (a.pattern.last < b.pattern.last ? -1 : 1));
  let before: Glob<T> | undefined;
  for (const glob of globs) {
    let parent = before;
    while (parent !== undefined && !glob.pattern.last.startsWith(parent.pattern.last)) parent = parent.parent;
    glob.parent = parent;
    before = glob;
  }
}

/**
 * The glob with the longest text that `part` begins with. Everything between such a text and `part` in order
 * begins with that text too, so it is the last glob not above `part`, or one of its parents.
 */
function longestGlob<T>(globs: readonly Glob<T>[], part: string): Glob<T> | undefined {
  let low = 0;
  let high = globs.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((globs[middle]?.pattern.last ?? '') <= part) low = middle + 1;
    else high = middle;
  }
  let glob = low === 0 ? undefined : globs[low - 1];
  while (glob !== undefined && !part.startsWith(glob.pattern.last)) glob = glob.parent;
  return glob;
}
