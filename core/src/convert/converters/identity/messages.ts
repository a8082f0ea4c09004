/**
 * The protobuf schemas of the identity store of Vault and OpenBao. The entities of Vault 0.8 have other field names, but the same
 * field numbers.
 */

import type { Decoded } from '@holdfast/api/protobuf';
import { type Migrated, withTimeTexts } from '../../../base/as-migrated.ts';
import type { Bytes } from '../../../base/bytes.ts';
import type { Env } from '../../../base/env.ts';
import type { StringMap } from '../../../model/identity/alias.ts';
import type { Json } from '../../../model/logical/request.ts';
import { decompress } from '../../source/compression.ts';
import { messageOf, PAIR, pairsOf, TIME, timeOf, timeTextOf } from '../../source/protobuf.ts';

const ANY = { type: [1, 'string'], bytes: [2, 'bytes'] } as const;
const PACKED = { id: [1, 'string'], message: [2, () => ANY] } as const;
export const BUCKET = { key: [1, 'string'], items: [2, () => PACKED, 'repeated'] } as const;

const TOTP = {
  issuer: [1, 'string'],
  period: [2, 'int'],
  algorithm: [3, 'int'],
  digits: [4, 'int'],
  skew: [5, 'int'],
  keyBytes: [6, 'int'],
} as const;
const TOTP_METHOD = {
  ...TOTP,
  qrPixels: [7, 'int'],
  attemptsMax: [8, 'int'],
  selfEnrollment: [9, 'bool'],
} as const;
const TOTP_SECRET = { ...TOTP, account: [8, 'string'] } as const;
const SECRET = { methodName: [1, 'string'], totp: [2, () => TOTP_SECRET] } as const;
export const SECRET_OF_METHOD = { methodId: [1, 'string'], secret: [2, () => SECRET] } as const;

export const MFA_METHOD = {
  type: [1, 'string'],
  name: [2, 'string'],
  id: [3, 'string'],
  mountAccessor: [4, 'ignored'],
  usernameFormat: [5, 'ignored'],
  totp: [6, () => TOTP_METHOD],
  okta: [7, 'ignored'],
  duo: [8, 'ignored'],
  pingId: [9, 'ignored'],
  namespace: [10, 'string'],
} as const;

export const ENFORCEMENT = {
  name: [1, 'string'],
  namespace: [2, 'string'],
  methodIds: [3, 'string', 'repeated'],
  accessors: [4, 'string', 'repeated'],
  types: [5, 'string', 'repeated'],
  groupIds: [6, 'string', 'repeated'],
  entityIds: [7, 'string', 'repeated'],
  id: [8, 'string'],
} as const;

export const ALIAS = {
  id: [1, 'string'],
  canonicalId: [2, 'string'],
  mountType: [3, 'string'],
  mountAccessor: [4, 'string'],
  mountPath: [5, 'string'],
  metadata: [6, () => PAIR, 'repeated'],
  name: [7, 'string'],
  created: [8, () => TIME],
  updated: [9, () => TIME],
  mergedFrom: [10, 'string', 'repeated'],
  namespace: [11, 'string'],
  customMetadata: [12, () => PAIR, 'repeated'],
  local: [13, 'bool'],
  localBucket: [14, 'string'],
  externalId: [16, 'string'],
  issuer: [17, 'string'],
} as const;

export const LOCAL_ALIASES = { aliases: [1, () => ALIAS, 'repeated'] } as const;

export const ENTITY = {
  aliases: [1, () => ALIAS, 'repeated'],
  id: [2, 'string'],
  name: [3, 'string'],
  metadata: [4, () => PAIR, 'repeated'],
  created: [5, () => TIME],
  updated: [6, () => TIME],
  mergedIds: [7, 'string', 'repeated'],
  policies: [8, 'string', 'repeated'],
  bucket: [9, 'string'],
  secrets: [10, () => SECRET_OF_METHOD, 'repeated'],
  disabled: [11, 'bool'],
  namespace: [12, 'string'],
  externalId: [13, 'string'],
} as const;

export const GROUP = {
  id: [1, 'string'],
  name: [2, 'string'],
  policies: [3, 'string', 'repeated'],
  parentIds: [4, 'string', 'repeated'],
  entityIds: [5, 'string', 'repeated'],
  metadata: [6, () => PAIR, 'repeated'],
  created: [7, () => TIME],
  updated: [8, () => TIME],
  modifyIndex: [9, 'int'],
  bucket: [10, 'string'],
  alias: [11, () => ALIAS],
  type: [12, 'string'],
  namespace: [13, 'string'],
} as const;

export const TOTP_ALGORITHMS: readonly string[] = ['SHA1', 'SHA256', 'SHA512'];

/** The bucket folders, by the name of the message that they hold. */
export const BUCKET_FOLDERS = {
  Entity: 'packer/buckets/',
  LocalAliases: 'packer/local-aliases/buckets/',
  Group: 'packer/group/buckets/',
} as const;

/** Returns a bucket's messages by ID. They are decoded separately, so that a bad one can be excluded alone. */
export async function unpack(env: Env, bucket: Bytes | undefined): Promise<ReadonlyMap<string, Bytes>> {
  const items = bucket === undefined ? [] : messageOf(BUCKET, await decompress(env, bucket)).items;
  return new Map(items.flatMap(({ id, message }) => (message ? [[id, message.bytes] as const] : [])));
}

/** Returns the creation and update times in ms, together with their original texts. */
export function timesOf({
  created,
  updated,
}: Pick<Decoded<typeof ALIAS>, 'created' | 'updated'>): Migrated & {
  readonly creationTime: number;
  readonly lastUpdateTime: number;
} {
  return withTimeTexts(
    { creationTime: timeOf(created) ?? 0, lastUpdateTime: timeOf(updated) ?? 0 },
    { creationTime: timeTextOf(created), lastUpdateTime: timeTextOf(updated) },
  );
}

export function metadataOf(pairs: readonly Decoded<typeof PAIR>[]): StringMap | null {
  return pairs.length === 0 ? null : pairsOf(pairs);
}

/** Converts TOTP settings to request fields. */
export function totpSettingsOf({ period, algorithm, digits, skew }: Decoded<typeof TOTP>): Json {
  return { period, algorithm: TOTP_ALGORITHMS[algorithm] ?? 'unknown', digits, skew };
}
