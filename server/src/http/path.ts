/**
 * Parses and canonicalizes request paths. The router, policies and storage all see the result: percent-decoded once, valid UTF-8,
 * printable, and without `.` and `..` segments. Unicode is not normalized, so composed and decomposed forms are two names, as in
 * Vault. A trailing slash is kept. So is an escaped slash that makes an empty segment, because a name may begin with a slash, as
 * Keycloak's groups do.
 *
 * An unclean path (`//v1/a`, `/v1/./a`) is redirected to its clean form, as by Go's server.
 */
import { tryText } from '@holdfast/core/base/bytes';
import { readElement, SEQUENCE } from '@holdfast/core/base/der';
import { HTTP_QUERY_PARAMETERS_MAX, PATH_BYTES_MAX } from '@holdfast/core/base/limits';
import { isPrintable } from '@holdfast/core/base/printable';
import { badRequest } from '@holdfast/core/base/refusal';

export type Query = Readonly<Record<string, readonly string[]>>;

export type RequestTarget = {
  /** Decoded, with its leading slash. */
  readonly path: string;
  readonly query: Query;
  /** The redirect target, with the query. Undefined if the path was clean. */
  readonly moved: string | undefined;
};

/** Most targets are canonical as they come: no escape, no query, no segment that is empty or begins with a dot. */
const CANONICAL = /^(?:\/[\w-][\w.-]*)+$/;
/** The empty query. For an object created this way, V8 knows without a search that it has no keys. */
const NO_QUERY: Query = Object.freeze(Object.setPrototypeOf({}, null));

/**
 * Reads the target of a request line as node gives it (bytes as Latin-1). Throws Refusal 400; its messages never repeat more of
 * the path than one escape sequence.
 */
export function readTarget(target: string): RequestTarget {
  if (target.length <= PATH_BYTES_MAX && CANONICAL.test(target)) {
    return { path: target, query: NO_QUERY, moved: undefined };
  }
  // An absolute target (`GET http://host/v1/…`) is what proxies are sent; only its path matters.
  const relative = target.replace(/^https?:\/\/[^/?#]*/i, '');
  const mark = relative.indexOf('?');
  const rawPath = withOcspRequestKept((mark < 0 ? relative : relative.slice(0, mark)) || '/');
  const rawQuery = mark < 0 ? '' : relative.slice(mark + 1);
  const cleaned = withoutDots(rawPath);
  return {
    path: canonicalPath(rawPath),
    query: readQuery(rawQuery),
    moved: cleaned === rawPath ? undefined : locationOf(cleaned, rawQuery),
  };
}

/** The canonical form of a raw path that begins with "/". Throws Refusal 400. */
export function canonicalPath(raw: string): string {
  if (!raw.startsWith('/')) throw badRequest('path must begin with a slash');
  if (raw.length > PATH_BYTES_MAX * 3) throw badRequest('path is too long');
  const bytes = percentDecode(withoutDots(raw));
  if (bytes.length > PATH_BYTES_MAX) throw badRequest('path is too long');
  const decoded = tryText(bytes);
  if (decoded === undefined) throw badRequest('path is not valid UTF-8');
  if (!isPrintable(decoded)) throw badRequest('path contains unprintable characters');
  for (const segment of decoded.split('/')) {
    // Only escaped dot segments are left, and no client escapes a dot by mistake.
    if (segment === '..') throw badRequest('path cannot contain parent references');
    if (segment === '.') throw badRequest('path cannot contain "." segments');
  }
  return decoded;
}

/** Many OCSP clients leave the slashes of their base64 unescaped (RFC 6960, A.1). Two in a row are then data, not an unclean path. */
function withOcspRequestKept(raw: string): string {
  if (raw.length > PATH_BYTES_MAX || !raw.includes('ocsp/')) return raw;
  const [, responder, request = ''] = /^(.*?\/(?:unified-)?ocsp\/)\/*(M[\w+/=%-]+)$/.exec(raw) ?? [];
  const der = Buffer.from(request.replace(/%2[bf]|%3d/gi, decodeURIComponent), 'base64');
  const isRequest = responder !== undefined && readElement(der, SEQUENCE)?.after.length === 0;
  return isRequest ? responder + request.replaceAll('/', '%2F') : raw;
}

/** Removes empty, `.` and `..` segments, and keeps a trailing slash, like `cleanPath` in Go's net/http. */
function withoutDots(raw: string): string {
  if (!/\/(?:\.{0,2})(?:\/|$)/.test(raw)) return raw;
  const kept: string[] = [];
  for (const segment of raw.split('/')) {
    if (segment === '..') kept.pop();
    else if (segment !== '' && segment !== '.') kept.push(segment);
  }
  return `/${kept.join('/')}${raw.endsWith('/') && kept.length > 0 ? '/' : ''}`;
}

/**
 * Builds the Location of a redirect. It has one leading slash, so that it cannot lead to another host. Characters that a URL path
 * does not allow, such as a backslash, are percent-encoded. In the query, only spaces, control characters and non-ASCII bytes
 * are.
 */
function locationOf(cleaned: string, rawQuery: string): string {
  const escaped = (text: string, unsafeCharacters: RegExp): string =>
    text.replace(
      unsafeCharacters,
      (character) => `%${character.charCodeAt(0).toString(16).padStart(2, '0').toUpperCase()}`,
    );
  const location = escaped(cleaned, /[^\w.~!$&'()*+,;=:@/%-]/g);
  return rawQuery === '' ? location : `${location}?${escaped(rawQuery, /[^\x21-\x7e]/g)}`;
}

function percentDecode(raw: string): Uint8Array {
  const bytes = new Uint8Array(raw.length);
  let length = 0;
  for (let at = 0; at < raw.length; at++) {
    let code = raw.charCodeAt(at);
    if (code === 0x23) throw badRequest('path contains a fragment');
    if (code === 0x25) {
      const sequence = raw.slice(at, at + 3);
      // The message is Go's (url.EscapeError).
      if (!/^%[0-9a-fA-F]{2}$/.test(sequence))
        throw badRequest(`invalid URL escape ${JSON.stringify(sequence)}`);
      code = Number.parseInt(sequence.slice(1), 16);
      at += 2;
    } else if (code > 0xff) throw badRequest('path is not valid UTF-8');
    bytes[length++] = code;
  }
  return bytes.subarray(0, length);
}

/** Parameters by name, in order. Wrong escapes stay as they are written, as browsers and Go's lenient parser do. */
export function readQuery(raw: string): Query {
  const query: Record<string, string[]> = Object.create(null);
  if (raw === '') return query;
  let count = 0;
  for (const [name, value] of new URLSearchParams(Buffer.from(raw, 'latin1').toString('utf8'))) {
    count += 1;
    if (count > HTTP_QUERY_PARAMETERS_MAX) throw badRequest('query has too many parameters');
    const values = query[name];
    if (values === undefined) query[name] = [value];
    else values.push(value);
  }
  return query;
}
