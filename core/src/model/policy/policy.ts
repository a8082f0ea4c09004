/** Reads the text of an ACL policy, HCL or JSON, by the rules of Vault's policy documentation. */
import { withInvisibleNamed } from '@holdfast/api/invisible';
import { completeTime } from '@holdfast/api/typed-time';
import { HclError, type HclObject, type HclValue } from '../../base/hcl/ast.ts';
import {
  eachBlock,
  hclErrorText,
  itemsNamed,
  lastItemNamed,
  onlyKeys,
  repeatedKey,
  toPlainJson,
} from '../../base/hcl/blocks.ts';
import { hclTree } from '../../base/hcl/parse.ts';
import { runSync, type Steps } from '../../base/pace.ts';
import { badRequest } from '../../base/refusal.ts';
import { parseDuration, ZERO_TIME } from '../../base/time.ts';
import type { Capability } from './acl.ts';
import type { ParameterValues } from './parameters.ts';
import { DENY, onlyHasCapabilities, type Permissions } from './permissions.ts';
import { parseTemplate, type Template } from './template.ts';

export type PathRule = {
  readonly path: Template;
  readonly permissions: Permissions;
  /** The time at which the rule expires, ms since 1970. */
  readonly expireTime?: number;
};

/** Parses RFC 3339 or Unix seconds to ms since 1970. Infinity for no time, and undefined for invalid input. */
export function parseExpiration(text: string): number | undefined {
  if (text === '' || text === ZERO_TIME) return Infinity;
  return /^\d{1,11}$/.test(text) ? Number(text) * 1000 : completeTime(text);
}

/** Whether its path has `{{…}}`. */
export function isTemplated(rule: PathRule): boolean {
  return rule.path.length > 1;
}

export type ParsedPolicy = {
  readonly rules: readonly PathRule[];
  /** Warnings for its author. */
  readonly warnings: readonly string[];
};

const TOP_KEYS = new Set(['name', 'path']);
const PATH_KEYS = new Set([
  'comment',
  'policy',
  'capabilities',
  'allowed_parameters',
  'denied_parameters',
  'required_parameters',
  'min_wrapping_ttl',
  'max_wrapping_ttl',
  'subscribe_event_types',
  'expiration',
]);

const CAPABILITIES: ReadonlyMap<string, Capability> = new Map(
  (
    [
      'create',
      'read',
      'update',
      'delete',
      'list',
      'scan',
      'patch',
      'sudo',
      'deny',
      'subscribe',
      'recover',
    ] as const
  ).map((name) => [name, name]),
);

/** The values of the old `policy = "…"`. */
const LEGACY: ReadonlyMap<string, readonly Capability[]> = new Map<string, readonly Capability[]>([
  ['deny', ['deny']],
  ['read', ['read', 'list']],
  ['write', ['create', 'read', 'update', 'delete', 'list']],
  ['sudo', ['create', 'read', 'update', 'delete', 'list', 'sudo']],
]);

/**
 * The rules of `source`. Throws Refusal 400 `failed to parse policy: …` that names the path or the line. What
 * this server would not enforce (control groups, MFA methods) is refused instead of ignored.
 */
export function parsePolicy(source: string): ParsedPolicy {
  return runSync(readPolicy(source));
}

/** Rules that are read in one step. */
const STEP_RULES = 100;
/** Names and values of parameters that are read in one step. */
const STEP_VALUES = 2000;

/**
 * Like `parsePolicy`, but yields in between, for long policies. `granted` is a cache through which rules with the same
 * capabilities share one Permissions object. With `isClosed`, the rules grant nothing (see `closedRule`).
 */
export function* readPolicy(
  source: string,
  granted: Map<string, Permissions> = new Map(),
  isClosed = false,
): Steps<ParsedPolicy> {
  try {
    const rules: PathRule[] = [];
    // Syntax errors and unknown keys are reported first, wherever they occur.
    const mistakes: unknown[] = [];
    const root = yield* hclTree(source, function* (item) {
      try {
        for (const { labels, body } of eachBlock({ items: mistakes.length > 0 ? [] : [item] }, 'path', 1)) {
          rules.push(yield* (isClosed ? closedRule : pathRule)(labels[0] ?? '', body, granted));
          if (rules.length % STEP_RULES === 0) yield;
        }
      } catch (mistake) {
        mistakes.push(mistake);
      }
      const isDone = item.keys[0]?.text === 'path' && !item.assigned && !(yield* repeatedKey(item.value));
      return isDone ? undefined : item;
    });
    checkKeys(root, TOP_KEYS);
    if (mistakes.length > 0) throw mistakes[0];
    const twice = yield* repeatedKey(root);
    const warnings =
      twice === undefined
        ? []
        : [
            `The policy sets "${twice.text}" twice (line ${twice.position.line}): lists are merged, and otherwise the last value is used.`,
          ];
    return { rules, warnings };
  } catch (error) {
    if (error instanceof HclError) throw badRequest(`failed to parse policy: ${hclErrorText(error)}`);
    if (error instanceof PolicyError)
      throw badRequest(`failed to parse policy: ${withInvisibleNamed(error.message)}`);
    throw error;
  }
}

class PolicyError extends Error {}

function checkKeys(object: HclObject, known: ReadonlySet<string>): void {
  try {
    onlyKeys(object, known, '');
  } catch (error) {
    if (!(error instanceof HclError)) throw error;
    throw new PolicyError(`${error.message} on line ${error.position.line}`);
  }
}

function* pathRule(path: string, body: HclObject, granted: Map<string, Permissions>): Steps<PathRule> {
  const template = parseTemplate(path);
  if (template === undefined)
    throw new PolicyError('failed to validate policy templating: unbalanced templating characters');
  try {
    checkKeys(body, PATH_KEYS);
    if (path.includes('+*')) throw new PolicyError("invalid use of wildcards ('+*' is forbidden)");
    const rule = { path: template, permissions: yield* sharedPermissionsOf(body, granted) };
    const expireTime = expirationOf(body);
    return expireTime === Infinity ? rule : { ...rule, expireTime };
  } catch (error) {
    if (!(error instanceof PolicyError)) throw error;
    throw new PolicyError(`path "${path}": ${error.message}`);
  }
}

/**
 * Parses a rule of a closed policy: one that was migrated with a restriction that cannot be enforced. The rule grants nothing,
 * but still overrides less specific rules, and constrains those for the same path. The rule that has the restriction becomes a
 * denial, because the restriction would also bind what other policies grant on that path.
 */
function* closedRule(path: string, body: HclObject, granted: Map<string, Permissions>): Steps<PathRule> {
  try {
    const rule = yield* pathRule(path, body, granted);
    if (rule.permissions.capabilities.has('deny')) return rule;
    return { ...rule, permissions: { ...rule.permissions, capabilities: new Set(), eventTypes: [] } };
  } catch (error) {
    const template = parseTemplate(path);
    if (!(error instanceof PolicyError) || template === undefined) throw error;
    return { path: template, permissions: DENY };
  }
}

function expirationOf(body: HclObject): number {
  const value = lastItemNamed(body, 'expiration')?.value;
  if (value === undefined) return Infinity;
  const time =
    value.kind === 'string' || value.kind === 'number' ? parseExpiration(String(value.value)) : undefined;
  if (time === undefined) throw new PolicyError('invalid expiration time: use RFC 3339 or Unix seconds');
  return time;
}

function* permissionsOf(body: HclObject): Steps<Permissions> {
  const capabilities = new Set<Capability>();
  for (const name of texts(body, 'capabilities')) {
    const capability = CAPABILITIES.get(name);
    if (capability === undefined) throw new PolicyError(`invalid capability "${name}"`);
    capabilities.add(capability);
  }
  const legacy = lastItemNamed(body, 'policy')?.value;
  if (legacy !== undefined && !(legacy.kind === 'string' && legacy.value === '')) {
    const granted = legacy.kind === 'string' ? LEGACY.get(legacy.value) : undefined;
    if (granted === undefined)
      throw new PolicyError(`invalid policy "${legacy.kind === 'string' ? legacy.value : legacy.kind}"`);
    for (const capability of granted) capabilities.add(capability);
  }
  const permissions = {
    capabilities,
    allowedParameters: yield* parameters(body, 'allowed_parameters'),
    deniedParameters: yield* parameters(body, 'denied_parameters'),
    requiredParameters: texts(body, 'required_parameters'),
    // Released versions have stored policies with any value here. A value that is not a string grants nothing.
    eventTypes: itemsNamed(body, 'subscribe_event_types')
      .flatMap(({ value }) => listed(value))
      .flatMap((item) => (item.kind === 'string' ? item.value : [])),
    minWrappingTtlMs: duration(body, 'min_wrapping_ttl'),
    maxWrappingTtlMs: duration(body, 'max_wrapping_ttl'),
  };
  const { minWrappingTtlMs: min, maxWrappingTtlMs: max } = permissions;
  if (min !== 0 && max !== 0 && max < min) {
    throw new PolicyError('max_wrapping_ttl cannot be less than min_wrapping_ttl');
  }
  return capabilities.has('deny') ? DENY : permissions;
}

/** Thousands of rules grant the same capabilities and nothing else. They share the permissions of the first. */
function* sharedPermissionsOf(body: HclObject, earlier: Map<string, Permissions>): Steps<Permissions> {
  const permissions = yield* permissionsOf(body);
  if (!onlyHasCapabilities(permissions)) return permissions;
  const name = [...permissions.capabilities].sort().join();
  if (!earlier.has(name)) earlier.set(name, permissions);
  return earlier.get(name) ?? permissions;
}

function texts(body: HclObject, name: string): string[] {
  return itemsNamed(body, name)
    .flatMap(({ value }) => listed(value))
    .map((item) => {
      if (item.kind !== 'string') throw new PolicyError(`"${name}" must be a list of strings`);
      return item.value;
    });
}

/** A single value counts as a list of one. */
function listed(value: HclValue): readonly HclValue[] {
  return value.kind === 'list' ? value.items : [value];
}

function* parameters(body: HclObject, name: string): Steps<ParameterValues | undefined> {
  const found = itemsNamed(body, name);
  if (found.length === 0) return undefined;
  const values = new Map<string, unknown[]>();
  let seen = 0;
  for (const object of found.flatMap(({ value }) => listed(value))) {
    if (object.kind !== 'object') throw new PolicyError(`"${name}" must be a map of lists`);
    for (const item of object.items) {
      if (item.keys.length !== 1) throw new PolicyError(`"${name}" must be a map of lists`);
      const parameter = (item.keys[0]?.text ?? '').toLowerCase();
      const list = values.getOrInsert(parameter, []);
      if (++seen % STEP_VALUES === 0) yield;
      for (const value of listed(item.value)) {
        list.push(toPlainJson(value));
        if (++seen % STEP_VALUES === 0) yield;
      }
    }
  }
  return values;
}

function duration(body: HclObject, name: string): number {
  const value = lastItemNamed(body, name)?.value;
  if (value === undefined) return 0;
  const ms = value.kind === 'string' || value.kind === 'number' ? parseDuration(value.value) : undefined;
  if (ms === undefined || ms < 0) throw new PolicyError(`error parsing ${name}`);
  return ms;
}
