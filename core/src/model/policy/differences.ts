/**
 * Finds where a migrated policy still decides differently than on the source, the Vault or OpenBao cluster that it came from
 * (docs/decisions/0135-policy-semantics.md). The restore and the import report the same differences.
 */
import { isOfVault, type PolicySemantics } from '@holdfast/api/policy-semantics';
import { HclError } from '../../base/hcl/ast.ts';
import { eachBlock, toPlainJson } from '../../base/hcl/blocks.ts';
import { hclTree } from '../../base/hcl/parse.ts';
import type { Steps } from '../../base/pace.ts';

/** The paths of all rules and of those that deny, and the keys that any rule has. */
type Outline = {
  readonly paths: readonly string[];
  readonly denied: readonly string[];
  readonly keys: ReadonlySet<string>;
};

const CAPABILITY_KEYS = ['capabilities', 'policy'];
const UNENFORCED = [
  'mfa_methods',
  'control_group',
  'pagination_limit',
  'list_scan_response_keys_filter_path',
];
/** Matches a template whose value may have special characters. An ID has none. */
export const FREE_TEMPLATE: RegExp = /(?:\.name\s*\}\}|metadata\.)/;
/** Every `default` policy has this path, which only reads the caller's own entity. */
export const OWN_ENTITY = 'identity/entity/name/{{identity.entity.name}}';
/** Matches rule paths whose endpoints may also be reachable by another, equivalent path. */
export const WITH_EQUIVALENTS: RegExp = /(?:^|\/)(?:sys|identity|auth)\/[^*]/;
/** Matches rule paths whose endpoints may ignore the case of names. */
export const WITH_CASELESS_NAMES: RegExp =
  /(?:^|\/)(?:sys|identity|auth|(?:static-)?(?:role|creds?)|library|issuer|key)\//;

/**
 * Collects the paths and keys of a policy. Unlike `parsePolicy`, it accepts any key. It stops at a syntax error, which is
 * reported when the policy is written.
 */
export function* policyOutline(text: string): Steps<Outline> {
  const paths: string[] = [];
  const denied: string[] = [];
  const keys = new Set<string>();
  try {
    yield* hclTree(text, function* (item) {
      for (const { labels, body } of eachBlock({ items: [item] }, 'path', 1)) {
        paths.push(...labels);
        for (const field of body.items) {
          const key = field.keys[0]?.text ?? '';
          keys.add(key);
          if (CAPABILITY_KEYS.includes(key) && [toPlainJson(field.value)].flat().includes('deny'))
            denied.push(...labels);
        }
        yield;
      }
      return undefined;
    });
  } catch (error) {
    if (!(error instanceof HclError)) throw error;
  }
  return { paths, denied, keys };
}

/** The keys that restrict a rule on the source, and that Holdfast refuses. */
export function unenforcedKeys({ keys }: Outline): readonly string[] {
  return UNENFORCED.filter((key) => keys.has(key));
}

/**
 * Returns a note for each kind of rule that may decide differently here. The other policies of a token are unknown, so it adds a
 * note when in doubt.
 */
export function policyDifferences(
  { paths, denied, keys }: Outline,
  semantics: PolicySemantics,
): readonly string[] {
  if (semantics === 'holdfast') return [];
  const literals = paths.map((path) => path.replace(/\{\{[^{}]*\}\}/g, 'x'));
  const notes: readonly (readonly [applies: boolean, text: string])[] = [
    [
      paths.some((path) => path.includes('{{') && path !== OWN_ENTITY && FREE_TEMPLATE.test(path)),
      isOfVault(semantics)
        ? 'template values may contain slashes, as in Vault; one with * or + grants nothing unless you set allow_wildcards_in_identity_templates'
        : 'a template value with a slash or wildcard that the policy does not allow grants nothing; the other rules still apply',
    ],
    [
      denied.some((path) =>
        (semantics === 'vault' ? /(?:\/|metadata\.[^{}]*\}\})[*+]?$/ : /(?:^|\/)\+(?:$|\/[^*]*$)/).test(path),
      ),
      "a deny rule for a folder also refuses listing it, where the source may let another rule's list capability win",
    ],
    [
      denied.some((path) => WITH_EQUIVALENTS.test(path)),
      'its deny rules also cover equivalent paths, such as sys/policy/NAME for sys/policies/acl/NAME',
    ],
    [
      literals.some((path) => path !== path.toLowerCase() && WITH_CASELESS_NAMES.test(path)),
      'its rules match a name in any letter case where the endpoint ignores case',
    ],
    [
      literals.some((path) => /[^/]\+|\+[^/]/.test(path) && /^\+\/|\/\+/.test(path)),
      'a + inside a path segment does not lower the precedence of its rule, as it does on the source',
    ],
    [
      ['allowed', 'denied', 'required'].some((kind) => keys.has(`${kind}_parameters`)),
      'its parameter constraints compare values as the endpoint parses them, so they also allow or deny other spellings of a listed value',
    ],
  ];
  return notes.filter(([applies]) => applies).map(([, note]) => note);
}
