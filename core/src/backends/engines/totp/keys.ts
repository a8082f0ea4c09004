/** <mount>/keys and <mount>/keys/<name>. Replacing a key's secret or period also clears its record of used ("spent") codes. */

import { totpKey, totpKeys } from '@holdfast/api/endpoints/totp';
import { type Bytes, toBase64 } from '../../../base/bytes.ts';
import type { Entropy } from '../../../base/env.ts';
import { badRequest } from '../../../base/refusal.ts';
import { type Context, route } from '../../../model/logical/context.ts';
import { shownFields, withGiven } from '../../../model/logical/field-table.ts';
import { namesIn } from '../../../model/logical/page.ts';
import { NO_CONTENT, type Response } from '../../../model/logical/request.ts';
import { putJson } from '../../../storage/barrier/json-entry.ts';
import { accountName } from '../account-name.ts';
import { fromBase32, toBase32 } from './base32.ts';
import { getKey, isAlgorithm, KEY_BYTES_MAX, KEY_FIELDS, KEYS, type Key } from './key.ts';
import { type Given, keyUrl, withUrl } from './key-url.ts';
import { qrCode } from './qr-code.ts';
import { deleteSpent } from './spent.ts';

type Call = Context<typeof totpKey>;

/** More than any QR code holds. */
const TEXT_LENGTH_MAX = 8192;

export const keysRoute = route(totpKeys, { list: namesIn(KEYS) });

export const keyRoute = route(totpKey, { read, update, delete: remove });

async function read({ view, fields }: Call): Promise<Response> {
  const key = await getKey(view, fields.name);
  return key === undefined ? {} : { data: { ...shownFields(KEY_FIELDS, key), algorithm: key.algorithm } };
}

async function update({ view, fields, env }: Call): Promise<Response> {
  const before = await getKey(view, fields.name);
  checkTexts(fields);
  const given = fields.url ? withUrl(fields, fields.url) : fields;
  const settings = settingsOf(given);
  const secret = given.generate ? newSecret(given, env.entropy) : givenSecret(given);
  const key: Key = { ...settings, secret: toBase64(secret) };
  putJson(view, KEYS + fields.name, key);
  if (before?.secret !== key.secret || before.periodSeconds !== key.periodSeconds)
    deleteSpent(view, fields.name);
  if (!given.generate || !given.exported) return NO_CONTENT;
  const url = keyUrl(key, toBase32(secret));
  return {
    data: {
      ...(given.qr_size > 0 && { barcode: toBase64(await qrCode(env, url, given.qr_size)) }),
      url,
    },
  };
}

async function remove({ view, fields }: Call): Promise<Response> {
  view.delete(KEYS + accountName(fields.name));
  deleteSpent(view, accountName(fields.name));
  return NO_CONTENT;
}

function checkTexts(given: Given): void {
  for (const name of ['key', 'url', 'issuer', 'account_name'] as const) {
    if ((given[name] ?? '').length > TEXT_LENGTH_MAX)
      throw badRequest(`the ${name} value is longer than ${TEXT_LENGTH_MAX} characters`);
  }
  for (const name of ['key', 'url'] as const) {
    if (given.generate && given[name]) throw badRequest(`a ${name} should not be passed if generate is true`);
  }
}

function settingsOf(given: Given): Omit<Key, 'secret'> {
  const settings = withGiven(KEY_FIELDS, undefined, { fields: given });
  const { digits, skew, periodSeconds } = settings;
  const algorithm = given.algorithm.trim().toUpperCase();
  if (digits !== 6 && digits !== 8) throw badRequest('the digits value can only be 6 or 8');
  if (!isAlgorithm(algorithm)) throw badRequest('the algorithm value is not valid');
  if (periodSeconds <= 0) throw badRequest('the period value must be greater than zero');
  if (skew !== 0 && skew !== 1) throw badRequest('the skew value must be 0 or 1');
  if (given.qr_size < 0) throw badRequest('the qr_size value must be greater than or equal to zero');
  if (given.key_size <= 0) throw badRequest('the key_size value must be greater than zero');
  return { ...settings, algorithm };
}

function newSecret(given: Given, entropy: Entropy): Bytes {
  for (const name of ['account_name', 'issuer'] as const) {
    if (!given[name]) throw badRequest(`the ${name} value is required for generated keys`);
  }
  if (given.key_size > KEY_BYTES_MAX) throw badRequest(`the key_size value must be at most ${KEY_BYTES_MAX}`);
  return entropy.bytes(given.key_size);
}

function givenSecret({ key }: Given): Bytes {
  if (!key) throw badRequest('the key value is required');
  const secret = fromBase32(key);
  if (typeof secret === 'number')
    throw badRequest(`invalid key value: illegal base32 data at input byte ${secret}`);
  return secret;
}
