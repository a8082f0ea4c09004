/**
 * Exports ACL and password policies to Vault or OpenBao (the target). An ACL policy may deny, so none is left out: it keeps its
 * text, or is changed so that it grants no more. A closed policy is one that an earlier migration could not convert, and that
 * grants nothing.
 */
import { parsePattern } from '@holdfast/api/policy-pattern';
import { isWithin, namespacePath, relativeTo } from '../../../base/namespace.ts';
import { paceOf, runPaced } from '../../../base/pace.ts';
import { Refusal } from '../../../base/refusal.ts';
import { ZERO_TIME } from '../../../base/time.ts';
import { DEFAULT_POLICY } from '../../../model/policy/default-policies.ts';
import { IMMUTABLE_POLICIES } from '../../../model/policy/names.ts';
import {
  PASSWORD_POLICIES,
  parsePasswordPolicy,
  type StoredPasswordPolicy,
} from '../../../model/policy/password-policy.ts';
import { expireTimeOf, POLICY_PREFIX, type PolicyEntry } from '../../../model/policy/policies.ts';
import { isTemplated, type PathRule, readPolicy } from '../../../model/policy/policy.ts';
import type { ExportItem, ExportSection } from '../../contract/exporter.ts';
import { fieldsOf } from '../../contract/fields.ts';
import { Unconvertible } from '../../source/storage.ts';
import { addedDenials, pathOf } from './policy-denials-export.ts';
import { changesFor } from './policy-rules-export.ts';
import { asComment, hclOf, isJsonText, isPortable, portableTree, ruleText } from './policy-text-export.ts';
import { policyWarnings } from './policy-warnings-export.ts';

export const POLICY_EXPORTS: readonly ExportSection[] = [
  { keys: POLICY_PREFIX, export: exportAcl, ifLeftOut: 'everything' },
  { keys: PASSWORD_POLICIES, path: 'policies/password/', export: exportPasswordPolicy, ifLeftOut: 'nothing' },
];

/** The maximum size of the character set across all rules of a password policy, in both products. */
const CHARSET_MAX = 256;

async function exportAcl(item: ExportItem): Promise<void> {
  const { name } = item;
  if (IMMUTABLE_POLICIES.has(name)) {
    // Each server has its own text for these, and a new namespace needs a copy.
    const own = item.mount.entry.namespace && (await item.target.initial.get(`sys/policy/${name}`));
    if (own) item.put(`sys/policy/${name}`, own);
    return;
  }
  const entry = item.json<PolicyEntry>();
  // The built-in policy would take the place of an expired `default`.
  if (name !== 'default' && expireTimeOf(entry) <= item.now) return;
  const path = `policies/acl/${name}`;
  await item.part(path, () => writeAcl(item, path, entry));
}

async function writeAcl(item: ExportItem, path: string, entry: PolicyEntry): Promise<void> {
  const isVault = item.target.product === 'vault';
  const keepsExpiration = !isVault && item.name !== 'default';
  const stored = await rulesOf(item, entry);
  const rules = keepsExpiration ? stored : stored.map((rule) => expiringBy(rule, expireTimeOf(entry)));
  const isIntact = !entry.isClosed && (keepsExpiration || entry.expiration === undefined);
  const text = await textOf(item, path, entry, rules, isIntact);
  const inOpenBao = (name: string, absent: unknown) => (value: unknown) =>
    isVault ? {} : { [name]: value ?? absent };
  item.put(`sys/policy/${item.name}`, {
    ...(isVault && { Version: 2 }),
    Type: 0,
    Templated: rules.some(isTemplated),
    ...fieldsOf(entry, {
      policy: () => ({ Raw: text }),
      version: inOpenBao('DataVersion', 1),
      modified: inOpenBao('Modified', ZERO_TIME),
      needsCas: inOpenBao('CASRequired', false),
      allowsSlashes: inOpenBao('AllowSlashesInIdentityTemplates', false),
      allowsWildcards: inOpenBao('AllowWildcardsInIdentityTemplates', false),
      expiration: (time) => (keepsExpiration ? { Expiration: time ?? ZERO_TIME } : {}),
      semantics: { omitted: 'the target has its own; the warnings name the differences' },
      isClosed: { omitted: 'the rules are written without their grants' },
    }),
  });
  if (entry.isClosed)
    item.report(
      'loss',
      'it is closed, and grants nothing on the target either: write its original text there, which its comment holds',
      path,
    );
  if (entry.needsCas && isVault)
    item.report('loss', 'Vault has no cas_required: a write of the policy needs no version', path);
  if (entry.policy !== DEFAULT_POLICY)
    for (const warning of policyWarnings(rules, entry, item.target.product))
      item.report('warning', warning, path);
  if (text === entry.policy) item.verify(path, { except: ['modified'] });
}

async function rulesOf(item: ExportItem, { policy, isClosed }: PolicyEntry): Promise<readonly PathRule[]> {
  try {
    return (await runPaced(readPolicy(policy, new Map(), isClosed), paceOf(item.env))).rules;
  } catch (error) {
    if (!(error instanceof Refusal)) throw error;
    throw new Unconvertible(
      'the policy cannot be parsed, and its holders would gain rights without it: rewrite or delete it',
    );
  }
}

function expiringBy(rule: PathRule, time: number): PathRule {
  return time < (rule.expireTime ?? Infinity) ? { ...rule, expireTime: time } : rule;
}

/**
 * Returns the policy text for the target: the original if it means the same there, or else a rewritten one. `isIntact` means that
 * `all` are still the rules of the original text.
 */
async function textOf(
  item: ExportItem,
  path: string,
  entry: PolicyEntry,
  all: readonly PathRule[],
  isIntact: boolean,
): Promise<string> {
  const { product } = item.target;
  const pace = paceOf(item.env);
  let rules = all.filter(({ expireTime = Infinity }) => expireTime > item.now);
  let keepsText = isIntact && (await runPaced(isPortable(entry.policy, product), pace));
  for (const { report, text, apply } of changesFor(
    product,
    entry,
    await item.once('namespaces', () => namespacesFrom(item)),
  )) {
    const before = rules;
    rules = before.map(apply);
    if (rules.every((rule, at) => rule === before[at])) continue;
    keepsText = false;
    item.report(report, text, path);
  }
  const denials = await runPaced(addedDenials(rules, product), pace);
  if (denials.some(hasWildcard))
    item.report(
      'loss',
      'deny rules with wildcards are added, because its grants would bypass its denials on the target. They may deny more than Holdfast does',
      path,
    );
  else if (denials.length > 0)
    item.report(
      'note',
      'deny rules are added, because its grants would bypass its denials on the target. Add them to the source of the policy too',
      path,
    );
  const added =
    denials.length > 0
      ? `\n# Added by the export: Holdfast extends the denials above to these paths.\n${denials.map(ruleText).join('')}`
      : '';
  if (keepsText && !(added && isJsonText(entry.policy))) return entry.policy + added;
  item.report('note', 'its text is rewritten for the target, and keeps the original as a comment', path);
  return `${rules.map(ruleText).join('')}${added}\n# The text in Holdfast:\n${asComment(entry.policy)}`;
}

function hasWildcard(rule: PathRule): boolean {
  const { glob, wildcards } = parsePattern(pathOf(rule));
  return glob || wildcards > 0;
}

function namespacesFrom(item: ExportItem): readonly string[] {
  const own = item.mount.entry.namespace;
  return item
    .namespaces()
    .flatMap(({ namespace }) =>
      isWithin(namespace, own) ? [relativeTo(own, namespacePath(namespace))] : [],
    );
}

async function exportPasswordPolicy(item: ExportItem): Promise<void> {
  const path = `policies/password/${item.name}`;
  const stored = item.json<StoredPasswordPolicy>();
  const { length, rules } = parsePasswordPolicy(stored.policy);
  if (new Set(rules.flatMap(({ charset }) => charset)).size > CHARSET_MAX)
    throw new Unconvertible(
      `the target allows ${CHARSET_MAX} different characters, and generates no password without the policy: shorten its charsets`,
    );
  const keepsText = (await runPaced(portableTree(stored.policy), paceOf(item.env))) !== undefined;
  const blocks = rules.map(
    ({ charset, minChars }) =>
      `rule "charset" {\n  charset = ${hclOf(charset.join(''))}\n  min-chars = ${minChars}\n}\n`,
  );
  item.put(
    `sys/password_policy/${item.name}`,
    fieldsOf(stored, {
      policy: (text) => ({ policy: keepsText ? text : `length = ${length}\n${blocks.join('')}` }),
      entropy_source: 'entropy_source',
    }),
  );
  if (keepsText) item.verify(path);
  else item.report('note', 'its text is rewritten for the target, with the same rules', path);
}
