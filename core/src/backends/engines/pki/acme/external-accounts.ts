/** External account binding keys, each of which admits one account (RFC 8555, section 7.3.4). */

import { pkiEab, pkiEabs, pkiNewEab } from '@holdfast/api/endpoints/pki-acme';
import { displayTime, type Migrated } from '../../../../base/as-migrated.ts';
import { equalConstantTime, fromBase64, toBase64Url } from '../../../../base/bytes.ts';
import type { DigestAlgorithm } from '../../../../base/crypto.ts';
import { lowerUuid, uuid } from '../../../../base/ids.ts';
import { paceOf } from '../../../../base/pace.ts';
import { type Route, routes } from '../../../../model/logical/context.ts';
import { pageOf } from '../../../../model/logical/page.ts';
import type { Json, Response } from '../../../../model/logical/request.ts';
import { getJson, putJson } from '../../../../storage/barrier/json-entry.ts';
import type { Tx } from '../../../../storage/barrier/store.ts';
import { type Call, isPlainName } from '../settings.ts';
import { directoryPath } from './config.ts';
import { clientKey, readJws, textAt } from './jws.ts';
import type { Message } from './message.ts';
import { problem } from './problem.ts';

export const externalAccountRoutes: readonly Route[] = [
  ...routes(pkiNewEab, () => ({ update: create })),
  ...routes(pkiEabs, () => ({ list })),
  ...routes(pkiEab, () => ({ delete: remove })),
];

/** `key` is base64url, and secret. */
export type ExternalKey = Migrated & {
  readonly key: string;
  readonly directory: string;
  readonly time: number;
};

const PREFIX = 'acme/eab/';

export function putExternalKey(view: Tx, id: string, bindingKey: ExternalKey): void {
  putJson(view, PREFIX + id, bindingKey);
}

function shown(bindingKey: ExternalKey): Json {
  return {
    key_type: 'hs',
    acme_directory: `${bindingKey.directory}directory`,
    created_on: displayTime(bindingKey, 'time')?.replace(/\.\d+/, ''),
  };
}

async function create({ view, env, fields }: Call<typeof pkiNewEab>): Promise<Response> {
  const id = uuid(env.entropy);
  // Vault's prefix is itself base64url, and keeps a command line from taking the key for an option.
  const bindingKey = {
    key: `vault-eab-0-${toBase64Url(env.entropy.bytes(32))}`,
    directory: directoryPath(fields),
    time: env.clock.now(),
  };
  putExternalKey(view, id, bindingKey);
  return { data: { id, key: bindingKey.key, ...shown(bindingKey) } };
}

async function list({ view, env, fields }: Call<typeof pkiEabs>): Promise<Response> {
  const info: Record<string, Json> = {};
  const pace = paceOf(env);
  for (const id of await view.list(PREFIX, pageOf(fields))) {
    const bindingKey = await getJson<ExternalKey>(view, PREFIX + id);
    if (bindingKey !== undefined) info[id] = shown(bindingKey);
    await pace();
  }
  return { data: { keys: Object.keys(info), key_info: info } };
}

async function remove({ view, fields }: Call<typeof pkiEab>): Promise<Response> {
  const key = PREFIX + lowerUuid(fields.key_id ?? '');
  if ((await view.get(key)) === undefined)
    return { status: 200, warnings: [`No key id found with id: ${fields.key_id}`] };
  view.delete(key);
  return { data: null };
}

const MAC_HASHES: ReadonlyMap<unknown, DigestAlgorithm> = new Map<unknown, DigestAlgorithm>([
  ['HS256', 'sha2-256'],
  ['HS384', 'sha2-384'],
  ['HS512', 'sha2-512'],
]);

/** Consumes the binding key of a new account, and returns its ID. */
export async function spendExternalKey(
  view: Tx,
  { external: { env }, directory, payload, key, url }: Message,
): Promise<string | undefined> {
  const binding = payload?.['externalAccountBinding'];
  if (!binding) {
    if (directory.config.eab_policy === 'not-required') return undefined;
    throw problem('externalAccountRequired', `an account needs a key from ${directory.path}new-eab`);
  }
  const jws = readJws(binding, url);
  const hash = MAC_HASHES.get(jws.header['alg']);
  if (hash === undefined || clientKey(env, jws.payload).thumbprint !== key.thumbprint)
    throw problem('malformed', 'the binding must be an HMAC of the key of this account');
  const id = lowerUuid(textAt(jws.header, 'kid'));
  const bindingKey = isPlainName(id) ? await getJson<ExternalKey>(view, PREFIX + id) : undefined;
  const secret = bindingKey?.directory === directory.path ? fromBase64(bindingKey.key) : undefined;
  const [mac] = secret
    ? await env.crypto.ciphers.run([{ kind: 'hmac', hash, key: secret, message: jws.message }])
    : [];
  if (mac === undefined || !equalConstantTime(mac, jws.signature))
    throw problem('unauthorized', 'the external account key is wrong, used up, or for another directory');
  view.delete(PREFIX + id);
  return id;
}
