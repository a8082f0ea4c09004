/** A response as the CLI prints it. Numbers keep their digits. Pure. */

import { isObject } from '@holdfast/api/values';
import type { Json } from '../../api/call.ts';
import { jsonText, parseJson } from '../../api/exact-json.ts';
import { list, object } from '../../cluster/json-fields.ts';
import { shownText } from '../secrets/document.ts';
import type { ApiCommand } from './command.ts';

export type Field = readonly [name: string, value: string];

export type Output =
  | { readonly kind: 'fields'; readonly fields: readonly Field[] }
  | { readonly kind: 'keys'; readonly keys: readonly string[] }
  | { readonly kind: 'text'; readonly text: string }
  | { readonly kind: 'success'; readonly text: string };

/**
 * Converts a response body to the console's output. `isVersioned` marks a KV version 2 secret, whose data lies one level deeper.
 * Throws Error when the response lacks the requested field.
 */
export function outputOf(command: ApiCommand, body: string, isVersioned = false): Output {
  const { verb, path, field, format } = command;
  if (body === '') return { kind: 'success', text: successText(verb, path) };
  const response = parse(body);
  // Such as a PEM certificate.
  if (response === undefined && field === undefined) return { kind: 'text', text: body };
  const values = valuesOf(response ?? {}, isVersioned);
  if (field !== undefined) {
    if (!Object.hasOwn(values, field))
      throw new Error(`The request succeeded, but its response has no field "${field}".`);
    return { kind: 'text', text: (format === 'json' ? jsonText : shownText)(values[field]) };
  }
  const keys =
    verb === 'list' && command.wrapTtl === undefined ? list(values['keys']).map(String) : undefined;
  if (format === 'json') return { kind: 'text', text: jsonText(keys ?? response) };
  if (keys !== undefined) return { kind: 'keys', keys };
  if (Object.keys(values).length === 0) return { kind: 'success', text: successText(verb, path) };
  return { kind: 'fields', fields: asFields(values) };
}

/** Returns the fields of a response body as pairs of name and text. */
export function fieldsOf(body: string): readonly Field[] {
  return asFields(valuesOf(parse(body) ?? {}, false));
}

/** Returns the fields of a response body as JSON. */
export function payloadText(body: string): string {
  return jsonText(valuesOf(parse(body) ?? {}, false));
}

/**
 * Whether the output must be masked. Which values are secret cannot be known, so only lists of names, and the settings and status
 * below sys/, count as public.
 */
export function mayHoldSecrets({ verb, path, wrapTtl }: ApiCommand): boolean {
  if (wrapTtl !== undefined) return true;
  const isSetting =
    /^sys\/(?:health|seal-status|leader|ha-status|key-status|mounts|auth|policy|policies\/acl|replication\/(?:\w+\/)?status)(?:\/|$)/;
  return verb !== 'list' && !(verb === 'read' && isSetting.test(path));
}

/** Whether the response may be the only copy of data or keys. */
export function isUnrepeatable({ verb, path }: ApiCommand): boolean {
  const once =
    /(?:^|\/)sys\/(?:wrapping\/(?:unwrap|rewrap)|rekey[\w-]*\/update|rotate\/\w+\/update|generate-root\/|namespaces\/api-lock\/lock)/;
  return verb === 'write' && once.test(path);
}

function successText(verb: ApiCommand['verb'], path: string): string {
  if (verb === 'write') return `Success! Data written to: ${path}`;
  return verb === 'delete' ? `Success! Data deleted (if it existed) at: ${path}` : `No data at ${path}`;
}

function asFields(values: Json): readonly Field[] {
  return Object.entries(values).map(([name, value]) => [name, shownText(value)]);
}

/** With the CLI's names for the fields of a lease, a token and a wrapping token. */
function valuesOf(response: Json, isVersioned: boolean): Json {
  if (!['request_id', 'auth', 'wrap_info'].some((name) => name in response)) return response;
  const wrapping = object(response['wrap_info']);
  if (wrapping !== undefined) {
    const {
      token,
      accessor,
      ttl,
      creation_time: time,
      creation_path: path,
      wrapped_accessor: inner,
    } = wrapping;
    return {
      wrapping_token: token,
      wrapping_accessor: accessor,
      wrapping_token_ttl: ttl,
      wrapping_token_creation_time: time,
      wrapping_token_creation_path: path,
      ...(Boolean(inner) && { wrapped_accessor: inner }),
    };
  }
  const data = object(response['data']);
  const { lease_id: id, lease_duration: duration, renewable } = response;
  return {
    ...(Boolean(id) && { lease_id: id, lease_duration: duration, lease_renewable: renewable }),
    ...tokenValues(object(response['auth'])),
    ...(isVersioned ? object(data?.['data']) : data),
  };
}

function tokenValues(auth: Json | undefined): Json {
  if (auth === undefined) return {};
  const { client_token: token, accessor, lease_duration: duration, renewable, ...rest } = auth;
  return {
    token,
    token_accessor: accessor,
    token_duration: duration,
    token_renewable: renewable,
    ...Object.fromEntries(Object.entries(rest).filter(([, value]) => value !== null && value !== '')),
  };
}

function parse(body: string): Json | undefined {
  try {
    const value = parseJson(body);
    return isObject(value) ? value : undefined;
  } catch {
    return undefined;
  }
}
