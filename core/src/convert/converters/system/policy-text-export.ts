/**
 * Checks and writes policy text for an export to Vault or OpenBao (the target). The target parses a stored policy at each use,
 * and one that it cannot parse breaks every token that has it. Holdfast's parser accepts more than Go's, so only the forms that
 * both read alike are kept. All others are rewritten.
 */
import type { HclItem, HclObject, HclValue } from '../../../base/hcl/ast.ts';
import { repeatedKey } from '../../../base/hcl/blocks.ts';
import { hclTree } from '../../../base/hcl/parse.ts';
import type { Steps } from '../../../base/pace.ts';
import { ZERO_TIME } from '../../../base/time.ts';
import type { ParameterValues } from '../../../model/policy/parameters.ts';
import type { PathRule } from '../../../model/policy/policy.ts';
import { templateText } from '../../../model/policy/template.ts';
import type { Product } from '../../contract/converter.ts';

type Form = (value: HclValue, isJson: boolean) => boolean;

/** Capabilities and keys that only the other product has. */
export const LACKING: Readonly<Record<Product, readonly string[]>> = {
  vault: ['scan', 'expiration'],
  openbao: ['subscribe', 'recover', 'subscribe_event_types'],
};

/** Go refuses these characters, ends no line at a lone CR, and reads `\x` and octal escapes as bytes. */
const MISREAD = /^\uFEFF|[\0\uE123\p{Cs}]|\r(?!\n)|\\(?:[x0-7'/]|u[dD][89a-fA-F])/u;
const MISREAD_IN_JSON = /:\s*null\b|\$\{/;
const DURATION = /^(?:\d*|\d+d|(?:\d+(?:ms|s|m|h))+)$/;
const TIME = /^(?:\d+|\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(?:\.\d+)?(?:Z|[+-]\d\d:\d\d))$/;

const FORMS: Readonly<Record<string, Form>> = {
  comment: () => true,
  policy: ({ kind }) => kind === 'string',
  capabilities: isTextList,
  required_parameters: isTextList,
  subscribe_event_types: isTextList,
  allowed_parameters: isParameterMap,
  denied_parameters: isParameterMap,
  min_wrapping_ttl: (value) => DURATION.test(literalOf(value)),
  max_wrapping_ttl: (value) => DURATION.test(literalOf(value)),
  // OpenBao treats the zero time as one that has passed.
  expiration: (value) => TIME.test(literalOf(value)) && literalOf(value) !== ZERO_TIME,
};

/** The tree of a valid HCL text, or undefined if Go's parser may read another one. */
export function* portableTree(text: string): Steps<HclObject | undefined> {
  if (MISREAD.test(text) || (isJsonText(text) && MISREAD_IN_JSON.test(text))) return undefined;
  const root = yield* hclTree(text);
  return (yield* repeatedKey(root)) === undefined ? root : undefined;
}

/** Whether the product finds the same rules in the text of a valid ACL policy. */
export function* isPortable(text: string, product: Product): Steps<boolean> {
  const root = yield* portableTree(text);
  if (root === undefined) return false;
  const isJson = isJsonText(text);
  for (const item of root.items) {
    if (item.keys[0]?.text === 'name') {
      if (item.value.kind !== 'string') return false;
      continue;
    }
    for (const body of bodiesOf(item, isJson)) {
      if (body?.kind !== 'object' || !isPortableRule(body, isJson, LACKING[product])) return false;
      yield;
    }
  }
  return true;
}

export function isJsonText(text: string): boolean {
  return /^\s*\{/.test(text);
}

/** Formats a rule as an HCL `path` block. */
export function ruleText({ path, permissions, expireTime }: PathRule): string {
  const { capabilities, requiredParameters, eventTypes, minWrappingTtlMs, maxWrappingTtlMs } = permissions;
  const fields = {
    capabilities: [...capabilities],
    allowed_parameters: objectOf(permissions.allowedParameters),
    denied_parameters: objectOf(permissions.deniedParameters),
    required_parameters: requiredParameters.length > 0 && requiredParameters,
    subscribe_event_types: eventTypes.length > 0 && eventTypes,
    min_wrapping_ttl: minWrappingTtlMs > 0 && `${Math.ceil(minWrappingTtlMs)}ms`,
    max_wrapping_ttl: maxWrappingTtlMs > 0 && `${Math.ceil(maxWrappingTtlMs)}ms`,
    expiration: expireTime !== undefined && new Date(expireTime).toISOString(),
  };
  const lines = Object.entries(fields).map(([name, value]) => (value ? `  ${name} = ${hclOf(value)}\n` : ''));
  return `path ${hclOf(templateText(path))} {\n${lines.join('')}}\n`;
}

/** Preserves the author's text as a comment in a rewritten policy. */
export function asComment(text: string): string {
  const lines = text
    .toWellFormed()
    .trimEnd()
    .split(/\r\n?|\n/);
  return lines.map((line) => `# ${line.replace(/[\0\uE123]/g, '')}\n`).join('');
}

/** Formats a value as an HCL literal that Go's parser reads back unchanged. */
export function hclOf(value: unknown): string {
  if (typeof value === 'string')
    return JSON.stringify(value.toWellFormed()).replaceAll('${', '\\u0024{').replaceAll('\uE123', '\\ue123');
  if (typeof value === 'number')
    return Math.abs(value) > Number.MAX_SAFE_INTEGER ? value.toExponential() : `${value}`;
  if (Array.isArray(value)) return `[${value.map(hclOf).join(', ')}]`;
  if (typeof value !== 'object' || value === null) return String(value);
  return `{ ${Object.entries(value)
    .map(([name, one]) => `${hclOf(name)} = ${hclOf(one)}`)
    .join(', ')} }`;
}

function objectOf(values: ParameterValues | undefined): object | undefined {
  return values && Object.fromEntries(values);
}

/** Returns the bodies of an item's rules, with undefined for a rule that Go does not find. */
function bodiesOf({ keys, value }: HclItem, isJson: boolean): readonly (HclValue | undefined)[] {
  if (!isJson) return [keys.length === 2 ? value : undefined];
  return (value.kind === 'list' ? value.items : [value]).flatMap((paths) =>
    paths.kind === 'object' && paths.items.length > 0 ? paths.items.map((one) => one.value) : [undefined],
  );
}

function isPortableRule({ items }: HclObject, isJson: boolean, lacking: readonly string[]): boolean {
  const names = items.map(({ keys }) => (keys.length === 1 ? (keys[0]?.text ?? '') : ''));
  // In JSON, Go takes the fields of a rule for labels if they are all objects.
  if (isJson && !names.includes('capabilities') && !names.includes('policy')) return false;
  return items.every(({ value }, at) => {
    const name = names[at] ?? '';
    const used = name === 'capabilities' && value.kind === 'list' ? value.items.map(literalOf) : [name];
    return (
      names.indexOf(name) === at && !used.some((one) => lacking.includes(one)) && FORMS[name]?.(value, isJson)
    );
  });
}

function literalOf(value: HclValue): string {
  return value.kind === 'string' ? value.value : value.kind === 'number' ? value.text : value.kind;
}

function isTextList(value: HclValue): boolean {
  return value.kind === 'list' && value.items.every(({ kind }) => kind === 'string');
}

function isParameterMap(map: HclValue, isJson: boolean): boolean {
  if (map.kind !== 'object') return false;
  // Of two spellings of a name, Go keeps one at random.
  const names = new Set(map.items.map(({ keys }) => keys[0]?.text.toLowerCase()));
  return (
    names.size === map.items.length &&
    map.items.every(
      ({ value }) => value.kind === 'list' && value.items.every((one) => isParameterValue(one, isJson)),
    )
  );
}

/** In JSON, Go skips a boolean or a list within a list. The list may then be empty, which allows every value. */
function isParameterValue(value: HclValue, isJson: boolean): boolean {
  if (value.kind === 'number') return Math.abs(value.value) <= Number.MAX_SAFE_INTEGER;
  if (value.kind === 'string' || isJson) return value.kind === 'string';
  if (value.kind === 'list') return value.items.every((one) => isParameterValue(one, isJson));
  return value.kind === 'bool' || value.items.every((one) => isParameterValue(one.value, isJson));
}
