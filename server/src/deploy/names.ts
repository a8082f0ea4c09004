/**
 * Validates the names and paths in a deployment's description file. They are written into file names, HCL, YAML, a shell script
 * and HAProxy's configuration, so each kind allows only characters that have no meaning in any of these.
 */
import { isIP } from 'node:net';
import { normalize } from 'node:path';
import type { Findings, Positioned } from '../config/findings.ts';

/** A kind of name. `wanted` describes it for error messages, and `parse` returns the canonical spelling of a valid text. */
export type NameKind = { readonly wanted: string; parse(text: string): string | undefined };

const DNS_NAME = /^(?=.{1,240}$)(?:[a-z\d](?:[a-z\d-]{0,61}[a-z\d])?(?:\.(?!$)|$))+$/;

export const HOST: NameKind = {
  wanted: 'a DNS name or an IP address, without scheme or port',
  parse(text) {
    const host = text.toLowerCase().replace(/\.$/, '');
    if (isIP(host) === 6) {
      const short = hostOf(`https://[${host}]`);
      return short === '::' || short?.startsWith('::ffff:') ? undefined : short;
    }
    // A URL reads 10.1 and 010.0.0.1 as other addresses.
    return DNS_NAME.test(host) && host !== '0.0.0.0' && hostOf(`https://${host}`) === host ? host : undefined;
  },
};

export const IP_ADDRESS: NameKind = {
  wanted: 'an IP address',
  parse: (text) => (isIP(text) === 0 || text.includes('%') ? undefined : text),
};

export const PROXY_RANGE: NameKind = {
  wanted: 'an IP address, or a CIDR range no wider than /16 (IPv6: /48), because it may speak for any client',
  parse(text) {
    const [, address = '', bits] = /^([^/]*)(?:\/(\d{1,3}))?$/.exec(text) ?? [];
    const [min, max] = isIP(address) === 6 ? [48, 128] : [16, 32];
    const prefix = Number(bits ?? max);
    return isIP(address) !== 0 && HOST.parse(address) && prefix >= min && prefix <= max ? text : undefined;
  },
};

export const ORIGIN: NameKind = {
  wanted: 'an https URL without a path, such as "https://vault.example.com:8200"',
  parse(text) {
    const url = /^https:\/\/[^/\\@?#\s]+\/?$/i.test(text) ? URL.parse(text) : null;
    const host = hostOf(text) ?? '';
    return url !== null && url.port !== '0' && HOST.parse(host) === host ? url.origin : undefined;
  },
};

export const ALERTMANAGER: NameKind = {
  wanted: 'a URL without a path, such as "https://alerts.example.com:9093"',
  parse: (text) => ORIGIN.parse(text.replace(/^http:/i, 'https:')) && new URL(text).origin,
};

export const LABEL = matching(
  /^[a-z\d](?:[a-z\d-]{0,61}[a-z\d])?$/,
  'up to 63 lowercase letters, digits and "-"',
);
export const USER = matching(
  /^[a-z\d](?:[a-z\d._-]{0,62}[a-z\d])?$/,
  'up to 64 lowercase letters, digits, ".", "_" and "-"',
);
export const FILE_NAME = matching(/^\w[\w.-]{0,99}$/, 'up to 100 letters, digits, ".", "_" and "-"');
export const IMAGE = matching(
  /^[a-z\d][\w./:-]*:\w[\w.-]*$/,
  'an image with its tag, such as "registry.example.com/holdfast:1.0"',
);

export const PATH: NameKind = {
  wanted: 'an absolute path of letters, digits, ".", "_", "+" and "-"',
  parse: (text) =>
    /^(?:\/[\w.+-]+)+\/?$/.test(text) && normalize(text) === text ? text.replace(/\/$/, '') : undefined,
};

export const HOST_PATH: NameKind = {
  wanted: `${PATH.wanted}, which may contain {host}`,
  parse: (text) => PATH.parse(text.replaceAll('{host}', 'host')) && text.replace(/\/$/, ''),
};

export const AUDIT_PATH: NameKind = {
  wanted: `"stdout" or ${PATH.wanted}`,
  parse: (text) => (text === 'stdout' ? text : PATH.parse(text)),
};

/** Validates a value. Returns undefined if none is given, or after reporting a problem. */
export function checked(
  what: string,
  given: Positioned<string> | undefined,
  kind: NameKind,
  findings: Findings,
): string | undefined {
  if (given === undefined) return undefined;
  const value = kind.parse(given.value.trim());
  if (value === undefined)
    findings.problem(given.place, `${what} must be ${kind.wanted}, not ${JSON.stringify(given.value)}`);
  return value;
}

/** The host of a URL, without the brackets of an IPv6 address. */
export function hostOf(url: string): string | undefined {
  return URL.parse(url)?.hostname.replace(/^\[|\]$/g, '');
}

/** Whether `path` is `folder` or below it. */
export function isWithin(path: string, folder: string): boolean {
  return `${path}/`.startsWith(`${folder}/`);
}

function matching(pattern: RegExp, wanted: string): NameKind {
  return { wanted, parse: (text) => (pattern.test(text) ? text : undefined) };
}
