/** JSON calls to key services. */
import { messageOf } from '@holdfast/api/values';
import type { Bytes } from '@holdfast/core/base/bytes';
import type { HttpReply } from '@holdfast/core/base/outside';
import { fieldOf } from '@holdfast/core/base/parsed';
import { SealError, type SealErrorKind } from '@holdfast/core/storage/seal/key-wrapper';
import { type ConfiguredRequest, callConfigured, jsonObjectOf } from '../outside/configured.ts';

export type JsonReply = Pick<HttpReply, 'status' | 'headers'> & {
  /** Empty when the body is not a JSON object. */
  readonly json: Readonly<Record<string, unknown>>;
};

type Address = Omit<ConfiguredRequest, 'method' | 'body'>;

/** Sends a GET request. This and `postJson` throw SealError when there is no response. */
export function getJson(address: Address, signal: AbortSignal): Promise<JsonReply> {
  return sendJson({ ...address, method: 'GET' }, signal);
}

export function postJson(address: Address, body: object, signal: AbortSignal): Promise<JsonReply> {
  const headers = { ...address.headers, 'content-type': 'application/json' };
  return sendJson({ ...address, method: 'POST', headers, body: JSON.stringify(body) }, signal);
}

/**
 * Reads a string field. Throws SealError if a successful response lacks it, which means that something other than the key service
 * has responded.
 */
export function requiredText(reply: JsonReply, ...path: readonly string[]): string {
  const value = fieldOf(reply.json, ...path);
  if (typeof value === 'string') return value;
  throw new SealError(
    'unreachable',
    `the response has no "${path.join('.')}": check the address of the seal`,
  );
}

/** Decodes base64 or base64url. The result has its own memory, so wiping it leaves no copy in Node's buffer pool. */
export function fromBase64(text: string): Bytes {
  const bytes = Buffer.alloc(Buffer.byteLength(text, 'base64'));
  return new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.write(text, 'base64'));
}

export function toBase64(bytes: Bytes, alphabet: 'base64' | 'base64url' = 'base64'): string {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString(alphabet);
}

/** Maps an HTTP status to an error kind, for when the service gives no more specific code. */
export function kindOfStatus(status: number): SealErrorKind {
  if (status === 401 || status === 403) return 'denied';
  return status === 400 || status === 404 || status === 409 ? 'key-unusable' : 'unreachable';
}

async function sendJson(request: ConfiguredRequest, signal: AbortSignal): Promise<JsonReply> {
  try {
    const { status, headers, body } = await callConfigured(request, signal);
    return { status, headers, json: jsonObjectOf(body) };
  } catch (error) {
    throw new SealError('unreachable', messageOf(error));
  }
}
