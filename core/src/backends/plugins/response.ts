/** Converts a plugin's successful reply to the server's own response type. The envelope is Vault's standard JSON response body. */

import { EMPTY, fromBase64, utf8 } from '../../base/bytes.ts';
import { foldersAbove } from '../../base/folders.ts';
import type { PluginResponse } from '../../base/plugins.ts';
import { notFound } from '../../base/refusal.ts';
import type { Context } from '../../model/logical/context.ts';
import { isRead, isScan, type Json, NO_CONTENT, type Response } from '../../model/logical/request.ts';
import { scanAccess } from '../../model/logical/scan-access.ts';
import type { MountEntry } from '../../model/mounts/mount.ts';
import { rawEnvelope } from '../../model/wrapping/raw.ts';
import { invalidResponse, isStatus } from './errors.ts';
import { allowedHeaders, isHeaderValue } from './headers.ts';
import { leaseOf, needsLease } from './leases.ts';
import { grantOf } from './logins.ts';
import type { PluginAccess } from './special-paths.ts';
import { boundedMs } from './stored.ts';

export type PluginResult = {
  readonly access: PluginAccess;
  readonly response: PluginResponse | undefined;
  /** The role of a login. */
  readonly role: string | undefined;
};

const RAW_HEADERS = {
  'cache-control': 'http_raw_cache_control',
  pragma: 'http_raw_pragma',
  'www-authenticate': 'http_www_authenticate',
} as const;

const BASE64 = /^[A-Za-z0-9+/]*={0,2}$/;

/** Builds the client's response. Throws if the plugin grants a token or issues a lease on a path that may not do so. */
export function responseOf(context: Context, { access, response, role }: PluginResult): Response {
  const { mount, request } = context;
  if (response === undefined) {
    if (isRead(request)) throw notFound();
    return NO_CONTENT;
  }
  const { auth, secret, warnings = [], wrapInfo } = response;
  const data =
    response.data && isScan(request) && context.caller ? shownOfScan(context, response.data) : response.data;
  if (auth !== undefined && access !== 'login')
    throw invalidResponse(mount, 'only an unauthenticated path of an auth method can grant a token');
  if (needsLease(secret) && (mount.table === 'auth' || access === 'unauthenticated'))
    throw invalidResponse(mount, 'only an authenticated path of a secrets engine can issue a lease');
  const isEmpty = () => warnings.length === 0 && !hasFields(data);
  if (request.operation === 'list' && isEmpty()) throw notFound();
  const leased = secret && leaseOf(context, secret, data);
  const wrapTtlMs = boundedMs(wrapInfo?.ttlMs);
  const raw = rawOf(mount, response, Boolean(wrapTtlMs || request.wrapTtlMs));
  const headers = { ...allowedHeaders(mount, response.headers), ...raw?.headers };
  if (hasFields(response.headers) && isEmpty() && !(auth ?? secret ?? wrapInfo ?? raw) && !isRead(request))
    return { ...NO_CONTENT, headers };
  return {
    ...leased,
    ...(raw ?? { data: data ?? null, ...(auth && { grant: grantOf(mount, auth, role) }) }),
    warnings: [...warnings, ...(leased?.warnings ?? [])],
    ...(wrapTtlMs > 0 && {
      wrap: { ttlMs: wrapTtlMs, format: wrapInfo?.format === 'jwt' ? 'jwt' : request.wrapFormat },
    }),
    ...(hasFields(headers) && { headers }),
  };
}

/** The result of a scan without the names that the caller's policies hide. */
function shownOfScan(context: Context, data: Json): Json {
  const { keys, key_info: details } = data;
  if (!Array.isArray(keys)) return data;
  const { showsFolder, showsItem } = scanAccess(context);
  const base = context.request.path.replace(/\/?$/, '/');
  const isShown = (name: string) =>
    showsItem(base + name) && foldersAbove(name).every((folder) => showsFolder(base + folder));
  return {
    ...data,
    keys: keys.filter((name) => isShown(String(name))),
    ...(typeof details === 'object' &&
      details !== null && {
        key_info: Object.fromEntries(Object.entries(details).filter(([name]) => isShown(name))),
      }),
  };
}

function hasFields(document: object = {}): boolean {
  return Object.keys(document).length > 0;
}

/**
 * Returns a raw response, or undefined for one in the envelope. The kernel wraps only envelopes, so a raw response that is to be
 * wrapped gets one.
 */
function rawOf(
  mount: MountEntry,
  { redirect, data = {} }: PluginResponse,
  wraps: boolean,
): Response | undefined {
  if (redirect) {
    const location = redirect.toWellFormed().replace(/[^\x21-\x7e]+/g, encodeURI);
    if (!isHeaderValue(location)) throw invalidResponse(mount, 'the redirect is too long');
    return { status: 307, raw: { contentType: 'text/plain', bytes: EMPTY }, headers: { location } };
  }
  const { http_status_code: status, http_content_type: type, http_raw_body: body = null } = data;
  if (status === undefined) return undefined;
  if (!isStatus(status)) throw invalidResponse(mount, 'cannot decode status code');
  const isBodiless = status === 204 || status === 304;
  const contentType = type ?? (isBodiless ? 'application/json' : undefined);
  if (!isHeaderValue(contentType)) throw invalidResponse(mount, 'no content type given');
  if (body !== null && typeof body !== 'string') throw invalidResponse(mount, 'cannot decode body');
  const bytes = isBodiless || body === null ? EMPTY : bytesOf(body);
  if (wraps) return { envelope: rawEnvelope(status, contentType, bytes) };
  return { status, raw: { contentType, bytes }, headers: rawHeaders(data) };
}

/** The protocol sends bytes as base64 and a string as it is, and does not say which it was. */
function bytesOf(body: string): Uint8Array {
  return (body.length % 4 === 0 && BASE64.test(body) ? fromBase64(body) : undefined) ?? utf8(body);
}

function rawHeaders(data: Json): Record<string, string> {
  const headers: Record<string, string> = {};
  for (const [name, field] of Object.entries(RAW_HEADERS)) {
    const value = data[field];
    if (isHeaderValue(value)) headers[name] = value;
  }
  return headers;
}
