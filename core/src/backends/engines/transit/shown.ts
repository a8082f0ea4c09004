/**
 * Formats a key for responses: its settings, and the public parts of its usable versions. A recovered key is material that a
 * former primary generated under the same version number.
 */

import { displayTime } from '../../../base/as-migrated.ts';
import { type Bytes, fromBase64, toBase64 } from '../../../base/bytes.ts';
import type { Env } from '../../../base/env.ts';
import { certificateChain, pem } from '../../../base/x509/pem.ts';
import type { Context } from '../../../model/logical/context.ts';
import { shownFields } from '../../../model/logical/field-table.ts';
import { type ApiLevelContext, laterFields } from '../../../model/logical/later-fields.ts';
import type { Json, Response } from '../../../model/logical/request.ts';
import { ed25519Point } from './generate-version.ts';
import {
  type Event,
  KEY_FIELDS,
  type Key,
  type KeyVersion,
  type RecoveredKey,
  shownVersions,
  usableVersions,
} from './key.ts';
import { KEY_TYPES } from './key-type.ts';
import { derivedPoint } from './signature.ts';

/** Builds the response that describes `key`. With `context`, a derived key shows its public keys for that context. */
export async function shownKey(
  call: Pick<Context, 'env' | 'view'> & ApiLevelContext,
  key: Key,
  context?: Bytes,
): Promise<Response> {
  const { env, view } = call;
  const { encrypts, signs, derives, publicName } = KEY_TYPES[key.type];
  const versions = await usableVersions(view, key);
  const withRecovered = new Map([...versions].filter(([, { recovered }]) => recovered !== undefined));
  const recovered = await shownVersions(env, withRecovered, (version) =>
    (version.recovered ?? []).map((one) => shownRecovered(env, key, one, context)),
  );
  const keys = await shownVersions(env, versions, (version) =>
    publicName === undefined
      ? Math.floor(version.creationTime / 1000)
      : {
          ...shownVersion(env, key, version, publicName, context),
          ...laterFields(call, { hybrid_public_key: '' }),
        },
  );
  return {
    data: {
      ...shownFields(KEY_FIELDS, key),
      type: key.type,
      supports_encryption: encrypts,
      supports_decryption: encrypts,
      supports_signing: signs,
      supports_derivation: derives,
      ...(key.softDeleted && { soft_deleted: true }),
      ...(key.imported && { imported_key_allow_rotation: key.allowImportedRotation }),
      ...(key.backupInfo && { backup_info: shownEvent(key.backupInfo) }),
      ...(key.restoreInfo && { restore_info: shownEvent(key.restoreInfo) }),
      ...(key.derived && derivation(key)),
      ...(key.type !== 'hmac' && { keys }),
      ...(withRecovered.size > 0 && { recovered_keys: recovered }),
    },
  };
}

function shownRecovered(env: Env, key: Key, { settings, version }: RecoveredKey, context?: Bytes): Json {
  return {
    type: settings.type,
    creation_time: displayTime(version, 'creationTime'),
    ...(version.publicKey !== undefined && {
      public_key: publicKey(env, { ...key, ...settings }, version, context),
    }),
  };
}

function shownEvent(event: Event): Json {
  return { time: displayTime(event, 'time'), version: event.version };
}

function derivation(key: Key): Json {
  return {
    ...(key.kdf === 'hkdf'
      ? { kdf: 'hkdf_sha256' }
      : { kdf: 'hmac-sha256-counter', kdf_mode: 'hmac-sha256-counter' }),
    convergent_encryption: key.convergent,
    ...(key.convergent && { convergent_encryption_version: key.convergentVersion }),
  };
}

function shownVersion(env: Env, key: Key, version: KeyVersion, name: string, context?: Bytes): Json {
  return {
    name,
    public_key: publicKey(env, key, version, context),
    certificate_chain: certificateChain(version.certificates ?? []),
    creation_time: displayTime(version, 'creationTime'),
  };
}

function publicKey(env: Env, key: Key, version: KeyVersion, context?: Bytes): string {
  const { publicKey: der = '' } = version;
  if (key.type !== 'ed25519') return pem('PUBLIC KEY', der);
  if (!key.derived) return toBase64(ed25519Point(fromBase64(der) as Bytes));
  return context === undefined || context.length === 0
    ? ''
    : toBase64(derivedPoint(env, key, version, context));
}
