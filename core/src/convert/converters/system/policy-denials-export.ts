/**
 * Adds deny rules to a policy that is exported to Vault or OpenBao (the target). Holdfast extends a `deny` to the listing of its
 * folder, and to the alternative names of its path. The target does not, so a policy whose own grants would bypass one of its
 * denials gets further denials. A denial never grants anything, whatever other policies a token has.
 */
import { matchesPath, parsePattern } from '@holdfast/api/policy-pattern';
import type { Steps } from '../../../base/pace.ts';
import type { Acl } from '../../../model/policy/acl.ts';
import { aclOf } from '../../../model/policy/compile.ts';
import { DENY } from '../../../model/policy/permissions.ts';
import type { PathRule } from '../../../model/policy/policy.ts';
import { compileRules } from '../../../model/policy/rule-index.ts';
import { parseTemplate, templateText } from '../../../model/policy/template.ts';
import { PATH_ALIASES } from '../../../requests/kernel/authorization/equivalent-paths.ts';
import type { Product } from '../../contract/converter.ts';

/** A placeholder for a segment that no rule names. */
const ANY_NAME = '\u0001';

/** Returns the deny rules to add to a policy with these rules. */
export function* addedDenials(rules: readonly PathRule[], product: Product): Steps<readonly PathRule[]> {
  const denials = rules.filter(isDenial);
  if (denials.length === 0) return [];
  // Equal templates have equal values, so they can be compared as text.
  const literal = rules.map((rule) => ({ ...rule, path: [{ kind: 'text', text: pathOf(rule) } as const] }));
  const acl = aclOf([{ index: yield* compileRules(literal, undefined) }]);
  const listing = new Set(
    rules.filter(({ permissions }) => permissions.capabilities.has('list')).map(pathOf),
  );
  const grantsList = (path: string) => listing.has(acl.rulePath(path) ?? ANY_NAME);
  const added = new Map<string, PathRule>();
  for (const denial of denials) {
    const denied = pathOf(denial);
    for (const text of [...folderPaths(acl, denied, product, grantsList), ...aliasPaths(acl, denied)])
      added.set(`${denial.expireTime} ${text}`, {
        ...denial,
        path: parseTemplate(text) ?? denial.path,
        permissions: DENY,
      });
    yield;
  }
  return [...added.values()];
}

export function isDenial({ permissions }: PathRule): boolean {
  return permissions.capabilities.has('deny');
}

export function pathOf({ path }: PathRule): string {
  return templateText(path).replace(/^\//, '');
}

/**
 * Returns the paths to deny so that the listing of the folder `denied` stays denied. For a LIST, Vault prefers a wildcard rule
 * for the folder without its slash, and OpenBao one for the folder with it. Both prefer an exact rule.
 */
function folderPaths(
  acl: Acl,
  denied: string,
  product: Product,
  grantsList: (path: string) => boolean,
): readonly string[] {
  const { wildcards, glob } = parsePattern(denied);
  const bare = denied.replace(/\/\*?$/, '');
  const isMissed =
    product === 'vault'
      ? bare !== denied && (glob || wildcards > 0)
      : bare === denied && !glob && wildcards > 0;
  const folder = `${sampleOf(bare)}/`;
  if (!isMissed || !acl.denies({ path: folder }) || acl.rulePath(folder) === folder) return [];
  if (!grantsList(product === 'vault' ? sampleOf(bare) : folder)) return [];
  return [product === 'vault' && wildcards > 0 ? bare : `${bare}/`];
}

/** Returns the paths to deny so that the alternative names of the path `denied` stay denied. */
function aliasPaths(acl: Acl, denied: string): readonly string[] {
  const pattern = parsePattern(denied);
  const renamed = (from: string, to: string, literalMin: number) => {
    const isBelow = denied.startsWith(from) && /^(?:$|\/)/.test(denied.slice(from.length));
    const rests = isBelow
      ? [denied.slice(from.length)]
      : ['', '/*'].filter((rest) => matchesPath(pattern, sampleOf(from + rest)));
    return rests.flatMap((rest) => {
      const path = sampleOf(to + rest);
      const equivalents = [{ path: sampleOf(from + rest), literalMin }];
      return acl.denies({ path, equivalents }) && !acl.capabilities(path).includes('deny') ? [to + rest] : [];
    });
  };
  return PATH_ALIASES.flatMap(([second, main]) => [
    ...renamed(main, second, 0),
    ...renamed(second, main, second.length + 2),
  ]);
}

/** Returns one path that matches the pattern. */
function sampleOf(pattern: string): string {
  return pattern.replace(/(?<=^|\/)\+(?=\/|$)|\*$/g, ANY_NAME);
}
