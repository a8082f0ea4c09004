/**
 * Response wrapping: a response is stored in the cubbyhole of a new single-use token, and the client gets that token. Unwrapping
 * reads and revokes in one transaction, so exactly one of any number of callers gets the response, and only after the revocation
 * is durable.
 */

import { assert } from '../../base/assert.ts';
import { parseJsonExact } from '../../base/json.ts';
import { jsonText } from '../../base/json-text.ts';
import { DURATION_MS_MAX } from '../../base/limits.ts';
import { paceOf, runPaced } from '../../base/pace.ts';
import { badRequest } from '../../base/refusal.ts';
import { refuseSingleUseInCopy } from '../../base/single-use.ts';
import { rfc3339 } from '../../base/time.ts';
import { getJson, putJson } from '../../storage/barrier/json-entry.ts';
import type { ReadTx, Tx } from '../../storage/barrier/store.ts';
import type { Json, WrapInfo } from '../logical/request.ts';
import { createToken } from '../tokens/create.ts';
import type { TokenDeps } from '../tokens/deps.ts';
import { wrapInfoKey, wrappedResponseKey } from '../tokens/keys.ts';
import { lookupToken } from '../tokens/lookup.ts';
import { revokeOrphan } from '../tokens/revoke.ts';
import { isWrappingToken, RESPONSE_WRAPPING_POLICY, type TokenEntry } from '../tokens/token.ts';
import { isJwt } from '../tokens/token-text.ts';
import { signWrappingJwt, verifyWrappingJwt } from './jwt.ts';

const INVALID = 'wrapping token is not valid or does not exist';

export type WrapOptions = {
  /** The whole response as it would have been sent. */
  readonly envelope: Json;
  readonly ttlMs: number;
  readonly format: 'token' | 'jwt';
  /** The request path of the response. */
  readonly creationPath: string;
  /** The API address for the JWT's `addr`; '' when the node has none. */
  readonly apiAddress: string;
  /** Accessor of the token inside the response, if it is a login. */
  readonly wrappedAccessor?: string;
  /** Display name of the login, when it is one. */
  readonly displayName?: string;
  /** Called with the new wrapping token. */
  readonly created?: (token: TokenEntry) => void;
};

/** The metadata that a wrapping token holds besides the response. */
export type WrapRecord = {
  /** Seconds, as Vault's `sys/wrapping/lookup` shows it. */
  readonly creation_ttl: number;
  readonly creation_time: string;
  readonly creation_path: string;
};

/** Stores the response in a new wrapping token. Times in the result are seconds. */
export async function wrapResponse(tx: Tx, deps: TokenDeps, options: WrapOptions): Promise<WrapInfo> {
  const text = await runPaced(jsonText(options.envelope), paceOf(deps.env));
  return wrapText(tx, deps, text, options);
}

/** The response inside a wrapping token, which this revokes. Refusal 400 for anything that is no live wrapping token of ours. */
export async function unwrap(tx: Tx, deps: TokenDeps, text: string): Promise<Json> {
  return envelopeOf(await consumeResponse(tx, deps, await wrappingTokenOf(tx, deps, text)));
}

/** Moves the response into a new wrapping token with the same TTL and creation path, and revokes the old one. */
export async function rewrap(tx: Tx, deps: TokenDeps, text: string): Promise<WrapInfo> {
  const entry = await wrappingTokenOf(tx, deps, text);
  const record = await recordOf(tx, entry);
  const responseJson = await consumeResponse(tx, deps, entry);
  return wrapText(tx, deps, responseJson, {
    ttlMs: record.creation_ttl * 1000,
    format: 'token',
    creationPath: record.creation_path,
    apiAddress: '',
    displayName: entry.displayName,
  });
}

/** Returns the data for `sys/wrapping/lookup`, without consuming the token. */
export async function lookupWrapping(tx: ReadTx, deps: TokenDeps, text: string): Promise<WrapRecord> {
  return recordOf(tx, await wrappingTokenOf(tx, deps, text));
}

async function wrapText(
  tx: Tx,
  deps: TokenDeps,
  responseJson: string,
  options: Omit<WrapOptions, 'envelope'>,
): Promise<WrapInfo> {
  const ttlMs = Math.min(options.ttlMs, DURATION_MS_MAX);
  if (!(ttlMs > 0)) throw badRequest('wrap TTL must be greater than zero');
  const { text, entry } = await createToken(tx, deps, {
    type: 'service',
    policies: [RESPONSE_WRAPPING_POLICY],
    parent: '',
    path: options.creationPath,
    displayName: options.displayName ?? '',
    metadata: {},
    ttlMs,
    explicitMaxTtlMs: ttlMs,
    periodMs: 0,
    renewable: false,
    numUses: 1,
    role: '',
    entityId: '',
    boundCidrs: [],
    noIdentityPolicies: true,
    mountPath: '',
  });
  options.created?.(entry);
  const record: WrapRecord = {
    creation_ttl: ttlMs / 1000,
    creation_time: rfc3339(entry.creationTime),
    creation_path: options.creationPath,
  };
  // A text inside a document, as Vault keeps it: old clients read `cubbyhole/response` with the token itself.
  putJson(tx, wrappedResponseKey(entry.id), { response: responseJson });
  putJson(tx, wrapInfoKey(entry.id), record);
  const token =
    options.format === 'token'
      ? text
      : await signWrappingJwt(tx, deps, {
          jti: text,
          addr: options.apiAddress,
          accessor: options.wrappedAccessor ?? '',
          creationTime: entry.creationTime,
          ttlMs,
        });
  return {
    token,
    accessor: entry.accessor,
    ttl: Math.trunc(record.creation_ttl),
    creation_time: record.creation_time,
    creation_path: record.creation_path,
    ...(options.wrappedAccessor !== undefined && { wrapped_accessor: options.wrappedAccessor }),
  };
}

async function wrappingTokenOf(tx: ReadTx, deps: TokenDeps, text: string): Promise<TokenEntry> {
  const entry = await findToken(tx, deps, text);
  if (entry === undefined || !isWrappingToken(entry)) throw badRequest(INVALID);
  return entry;
}

/** Finds the token. Throws Vault's Refusal 400 for a JWT that is not one of ours. A JWT nested in a JWT is invalid. */
async function findToken(tx: ReadTx, deps: TokenDeps, text: string): Promise<TokenEntry | undefined> {
  const inner = isJwt(text) ? await verifyWrappingJwt(tx, deps, text) : text;
  return lookupToken(tx, { env: deps.env, cipher: deps.cipher }, inner);
}

async function consumeResponse(tx: Tx, deps: TokenDeps, entry: TokenEntry): Promise<string> {
  refuseSingleUseInCopy(deps.env, 'a wrapping token', entry.creationTime);
  const stored = await getJson<{ readonly response: string }>(tx, wrappedResponseKey(entry.id));
  if (stored === undefined) throw badRequest(INVALID);
  await revokeOrphan(tx, deps, entry.id);
  return stored.response;
}

async function recordOf(tx: ReadTx, entry: TokenEntry): Promise<WrapRecord> {
  const record = await getJson<WrapRecord>(tx, wrapInfoKey(entry.id));
  if (record === undefined) throw badRequest(INVALID);
  return record;
}

/** Parses a stored response. Numbers keep their exact value, even those that a double cannot hold. */
function envelopeOf(responseJson: string): Json {
  const envelope = parseJsonExact(responseJson);
  assert(typeof envelope === 'object' && envelope !== null, 'a wrapped answer is an object');
  return { ...envelope };
}
