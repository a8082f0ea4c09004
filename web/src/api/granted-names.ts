/**
 * Derives from a token's ACL rules the names of the roles, keys or other items that it may use. This works for a token that may
 * not list them. Pure.
 */
import type { Json } from './call.ts';
import { ANY_SEGMENT, ANY_SUFFIX, capabilitiesOn, grantsBelow } from './reach.ts';

/** An operation on a named item: a request to `path`, the name and `suffix`, with one of the capabilities in `can`. */
export type Use = {
  readonly label: string;
  readonly path: string;
  readonly suffix?: string;
  readonly can: readonly string[];
};

/** The operation of reading the settings of an item below `path`. */
export function viewing(path: string): Use {
  return { label: 'View settings', path, can: ['read'] };
}

/** Returns those of `uses` that the ACL allows on the item `name`. */
export function usesOf<T extends Use>(acl: Json, uses: readonly T[], name: string): readonly T[] {
  return uses.filter(({ path, suffix = '', can }) =>
    capabilitiesOn(acl, path + name + suffix).some((one) => can.includes(one)),
  );
}

/**
 * Returns the sorted names of the items on which the rules allow one of `uses`. A name from a rule with wildcards is a pattern
 * (see `isPattern`). Names with slashes are returned only if `isNested` is set.
 */
export function grantedNames(acl: Json, uses: readonly Use[], isNested = false): readonly string[] {
  const names = uses.flatMap((use) =>
    [...grantsBelow(acl, use.path)]
      .map(({ path }) => nameIn(path.slice(use.path.length), use))
      .filter((name) => name !== '' && !name.endsWith('/') && (isNested || !name.includes('/')))
      .filter((name) => usesOf(acl, [use], name).length > 0),
  );
  return [...new Set(names)].sort();
}

/** Whether a name contains the placeholder for a policy's `+` or `*` wildcard. */
export function isPattern(name: string): boolean {
  return name.includes(ANY_SEGMENT) || name.includes(ANY_SUFFIX);
}

/** Formats a pattern as a policy writes it. */
export function patternText(name: string): string {
  return name.replaceAll(ANY_SEGMENT, '+').replaceAll(ANY_SUFFIX, '*');
}

function nameIn(rest: string, { suffix }: Use): string {
  const end = suffix && [suffix, `/${ANY_SUFFIX}`, `/${ANY_SEGMENT}`].find((one) => rest.endsWith(one));
  return end ? rest.slice(0, -end.length) : rest;
}
