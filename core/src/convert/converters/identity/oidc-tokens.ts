/**
 * Converts the keys and roles of identity tokens from Vault or OpenBao. Keys keep their IDs and their schedule, so services
 * verify old and new tokens with the key set that they hold.
 */
import {
  ALGORITHMS,
  type Algorithm,
  KEY_FIELDS,
  type KeyPair,
  type NamedKey,
  newPair,
  type PublicKey,
  putNamedKey,
} from '../../../backends/engines/identity/oidc/named-key.ts';
import { putRole, ROLE_FIELDS } from '../../../backends/engines/identity/oidc/role-entry.ts';
import { type Bytes, toBase64 } from '../../../base/bytes.ts';
import type { Item, Section } from '../../contract/converter.ts';
import { entryOf } from '../../contract/fields.ts';
import { Unconvertible } from '../../source/storage.ts';
import { jsonOf, Stored } from '../../source/stored.ts';

export const TOKEN_KEYS = {
  config: 'oidc_tokens/config/',
  namedKeys: 'oidc_tokens/named_keys/',
  publicKeys: 'oidc_tokens/public_keys/',
  roles: 'oidc_tokens/roles/',
} as const;

const CONFIG = { path: () => 'oidc/config', convert: convertConfig };

export const OIDC_TOKEN_SECTIONS: readonly Section[] = [
  // The key itself ends in a slash, which file storage drops.
  { entries: TOKEN_KEYS.config, ...CONFIG },
  { entries: 'oidc_tokens/config', ...CONFIG },
  { entries: TOKEN_KEYS.namedKeys, path: 'oidc/key/', convert: convertKey },
  { entries: TOKEN_KEYS.publicKeys, skipped: 'a public key is read with the named key that lists it' },
  { entries: TOKEN_KEYS.roles, path: 'oidc/role/', convert: convertRole },
];

/**
 * Returns the key name of a role or client, and fails if that key was not converted. Holdfast's own `default` key must not
 * replace it, because that allows every client.
 */
export async function keyNameOf(item: Item, user: Stored): Promise<string> {
  const name = user.text('key');
  if (item.isExcluded(`oidc/key/${name}`))
    throw new Unconvertible(`its key identity/oidc/key/${name} is excluded`);
  if (await item.isClosed(`oidc/key/${name}`))
    throw new Unconvertible(`its key identity/oidc/key/${name} is closed`);
  return name;
}

async function convertConfig(item: Item): Promise<void> {
  await item.write('oidc/config', item.stored().rest());
}

async function convertRole(item: Item): Promise<void> {
  const stored = item.stored();
  const role = entryOf(ROLE_FIELDS, stored, { key: await keyNameOf(item, stored) });
  putRole(item.tx, item.name, role, undefined);
}

async function convertKey(item: Item): Promise<void> {
  const stored = item.stored().ignore('name');
  const { allowedClientIds, ...settings } = entryOf(KEY_FIELDS, stored);
  const algorithm = algorithmOf(settings.algorithm);
  const pairs = await pairsOf(item, stored, algorithm);
  const nextRotation = stored.time('next_rotation') ?? 0;
  const replaced: NamedKey['replaced'][number][] = [];
  for (const listed of stored.objects('key_ring')) {
    // A change of algorithm leaves the former keys without an expiry. None of their tokens outlives this time.
    const id = listed.text('key_id');
    const expireTime = listed.time('expire_at') ?? nextRotation + settings.verificationTtlMs;
    if (id === pairs?.signing.publicKey.kid || id === pairs?.next.publicKey.kid || item.hasPassed(expireTime))
      continue;
    const value = await item.source.get(TOKEN_KEYS.publicKeys + id);
    if (value) replaced.push({ publicKey: readJwk(item, new Stored(jsonOf(value))).publicKey, expireTime });
  }
  putNamedKey(item.tx, item.name, {
    ...settings,
    allowedClientIds,
    ...(pairs && { pairs }),
    replaced,
    nextRotation: pairs ? nextRotation : 0,
  });
}

/**
 * Reads a key's pairs. `default` may have none before its first use, and a key that has not rotated since Vault 1.8 has no next
 * one.
 */
async function pairsOf(item: Item, stored: Stored, algorithm: Algorithm): Promise<NamedKey['pairs']> {
  if (!stored.has('signing_key')) return undefined;
  const pairAt = (name: string): KeyPair => {
    const { publicKey, privateKey } = readJwk(item, stored.object(name));
    if (privateKey === undefined || publicKey.alg !== algorithm)
      throw new Unconvertible(
        `its ${name} is not a private key for ${algorithm}; rotate it on the source server`,
      );
    return { publicKey, privateKey: toBase64(privateKey) };
  };
  return {
    signing: pairAt('signing_key'),
    next: stored.has('next_signing_key')
      ? pairAt('next_signing_key')
      : await newPair({ env: item.env, queueKey: 'conversion' }, algorithm),
  };
}

function readJwk(
  { env }: Item,
  jwk: Stored,
): { readonly publicKey: PublicKey; readonly privateKey: Bytes | undefined } {
  const { keys } = env.crypto;
  const key = keys.readJwk(Object.fromEntries(jwk.names().map((name) => [name, jwk.text(name)])));
  if (key === undefined) throw new Unconvertible('one of its keys is not a valid JWK');
  return {
    publicKey: {
      ...keys.toJwk(key.publicKey),
      kid: jwk.text('kid'),
      alg: algorithmOf(jwk.text('alg')),
      use: 'sig',
    },
    privateKey: key.privateKey,
  };
}

function algorithmOf(name: string): Algorithm {
  if (!Object.hasOwn(ALGORITHMS, name))
    throw new Unconvertible('Holdfast does not support its signing algorithm');
  // It is a key of the table.
  return name as Algorithm;
}
