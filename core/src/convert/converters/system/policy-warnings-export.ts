/**
 * Warns where an exported policy may decide differently on Vault or OpenBao (the target). That depends on a token's other
 * policies, on its identity or on the spelling of a request, so no other text would repair it. `model/policy/differences.ts` does
 * the same for imports.
 */
import {
  FREE_TEMPLATE,
  OWN_ENTITY,
  WITH_CASELESS_NAMES,
  WITH_EQUIVALENTS,
} from '../../../model/policy/differences.ts';
import type { PathRule } from '../../../model/policy/policy.ts';
import type { Matching } from '../../../model/policy/rule-index.ts';
import type { Product } from '../../contract/converter.ts';
import { isDenial, pathOf } from './policy-denials-export.ts';

/** Patterns that match a folder only with its slash, and only without it. */
const WITH_SLASH = /(?:\/|metadata\.[^{}]*\}\})\*$|(?:^|\/)\+\/(?:.*\/)?$/;
const WITHOUT_SLASH = /(?:^|\/)\+(?:$|\/[^*]*$)/;
const AWS_CREDENTIALS = /\/(?:creds|sts)\/[^*]/;

/**
 * Returns the warnings for one policy. `matching.semantics` names the product for which a migrated policy was written, and is
 * undefined for Holdfast's own.
 */
export function policyWarnings(
  rules: readonly PathRule[],
  matching: Matching,
  product: Product,
): readonly string[] {
  const { semantics, allowsSlashes, allowsWildcards } = matching;
  const isVault = product === 'vault';
  const [paths, denied] = [rules.map(pathOf), rules.filter(isDenial).map(pathOf)];
  const literals = paths.map((path) => path.replace(/\{\{[^{}]*\}\}/g, 'x'));
  const hasFreeTemplate = paths.some(isFreeTemplate);
  const hasSameListOrder = isVault
    ? semantics === 'vault'
    : semantics === undefined || semantics === 'openbao';
  const isAboutFolder = (path: string) => WITH_SLASH.test(path) || WITHOUT_SLASH.test(path);
  const warnings: readonly (readonly [applies: boolean, text: string])[] = [
    [
      hasSameListOrder
        ? denied.some((path) => (isVault ? WITH_SLASH : WITHOUT_SLASH).test(path))
        : paths.some(isAboutFolder),
      isVault
        ? 'for a LIST of a/b/, Vault prefers a wildcard rule that matches a/b, such as a/* of any policy of the token, to a/b/*. To decide the listing of a folder, add a rule for exactly a/b/'
        : 'for a LIST of a/b/, OpenBao prefers a wildcard rule that matches a/b/, such as a/* of any policy of the token, to a/+. To decide the listing of a folder, add a rule for exactly a/b/',
    ],
    [
      hasFreeTemplate && isVault && !allowsSlashes,
      'Vault also inserts a template value with a slash, which grants nothing here: check who can set these names and metadata',
    ],
    [
      isVault && (allowsWildcards ? hasFreeTemplate : denied.some(isFreeTemplate)),
      'Vault skips a rule, even a deny rule, whose template value contains * or +',
    ],
    [
      hasFreeTemplate && !isVault && !(allowsSlashes && allowsWildcards),
      'OpenBao refuses every request of a token whose template value has a slash or wildcard that the policy does not allow',
    ],
    [
      semantics === undefined && paths.some((path) => /\{\{[^{}]*metadata\./.test(path)),
      'the target inserts an empty metadata value into a template, where Holdfast skips the rule: delete such values',
    ],
    [
      denied.some(
        (path) => WITH_EQUIVALENTS.test(path) || AWS_CREDENTIALS.test(path) || WITH_CASELESS_NAMES.test(path),
      ),
      'on the target a deny rule covers only its own spelling of a path: a wider grant may reach the same item in another letter case, by a name in the request body, or by an equivalent path such as sys/policy/NAME',
    ],
    [
      literals.some((path) => path !== path.toLowerCase() && WITH_CASELESS_NAMES.test(path)),
      'the target matches a name only in the letter case of the rule, even where the endpoint ignores case',
    ],
    [
      literals.some((path) => /[^/]\+|\+[^/]/.test(path) && /^\+\/|\/\+/.test(path)),
      'on the target a + inside a path segment lowers the precedence of its rule',
    ],
    [
      rules.some(({ permissions }) => permissions.allowedParameters || permissions.deniedParameters),
      "the target compares parameters as they are sent. Its constraints miss a field's other names, other spellings of a value, the items of a comma-separated list or a batch, and LIST and DELETE requests: prefer allowed_parameters with exact values",
    ],
    [
      rules.some(({ permissions }) => permissions.requiredParameters?.length),
      'on the target, a null value satisfies required_parameters',
    ],
  ];
  return warnings.filter(([applies]) => applies).map(([, text]) => text);
}

/** Whether the path has a template whose value may have special characters, such as a name or metadata. */
function isFreeTemplate(path: string): boolean {
  return path.includes('{{') && path !== OWN_ENTITY && FREE_TEMPLATE.test(path);
}
