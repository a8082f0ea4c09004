/**
 * Adapts an Acl to requests in a descendant namespace. For the descendant `team/`, a rule on `team/secret/a` then applies to a
 * request for `secret/a`.
 */
import type { AccessPath, Acl, ResultantAcl } from './acl.ts';

type Rules = ResultantAcl['exact_paths'];

const CLOSURES_BYTES = 1200;

/**
 * Returns `acl` as it applies in a descendant namespace. `prefix` is the descendant's path from the Acl's namespace, with a
 * trailing slash.
 */
export function aclBelow(acl: Acl, prefix: string): Acl {
  if (prefix === '' || acl.root) return acl;
  const names = prefix.split('/').slice(0, -1);
  const full = (path: string) => prefix + path.replace(/^\/+/, '');
  const request = <T extends AccessPath>(asked: T): T => inAncestorPaths(asked, prefix);
  return {
    root: false,
    ownBytes: (acl.ownBytes ?? 0) + CLOSURES_BYTES,
    expiries: acl.expiries,
    decide: (asked) => acl.decide(request(asked)),
    grantingPolicies: (asked) => acl.grantingPolicies(request(asked)),
    denies: (asked) => acl.denies(request(asked)),
    rulePath(path) {
      const rule = acl.rulePath(full(path));
      return rule === undefined ? undefined : patternBelow(rule, names);
    },
    permissions: (asked) => acl.permissions(request(asked)),
    rulePaths: () => acl.rulePaths().flatMap((pattern) => patternBelow(pattern, names) ?? []),
    capabilities: (path) => acl.capabilities(request(typeof path === 'string' ? { path } : path)),
    reaches: (mount) => acl.reaches(full(mount)),
    allowsEvent: (path, type) => acl.allowsEvent(full(path), type),
    subscribable: () => acl.subscribable().flatMap((pattern) => patternBelow(pattern, names) ?? []),
    grantedFrom: (namespace) => aclBelow(acl.grantedFrom(namespace), prefix),
    resultant: () => resultantBelow(acl.resultant(), names),
  };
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
  const literal = (path: string) => `${path}*`.search(/[+*]/);
  const all = [...Object.entries(exact_paths), ...globs].sort(([a], [b]) => literal(a) - literal(b));
  for (const [pattern, rule] of all) {
    const path = patternBelow(pattern, names);
    if (path === undefined) continue;
    if (hasPlus(path)) glob[path] = rule;
    else if (path.endsWith('*')) glob[path.slice(0, -1)] = rule;
    else exact[path] = rule;
  }
  return { root: false, exact_paths: exact, glob_paths: glob };
}
