/**
 * Validates a request's parameters against the declaration: body, query (reads, lists, deletes) and path.
 * Conversions are as forgiving as Vault's (weak typing of field schemas): "true" is a bool, "5" a number,
 * "a,b" a list, [] an empty object (as PHP writes it), null within a value nothing. Beyond Vault, an object may come
 * as its JSON text, which is all that `key=value` on a command line can say.
 */
import type { Endpoint, Field, FieldType, OperationName } from '@holdfast/api';
import { suggestion } from '@holdfast/api/suggest';
import { pastedText } from '@holdfast/api/text';
import { isSetIn, unsupportedAt } from '@holdfast/api/unsupported-fields';
import { isObject, parseBool } from '@holdfast/api/values';
import { fromBase64, tryText, utf8 } from '../../../base/bytes.ts';
import { lowerUuid } from '../../../base/ids.ts';
import {
  ENTITY_ID_FIELDS,
  exactNumberText,
  JSON_BODY_LIMITS,
  JSON_DOCUMENT_LIMITS,
  parseJsonBody,
} from '../../../base/json.ts';
import { ENTITY_IDS_MAX, JSON_KEYS_MAX } from '../../../base/limits.ts';
import { refuseMisspelled, typoText } from '../../../base/misspelling.ts';
import { badRequest, Refusal } from '../../../base/refusal.ts';
import { parseDuration } from '../../../base/time.ts';
import { isReset, resetValue } from '../../../model/logical/patch.ts';
import type { Json } from '../../../model/logical/request.ts';
import { refuseUnsupportedFields } from './unsupported.ts';

export type Validated = {
  readonly fields: Readonly<Record<string, unknown>>;
  readonly given: ReadonlySet<string>;
  readonly warnings: readonly string[];
  /** Whether an ignored parameter looks like a typo of one that was not given. */
  readonly isMisspelt: boolean;
};

const WRONG = Symbol('wrong type');

/** A boolean becomes "1" or "0", as Vault's clients read it back. */
function convertText(value: unknown): string | typeof WRONG {
  if (typeof value === 'string') return value;
  if (typeof value === 'number') return String(value);
  if (typeof value === 'boolean') return value ? '1' : '0';
  return exactNumberText(value) ?? WRONG;
}

/** Returns the object itself, or the merged fields of a list of objects. */
function convertObject(value: unknown): Record<string, unknown> | typeof WRONG {
  if (isObject(value)) return value;
  if (!Array.isArray(value)) return WRONG;
  const objects = value.filter((item) => item !== null);
  return objects.every(isObject) ? Object.assign(Object.create(null), ...objects) : WRONG;
}

function convertInt(value: unknown): number | typeof WRONG {
  const number = typeof value === 'string' && /^(?:[+-]?\d+)?$/.test(value.trim()) ? Number(value) : value;
  if (typeof number === 'boolean') return number ? 1 : 0;
  return typeof number === 'number' && Number.isSafeInteger(number) ? number : WRONG;
}

function convertBool(value: unknown): boolean | typeof WRONG {
  if (typeof value === 'boolean') return value;
  if (typeof value === 'number') return value !== 0;
  if (typeof value !== 'string') return WRONG;
  return value === '' ? false : (parseBool(value) ?? WRONG);
}

function convertList(value: unknown, partsMax = JSON_KEYS_MAX): readonly string[] | typeof WRONG {
  if (typeof value === 'string') {
    const parts = value === '' ? [] : value.split(',', partsMax + 1);
    if (parts.length > partsMax) throw new Refusal(413, 'JSON body has too many fields');
    return parts.map((part) => part.trim());
  }
  if (isObject(value) && Object.keys(value).length === 0) return [];
  const items = (Array.isArray(value) ? value : [value]).filter((item) => item !== null).map(convertText);
  return items.includes(WRONG) ? WRONG : (items as string[]).map((item) => item.trim());
}

function convertPairs(value: unknown): Readonly<Record<string, string>> | typeof WRONG {
  const pairs: [string, unknown][] = [];
  const object = convertObject(value);
  if (object !== WRONG) {
    pairs.push(...Object.entries(object));
  } else {
    // A string is one pair: its value may contain commas, as distinguished names do.
    const list = typeof value === 'string' ? (value === '' ? [] : [value]) : convertList(value);
    if (list === WRONG) return WRONG;
    for (const item of list) {
      const at = item.indexOf('=');
      if (at < 1 || item.trimStart().startsWith('{')) return WRONG;
      pairs.push([item.slice(0, at), item.slice(at + 1)]);
    }
  }
  const out: Record<string, string> = Object.create(null);
  for (const [name, pairValue] of pairs) {
    const converted = pairValue === null ? '' : convertText(pairValue);
    if (converted === WRONG) return WRONG;
    out[name] = converted;
  }
  return out;
}

function convertDuration(value: unknown): number | typeof WRONG {
  if (typeof value !== 'string' && typeof value !== 'number') return WRONG;
  return parseDuration(value) ?? WRONG;
}

const CONVERT: { readonly [type in FieldType]: (value: unknown) => unknown } = {
  string: convertText,
  int: convertInt,
  bool: convertBool,
  duration: convertDuration,
  list: convertList,
  kvpairs: convertPairs,
  map: convertObject,
  any: (value) => value,
};

const OBJECT_TEXT = /^\s*(?:\[\s*)?\{/;

/** `value` with the JSON text of an object, or of a list of objects, parsed. A key that is repeated gives a list of texts. */
function parsedObjects(name: string, field: Field, value: unknown): unknown {
  if (field.type !== 'map' && field.type !== 'kvpairs' && field.type !== 'any') return value;
  const isText = (item: unknown): item is string => typeof item === 'string' && OBJECT_TEXT.test(item);
  const parse = (text: string): unknown => {
    try {
      // Secret data keeps its numbers exactly, as it does in a body.
      return parseJsonBody(utf8(text), field.sensitive ? JSON_DOCUMENT_LIMITS : JSON_BODY_LIMITS);
    } catch (error) {
      if (!(error instanceof Refusal)) throw error;
      throw new Refusal(
        error.status,
        `Field validation failed: error converting input for field "${name}": ${error.errors.join('; ')}`,
      );
    }
  };
  if (isText(value)) return parse(value);
  if (!Array.isArray(value) || value.length === 0 || !value.every(isText)) return value;
  // The limits hold for all texts together. Each must still be valid by itself.
  if (value.length > 1) parse(`[${value.join()}]`);
  return value.flatMap(parse);
}

function convert(name: string, field: Field, given: unknown): unknown {
  const value = parsedObjects(name, field, given);
  const isOneEntry = field.whole && typeof value === 'string' && value !== '';
  const converted =
    field.type === 'list' && ENTITY_ID_FIELDS.has(name)
      ? convertList(value, ENTITY_IDS_MAX)
      : CONVERT[field.type](isOneEntry ? [value] : value);
  if (converted === WRONG) {
    const got = Array.isArray(value) ? 'list' : value === null ? 'null' : typeof value;
    const why =
      field.type === 'duration' && got === 'string'
        ? 'time: invalid duration; write it like 90s, 12h or 7d'
        : `expected type '${field.type}', got unconvertible type '${got}'`;
    throw badRequest(`Field validation failed: error converting input for field "${name}": ${why}`);
  }
  return converted;
}

/** Cleans up a string value. A path parameter is left unchanged, because policies were checked against it. */
function cleanText({ pasted, name }: Field, text: string, inPath: boolean): string {
  if (pasted) return pastedText(text);
  return name && !inPath ? text.trim() : text;
}

function inLowerCase(value: unknown): unknown {
  if (typeof value === 'string') return lowerUuid(value);
  return Array.isArray(value) ? value.map(inLowerCase) : value;
}

/** `value` as the handler of `field` gets it. Refusal 400 for one of the wrong type. */
export function fieldValue(name: string, field: Field, value: unknown, inPath = false): unknown {
  const converted = convert(name, field, value);
  const clean = typeof converted === 'string' ? cleanText(field, converted, inPath) : converted;
  return field.uuid ? inLowerCase(clean) : clean;
}

/** The error text for a private key in a public field. It reveals nothing of the key. */
function privateKeyText(name: string): string {
  return `"${name}" contains a private key, but accepts only public keys and certificates. Nothing was stored; generate a new key if others may have seen this one`;
}

/** Maximum number of suggestions in a response. */
const SUGGESTED_MAX = 5;

/** Each unknown name is compared with the known ones, which takes time. */
const UNKNOWN_MAX = 200;

/** Returns suggestions for ignored parameters that look like typos. Throws Refusal 400 for one that was meant to restrict. */
function typoSuggestions(
  endpoint: Endpoint,
  unknown: readonly string[],
  given: ReadonlySet<string>,
  body: Json,
): string[] {
  const names = Object.keys(endpoint.fields).filter((name) => endpoint.fields[name]?.in !== 'path');
  if (names.length === 0) return [];
  if (unknown.length > UNKNOWN_MAX) throw badRequest(`more than ${UNKNOWN_MAX} unrecognized parameters`);
  const free = names.filter((name) => !given.has(name));
  const unset = names.filter((name) => !given.has(name) || isBlank(body[name]));
  const typos = unknown.flatMap((name) => {
    if (!unsupportedAt(endpoint).has(name)) {
      refuseMistaken(endpoint, name, body);
      refuseMisspelled(name, body[name], unset);
    }
    const near = suggestion(name, free);
    return near === undefined ? [] : [typoText(name, near)];
  });
  return typos.slice(0, SUGGESTED_MAX);
}

function isBlank(value: unknown): boolean {
  return empty(value) || (Array.isArray(value) && value.length === 0);
}

/**
 * Whether null empties this field. Go's clients send null for a list that lost its last item, and Vault empties the list. Below
 * `sys/` they send null for all that they leave alone.
 */
function isEmptiedByNull({ backend }: Endpoint, operation: OperationName, field: Field): boolean {
  const hasItems = field.type === 'list' || field.type === 'kvpairs';
  return hasItems && operation === 'update' && backend !== 'sys' && !field.required;
}

function empty(value: unknown): boolean {
  return value === undefined || value === null || value === '';
}

/**
 * Validates the fields of one request. Throws Refusal 400 for a value of the wrong type, a missing required one or a misspelled
 * restriction. Warnings name the ignored parameters, in Vault's words.
 */
export function validateFields(
  endpoint: Endpoint,
  operation: OperationName,
  parameters: Readonly<Record<string, string>>,
  body: Json,
  query: Readonly<Record<string, readonly string[]>>,
): Validated {
  const fields: Record<string, unknown> = Object.create(null);
  const given = new Set<string>();
  const replaced: string[] = [];
  const takesQuery = operation === 'read' || operation === 'list' || operation === 'delete';
  for (const name of Object.keys(endpoint.fields)) {
    const field = endpoint.fields[name] as Field;
    const inPath = Object.hasOwn(parameters, name);
    const sent = field.in !== 'query' && Object.hasOwn(body, name) ? body[name] : undefined;
    let inBody = sent;
    if (sent === null && isReset({ operation, body }, name)) inBody = resetValue(field);
    else if (sent === null && isEmptiedByNull(endpoint, operation, field)) inBody = [];
    const inQuery = takesQuery || field.in === 'query' ? query[name] : undefined;
    if (inPath && inBody !== undefined) replaced.push(name);
    const value = inPath
      ? parameters[name]
      : (inBody ?? (field.type === 'list' && (inQuery?.length ?? 0) > 1 ? inQuery : inQuery?.[0]));
    if (value === undefined || value === null) {
      if (field.default !== undefined)
        fields[name] = field.type === 'duration' ? parseDuration(field.default) : field.default;
    } else {
      fields[name] = fieldValue(name, field, value, inPath);
      if (field.public && holdsPrivateKey(fields[name])) throw badRequest(privateKeyText(name));
      given.add(name);
    }
    if (
      field.required &&
      operation !== 'read' &&
      operation !== 'list' &&
      operation !== 'delete' &&
      empty(fields[name])
    ) {
      throw badRequest(`missing required field '${name}'`);
    }
  }
  refuseUnsupportedFields(endpoint, body, query, fields);
  const warnings: string[] = [];
  let typos: readonly string[] = [];
  if (!endpoint.freeForm) {
    const unknown = Object.keys(body)
      .filter((name) => !Object.hasOwn(endpoint.fields, name))
      .sort();
    if (unknown.length > 0) {
      warnings.push(`Endpoint ignored these unrecognized parameters: [${unknown.join(' ')}]`);
      typos = typoSuggestions(endpoint, unknown, given, body);
      warnings.push(...typos);
    }
    for (const name of given) {
      if (endpoint.fields[name]?.batch) warnings.push(...batchWarnings(endpoint, name, body));
    }
    if (replaced.length > 0) {
      warnings.push(
        `Endpoint replaced the value of these parameters with the values captured from the endpoint's path: [${replaced.sort().join(' ')}]`,
      );
    }
  }
  return { fields, given, warnings, isMisspelt: typos.length > 0 };
}

/** Only this many items are examined: the items of a batch are alike, and a large batch must not delay other requests. */
const ITEMS_EXAMINED_MAX = 1000;

/**
 * Warns of fields that a batch request ignores. Each field applies either in the items or at the top level. Vault ignores it in the
 * other position, and so does this server: honoring a `context` there would break the decryption of existing ciphertext. Names the
 * fields that are ignored because of the batch in the field `name`. Throws Refusal 400 if an item would use another key version
 * than it names.
 */
function batchWarnings({ fields }: Endpoint, name: string, body: Json): readonly string[] {
  const [ofItems = [], batch] = [fields[name]?.batch, body[name]];
  const items = Array.isArray(batch) ? batch.slice(0, ITEMS_EXAMINED_MAX).filter(isObject) : [];
  // A `key_version` at the top level is the default of each item.
  const ignoredAtTopLevel = ofItems.filter(
    (field) =>
      field !== 'key_version' &&
      isSetIn({}, body[field]) &&
      items.some((item) => item[field] !== body[field]),
  );
  const ignoredInItems = Object.keys(fields).filter(
    (field) => !ofItems.includes(field) && items.some((item) => item[field] && item[field] !== body[field]),
  );
  // Only an item is refused: hvac sends it beside the batch too.
  if (Object.hasOwn(fields, 'key_version') && !ofItems.includes('key_version') && Array.isArray(batch))
    if (
      batch.some(
        (item) => isObject(item) && item['key_version'] && item['key_version'] !== body['key_version'],
      )
    )
      throw badRequest(`"key_version" counts only beside ${name}: move it there`);
  const warning = (ignored: readonly string[], where: string) => {
    return ignored.length === 0
      ? []
      : [`Endpoint ignored these parameters, which count only ${where} ${name}: [${ignored.join(' ')}]`];
  };
  return [...warning(ignoredAtTopLevel, 'in each item of'), ...warning(ignoredInItems, 'beside')];
}

/**
 * Refuses a restriction that is sent under the name that it has at another endpoint. Throws Refusal 400 if the unknown parameter
 * `name` stands for a restriction that the request does not set.
 */
function refuseMistaken({ backend, path, fields }: Endpoint, name: string, body: Json): void {
  // Terraform sends `cas` here in every write, but always beside `options`.
  if (backend === 'kv-v2' && path.startsWith('data/') && name === 'cas') {
    if (body['cas'] !== null && body['options'] === undefined)
      throw badRequest(typoText(name, 'options.cas'));
    return;
  }
  if (backend === 'token' && path.startsWith('create') && /^(token_)?bound_cidrs$/.test(name)) {
    if (isSetIn({}, body[name]))
      throw badRequest(
        `unknown parameter "${name}": only a token role binds a token to addresses, with "token_bound_cidrs"`,
      );
    return;
  }
  const meant = meantName(backend, path, name);
  if (meant === undefined || !Object.hasOwn(fields, meant)) return;
  if (isSetIn({}, body[name]) && !isSetIn({}, body[meant])) throw badRequest(typoText(name, meant));
}

function meantName(backend: string, path: string, name: string): string | undefined {
  if (backend === 'token' && path.startsWith('create')) {
    // `policy` is the name of the CLI's flag. Without `policies`, the token gets those of its parent.
    if (name === 'policy') return 'policies';
    if (name === 'max_ttl' || name === 'token_max_ttl') return 'explicit_max_ttl';
    return /^token_(policies|ttl|explicit_max_ttl|num_uses|no_default_policy|period)$/.exec(name)?.[1];
  }
  if (backend === 'approle' && ['ttl', 'max_ttl', 'num_uses'].includes(name)) return `token_${name}`;
  if (backend !== 'sys' || !path.endsWith('/tune')) return undefined;
  if (name === 'max_ttl') return 'max_lease_ttl';
  return name === 'ttl' || name === 'default_ttl' ? 'default_lease_ttl' : undefined;
}

const PRIVATE = /-----BEGIN [A-Z0-9 ]*PRIVATE KEY( BLOCK)?-----/;

/** The start of base64-encoded PEM text. */
const BASE64_PEM_PREFIX = 'LS0tLS1';

/** Maximum number of characters that are decoded: more would delay other requests. */
const DECODED_LENGTH_MAX: number = 1024 * 1024;

/**
 * Detects a private key in a field that is meant to be public. It would be stored, and shown to anyone who reads the configuration.
 * Whether a string in `value`, at any depth, contains a private key in PEM or base64-encoded PEM.
 */
function holdsPrivateKey(value: unknown): boolean {
  if (typeof value === 'string') return PRIVATE.test(value) || PRIVATE.test(decodeBase64Pem(value.trim()));
  return typeof value === 'object' && value !== null && Object.values(value).some(holdsPrivateKey);
}

function decodeBase64Pem(encoded: string): string {
  if (!encoded.startsWith(BASE64_PEM_PREFIX)) return '';
  const bytes = fromBase64(encoded.replaceAll(/\s/g, '').slice(0, DECODED_LENGTH_MAX));
  return tryText(bytes) ?? '';
}
