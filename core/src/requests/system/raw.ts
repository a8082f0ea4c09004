/** sys/raw: direct access to decrypted storage entries, if the configuration enables it. */

import { sysRaw } from '@holdfast/api/endpoints/sys-raw';
import { withoutTrailingSlashes } from '@holdfast/api/text';
import { fromBase64Lines, toBase64, tryText, utf8 } from '../../base/bytes.ts';
import { badRequest, notFound, Refusal } from '../../base/refusal.ts';
import { pageOf } from '../../model/logical/page.ts';
import { NO_CONTENT, type Response } from '../../model/logical/request.ts';
import { UNENCRYPTED_KEYS } from '../../storage/barrier/barrier.ts';
import { type SystemContext, systemRoute } from '../kernel/core.ts';

type Call = SystemContext<typeof sysRaw>;

const CLASSES: readonly string[] = ['local/', 'shared/'];

/**
 * Returns the storage key of the request. Throws Refusal 404 while the endpoint is disabled, or 400 for keys where a mistake
 * would destroy the cluster.
 */
function keyOf({ core, fields }: Call): string {
  if (!core.config.rawStorageEndpoint) throw new Refusal(404, 'unsupported path');
  const key = withoutTrailingSlashes(fields.path);
  if (UNENCRYPTED_KEYS.has(key) || key === 'own' || key.startsWith('own/')) {
    throw badRequest(`cannot access "${key}"`);
  }
  return key;
}

function isStored(key: string): boolean {
  return CLASSES.some((prefix) => key.startsWith(prefix));
}

function isBase64({ encoding = '' }: Call['fields']): boolean {
  if (encoding !== '' && encoding !== 'base64') throw badRequest(`invalid encoding "${encoding}"`);
  return encoding === 'base64';
}

async function read(call: Call): Promise<Response> {
  const key = keyOf(call);
  const base64 = isBase64(call.fields);
  const bytes = isStored(key) ? await call.tx.get(key) : undefined;
  if (bytes === undefined) throw notFound();
  const value = base64 ? toBase64(bytes) : tryText(bytes);
  if (value === undefined) throw badRequest('the entry is not text: read it with encoding=base64');
  return { data: { value } };
}

async function write(call: Call): Promise<Response> {
  const key = keyOf(call);
  const { value = '', compression_type: compression = '' } = call.fields;
  if (compression !== '') throw badRequest('entries are not compressed: leave compression_type out');
  if (!isStored(key)) throw badRequest('a key begins with "shared/" or "local/"');
  const bytes = isBase64(call.fields) ? fromBase64Lines(value) : utf8(value);
  if (bytes === undefined) throw badRequest('the value is not valid base64');
  call.tx.put(key, bytes);
  return NO_CONTENT;
}

async function remove(call: Call): Promise<Response> {
  const key = keyOf(call);
  if (isStored(key)) call.tx.delete(key);
  return NO_CONTENT;
}

async function list(call: Call): Promise<Response> {
  const key = keyOf(call);
  if (key === '') return { data: { keys: CLASSES } };
  const prefix = `${key}/`;
  return { data: { keys: isStored(prefix) ? await call.tx.list(prefix, pageOf(call.fields)) : [] } };
}

export const rawRoute = systemRoute(sysRaw, { read, update: write, delete: remove, list });
