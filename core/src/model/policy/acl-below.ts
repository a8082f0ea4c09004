/**
 * Adapts an Acl to requests in a descendant namespace. For the descendant `team/`, a rule on `team/secret/a` then applies to a
 * request for `secret/a`.
 */

import type { Charge } from '../../base/charge.ts';
import type { Namespace } from '../../base/namespace.ts';
import type { AccessPath, AccessRequest, Acl, ResultantAcl } from './acl.ts';

type Rules = ResultantAcl['exact_paths'];

const VIEW_BYTES = 300;

/**
 * Returns `acl` as it applies in a descendant namespace. `prefix` is the descendant's path from the Acl's namespace, with a
 * trailing slash.
 */
export function aclBelow(acl: Acl, prefix: string): Acl {
  return prefix === '' || acl.root ? acl : new AclBelow(acl, prefix);
}

class AclBelow implements Acl {
  readonly root = false;
  readonly ownBytes: number;
  readonly expiries: readonly number[] | undefined;
  readonly #acl: Acl;
  readonly #prefix: string;

  constructor(acl: Acl, prefix: string) {
    this.ownBytes = (acl.ownBytes ?? 0) + VIEW_BYTES + prefix.length;
    this.expiries = acl.expiries;
    this.#acl = acl;
    this.#prefix = prefix;
  }

  decide(request: AccessRequest) {
    return this.#acl.decide(inAncestorPaths(request, this.#prefix));
  }

  grantingPolicies(request: AccessPath & Pick<AccessRequest, 'operation'>) {
    return this.#acl.grantingPolicies(inAncestorPaths(request, this.#prefix));
  }

  denies(path: AccessPath) {
    return this.#acl.denies(inAncestorPaths(path, this.#prefix));
  }

  rulePath(path: string) {
    const rule = this.#acl.rulePath(this.#full(path));
    return rule === undefined ? undefined : patternBelow(rule, this.#names());
  }

  permissions(path: AccessPath) {
    return this.#acl.permissions(inAncestorPaths(path, this.#prefix));
  }

  rulePaths() {
    return this.#below(this.#acl.rulePaths());
  }

  capabilities(path: string | AccessPath) {
    return this.#acl.capabilities(inAncestorPaths(typeof path === 'string' ? { path } : path, this.#prefix));
  }

  reaches(mount: string) {
    return this.#acl.reaches(this.#full(mount));
  }

  allowsEvent(path: string, type: string) {
    return this.#acl.allowsEvent(this.#full(path), type);
  }

  subscribable() {
    return this.#below(this.#acl.subscribable());
  }

  grantedFrom(namespace: Namespace | undefined) {
    return aclBelow(this.#acl.grantedFrom(namespace), this.#prefix);
  }

  chargedTo(charge: Charge) {
    return aclBelow(this.#acl.chargedTo(charge), this.#prefix);
  }

  resultant() {
    return resultantBelow(this.#acl.resultant(), this.#names());
  }

  #full(path: string): string {
    return this.#prefix + path.replace(/^\/+/, '');
  }

  #names(): readonly string[] {
    return this.#prefix.split('/').slice(0, -1);
  }

  #below(patterns: readonly string[]): readonly string[] {
    const names = this.#names();
    return patterns.flatMap((pattern) => patternBelow(pattern, names) ?? []);
  }
}

/** Translates a request in the descendant at `prefix` to the paths of its ancestor. */
export function inAncestorPaths<T extends AccessPath>(request: T, prefix: string): T {
  const depth = prefix.split('/').length - 1;
  const moved = <P extends Pick<AccessPath, 'path' | 'spelling'>>(asked: P): P => {
    const { spelling } = asked;
    return {
      ...asked,
      path: prefix + asked.path.replace(/^\/+/, ''),
      spelling:
        spelling && ((segment: string, at: number) => (at < depth ? segment : spelling(segment, at - depth))),
    };
  };
  const { equivalents } = request;
  return {
    ...moved(request),
    ...(equivalents && { equivalents: equivalents.map((other) => ({ ...moved(other), depth })) }),
  };
}

/** What is left of a rule's path inside the namespace `names`; undefined when it matches nothing there. */
function patternBelow(pattern: string, names: readonly string[]): string | undefined {
  const segments = pattern.split('/');
  for (const [at, name] of names.entries()) {
    const segment = segments[at] ?? '';
    if (at === segments.length - 1)
      return segment.endsWith('*') && name.startsWith(segment.slice(0, -1)) ? '*' : undefined;
    if (segment !== '+' && segment !== name) return undefined;
  }
  return segments.slice(names.length).join('/');
}

function resultantBelow({ exact_paths, glob_paths }: ResultantAcl, names: readonly string[]): ResultantAcl {
  const hasPlus = (path: string) => path.split('/').includes('+');
  const globs = Object.entries(glob_paths).map(
    ([path, rule]) => [hasPlus(path) ? path : `${path}*`, rule] as const,
  );
  const exact: Record<string, Rules[string]> = Object.create(null);
  const glob: Record<string, Rules[string]> = Object.create(null);
  // Of two rules that become the same, the one whose first wildcard comes later decides.
  const all = [...Object.entries(exact_paths), ...globs]
    .map(([pattern, rule]) => ({ pattern, rule, literal: `${pattern}*`.search(/[+*]/) }))
    .sort((a, b) => a.literal - b.literal);
  for (const { pattern, rule } of all) {
    const path = patternBelow(pattern, names);
    if (path === undefined) continue;
    if (hasPlus(path)) glob[path] = rule;
    else if (path.endsWith('*')) glob[path.slice(0, -1)] = rule;
    else exact[path] = rule;
  }
  return { root: false, exact_paths: exact, glob_paths: glob };
}
