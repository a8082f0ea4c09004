/**
 * Claim templates of identity tokens: JSON with directives such as {{identity.entity.name}}, each of which becomes a JSON value
 * of its own. Nothing that a user can set can break out of its value.
 */

import { isObject, messageOf } from '@holdfast/api/values';
import { fromBase64Lines, tryText } from '../../../../base/bytes.ts';
import { parseJsonExact } from '../../../../base/json.ts';
import { badRequest } from '../../../../base/refusal.ts';
import type { StepMeter } from '../../../../base/step-meter.ts';
import { parseDuration } from '../../../../base/time.ts';
import type { Json } from '../../../../model/logical/request.ts';
import { parseTemplate, type TemplateIdentity } from '../../../../model/policy/template.ts';

const RESERVED_CLAIMS: readonly string[] = [
  'iat',
  'aud',
  'exp',
  'iss',
  'sub',
  'namespace',
  'nonce',
  'auth_time',
  'at_hash',
  'c_hash',
];

/** Steps of evaluation for a character of the claims, which is written, parsed, and then written and signed. */
const CHARACTER_STEPS = 2;

export const EMPTY_IDENTITY: TemplateIdentity = {
  entity: { id: '', name: '', metadata: {}, aliases: [] },
  groups: [],
};

/** Decodes a template that is in base64. JSON begins with a brace, which base64 lacks. */
export function plainTemplate(template: string): string {
  // A plain word can look like base64. The template check then reports what is wrong with it.
  return tryText(fromBase64Lines(template)) ?? template;
}

/** Throws Refusal 400 if no token could be created with `template`. */
export function checkClaims(template: string, now: number, spend: StepMeter): void {
  const claims = parsedClaims(template, EMPTY_IDENTITY, now, spend);
  const reserved = Object.keys(claims).find((name) => RESERVED_CLAIMS.includes(name));
  if (reserved === undefined) return;
  throw badRequest(`top level key "${reserved}" not allowed. Restricted keys: ${RESERVED_CLAIMS.join(', ')}`);
}

/** The claims that `template` adds for `identity`. A name may come from the identity, so reserved ones are left out here too. */
export function claimsOf(template: string, identity: TemplateIdentity, now: number, spend: StepMeter): Json {
  const claims = Object.entries(parsedClaims(template, identity, now, spend));
  return Object.fromEntries(claims.filter(([name]) => !RESERVED_CLAIMS.includes(name)));
}

function parsedClaims(template: string, identity: TemplateIdentity, now: number, spend: StepMeter): Json {
  if (template === '') return {};
  spend(CHARACTER_STEPS * template.length);
  const parts = parseTemplate(template);
  if (parts === undefined) throw wrong('unbalanced templating characters');
  const filled = (directive: string) => {
    const value = JSON.stringify(directiveValue(directive, identity, now));
    spend(identity.entity.aliases.length + CHARACTER_STEPS * value.length);
    return value;
  };
  const json = parts.map(({ kind, text }) => (kind === 'text' ? text : filled(text))).join('');
  const claims = parsedJson(json);
  if (!isObject(claims)) {
    throw badRequest('error parsing template JSON: a template is a JSON object, such as {"name": ...}');
  }
  return claims as Json;
}

function parsedJson(json: string): unknown {
  try {
    return parseJsonExact(json);
  } catch (failure) {
    const why = messageOf(failure).replace(/^failed to parse JSON input: /, '');
    throw badRequest(`error parsing template JSON: ${why}`);
  }
}

function wrong(why: string): Error {
  return badRequest(`error parsing template: ${why}`);
}

function noValue(): Error {
  return wrong('no value could be found for one of the template directives');
}

function directiveValue(directive: string, identity: TemplateIdentity, now: number): unknown {
  const [root, kind, ...rest] = directive.split('.');
  if (root === 'time') return timeValue(directive.split('.').slice(1), now);
  if (root !== 'identity') throw noValue();
  if (kind === 'groups') {
    throw wrong('string contains groups template directives but no groups were provided');
  }
  if (kind !== 'entity') throw noValue();
  const [field, selector, ...more] = rest;
  if (field === 'groups' && more.length === 0 && (selector === 'names' || selector === 'ids')) {
    return identity.groups.map((group) => (selector === 'names' ? group.name : group.id));
  }
  if (field !== 'aliases') return fieldValue(identity.entity, rest);
  if (selector === undefined || more.length === 0) throw wrong('invalid alias selector');
  const alias = identity.entity.aliases.find(({ mountAccessor }) => mountAccessor === selector);
  const shown = alias ?? { id: '', name: '', metadata: {}, customMetadata: {} };
  if (more[0] === 'custom_metadata') return metadataValue(shown.customMetadata, more.slice(1));
  return fieldValue(shown, more);
}

function fieldValue(
  holder: Pick<TemplateIdentity['entity'], 'id' | 'name' | 'metadata'>,
  [name, ...key]: readonly string[],
): unknown {
  if (name === 'metadata') return metadataValue(holder.metadata, key);
  if (key.length > 0 || (name !== 'id' && name !== 'name')) throw noValue();
  return holder[name];
}

/** Returns all metadata, or the value of one key, which may contain dots. A missing key gives an empty string. */
function metadataValue(metadata: Readonly<Record<string, string>>, key: readonly string[]): unknown {
  if (key.length === 0) return metadata;
  const name = key.join('.');
  return Object.hasOwn(metadata, name) ? metadata[name] : '';
}

/** `now`, `now.plus.1h`, `now.minus.30s`, in seconds since 1970. */
function timeValue([base, operator, ...operand]: readonly string[], now: number): number {
  if (base !== 'now') throw wrong(`invalid time selector "${base ?? ''}"`);
  if (operator === undefined) return Math.floor(now / 1000);
  if (operand.length === 0) throw wrong('missing time operand');
  const ms = parseDuration(operand.join('.'));
  if (ms === undefined) throw wrong(`invalid duration: "${operand.join('.')}"`);
  if (operator !== 'plus' && operator !== 'minus') throw wrong(`invalid time operator "${operator}"`);
  return Math.floor((operator === 'plus' ? now + ms : now - ms) / 1000);
}
