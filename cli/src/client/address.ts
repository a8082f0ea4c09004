/** Parses server addresses, and turns the path that a user typed into a URL. */
import { posix } from 'node:path';
import { Failure } from '../failure.ts';

export type Address = {
  /** As shown to users; `http://localhost` for a unix socket. */
  readonly url: URL;
  readonly socketPath?: string;
};

/** A comma before a scheme, at the end, or in the host. Any other belongs to the path of a single address. */
const LIST = /,\s*(?:\w+:\/\/|$)|^\s*https?:\/\/[^/@]*,[^@]*$/i;

/** One address, or several with commas between them. Blanks, empty items and repeats are dropped. Throws Failure 2. */
export function parseAddresses(text: string): readonly [Address, ...Address[]] {
  const items = LIST.test(text) ? text.split(',').map((item) => item.trim()) : [text];
  const parsed = items.filter((item) => item !== '').map(parseAddress);
  const [first = parseAddress(text), ...others] = new Map(
    parsed.map((one) => [addressLabel(one), one]),
  ).values();
  return [first, ...others];
}

/** Formats an address in the form that -address accepts. */
export function addressLabel({ url, socketPath }: Address): string {
  return socketPath === undefined ? url.origin + url.pathname.replace(/\/$/, '') : `unix://${socketPath}`;
}

/** Parses one address. Throws Failure 2. */
export function parseAddress(text: string): Address {
  if (text.startsWith('unix://')) {
    return { url: new URL('http://localhost'), socketPath: text.slice('unix://'.length) };
  }
  const url = URL.parse(text);
  if (url === null || (url.protocol !== 'http:' && url.protocol !== 'https:')) {
    throw new Failure(
      2,
      `failed to create client: parse ${JSON.stringify(text)}: the address must begin with http://, https:// or unix://`,
    );
  }
  return { url };
}

/**
 * The URL of an API path (below `/v1`). Double and trailing slashes are removed, `..` is resolved, and every character that has a
 * meaning in a URL is escaped, so that a `?` in a secret's name stays part of the name.
 */
export function requestUrl(address: Address, path: string, query: URLSearchParams): string {
  const base = address.url.pathname;
  const joined = posix.join('/', base, 'v1', path).replace(/(?<=.)\/+$/, '');
  const search = queryText(query);
  return `${address.url.protocol}//${address.url.host}${escapePath(joined)}${search === '' ? '' : `?${search}`}`;
}

/** Go's URL.EscapedPath. */
function escapePath(path: string): string {
  return encodeURI(path).replace(/[?#!'()*[\]]/g, (c) => `%${c.charCodeAt(0).toString(16).toUpperCase()}`);
}

/** Go's Values.Encode: sorted by key. */
function queryText(query: URLSearchParams): string {
  const sorted = new URLSearchParams(query);
  sorted.sort();
  return sorted.toString();
}

/** Trims slashes and blanks from both ends, as Vault's client does for the paths that it shows and sends. */
export function sanitizePath(path: string): string {
  return path.trim().replace(/^\/+/, '').trim().replace(/\/+$/, '');
}

export function withTrailingSlash(path: string): string {
  const trimmed = path.trim();
  return trimmed === '' || trimmed.endsWith('/') ? trimmed : `${trimmed}/`;
}
