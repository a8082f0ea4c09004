/** Which host names, IP addresses and email addresses a role allows. Domains are case-insensitive. */

import { matchesAny } from '@holdfast/api/glob';
import { type Bytes, toHex } from '../../../base/bytes.ts';
import { inRanges } from '../../../base/cidr.ts';
import { badRequest } from '../../../base/refusal.ts';
import { type StepMeter, stepMeter } from '../../../base/step-meter.ts';
import type { OtherName } from '../../../base/x509/names.ts';
import { isObjectId } from '../../../base/x509/write-values.ts';
import { templateOfCaller } from '../../../model/logical/caller.ts';
import type { Context } from '../../../model/logical/context.ts';
import { parseTemplate, renderTemplate } from '../../../model/policy/template.ts';
import type { Role } from './role.ts';

/** The platform's URL parser, used only to convert international names (UTS 46). It does no I/O. */
declare const URL: { parse(url: string): { readonly hostname: string } | null };

const HOST_LENGTH_MAX = 253;
const LABEL = /^[a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?$/i;

/** Converts a host name, optionally prefixed with "*.", to its ASCII form. Returns undefined if it is not a host name. */
export function asciiHost(name: string): string | undefined {
  if (name.length > HOST_LENGTH_MAX + 1) return undefined;
  const star = name.startsWith('*.') ? '*.' : '';
  const rest = name.slice(star.length);
  if (/[^\p{L}\p{M}\p{N}.-]/u.test(rest)) return undefined;
  const host = /^[\w.-]*$/.test(rest) ? rest : (URL.parse(`http://${rest}`)?.hostname ?? '');
  const bare = host.replace(/\.$/, '');
  return bare.length <= HOST_LENGTH_MAX && bare.split('.').every((label) => LABEL.test(label))
    ? star + host
    : undefined;
}

/** Like `asciiHost`, but also accepts a partial wildcard such as `web*.example.com`. */
export function dnsNameOf(name: string): string | undefined {
  const parts = split(name);
  if (parts?.wildcard === undefined || parts.domain === '' || !isHostLike(parts)) return asciiHost(name);
  const dot = name.indexOf('.');
  const domain = asciiHost(name.slice(dot + 1));
  return domain && `${name.slice(0, dot)}.${domain}`;
}

type NameParts = {
  /** The complete name. All fields are in lower case. */
  readonly whole: string;
  /** The name without its mailbox and wildcard label. */
  readonly domain: string;
  readonly isEmail: boolean;
  readonly wildcard: string | undefined;
};

/**
 * Splits a name into its parts, or returns undefined if no role could allow it. A wildcard is one "*" in the first label of a
 * host (RFC 6125, 6.4.3).
 */
function split(name: string): NameParts | undefined {
  const whole = lowerAscii(name);
  const [host = '', mailbox, more] = whole.split('@').reverse();
  const isEmail = mailbox !== undefined;
  if (more !== undefined) return undefined;
  if (!host.includes('*'))
    return host === '' ? undefined : { whole, domain: host, isEmail, wildcard: undefined };
  const [, wildcard, domain = ''] = /^([^.*]*\*[^.*]*)(?:\.([^*]*))?$/.exec(host) ?? [];
  return isEmail || wildcard === undefined ? undefined : { whole, domain, isEmail, wildcard };
}

/** toLowerCase alone would turn the Kelvin sign into a k. */
function lowerAscii(name: string): string {
  return name.replace(/[A-Z]+/g, (characters) => characters.toLowerCase());
}

function isHostLike({ domain, wildcard = '*' }: NameParts): boolean {
  return (
    (domain === '' || asciiHost(domain) !== undefined) &&
    wildcard.split('*').every((half) => half === '' || LABEL.test(half))
  );
}

export function allowsName(role: Role, name: string, spend: StepMeter): boolean {
  const parts = split(name);
  if (parts === undefined || (role.enforce_hostnames && !isHostLike(parts))) return false;
  const { whole, domain, isEmail, wildcard } = parts;
  if (wildcard !== undefined && !role.allow_wildcard_certificates) return false;
  const isBelow = (parent: string) =>
    role.allow_subdomains && (domain.endsWith(`.${parent}`) || (wildcard !== undefined && domain === parent));
  const isIn = (allowed: string) =>
    isBelow(allowed) ||
    (role.allow_bare_domains && (whole === allowed || (isEmail && domain === allowed))) ||
    (role.allow_glob_domains && allowed.includes('*') && matchesAny([allowed], whole, spend));
  return (
    role.allow_any_name ||
    (role.allow_localhost &&
      ['localhost', 'localdomain'].some((local) => domain === local || isBelow(local))) ||
    role.allowed_domains.some((allowed) => {
      spend(2 + (/[A-Z]/.test(allowed) ? allowed.length : allowed.length >> 4));
      return isIn(lowerAscii(allowed));
    })
  );
}

/** Whether the role allows an IP SAN. `address` has 4 or 16 bytes. */
export function allowsAddress(
  { allow_ip_sans, allowed_ip_sans_cidr: ranges }: Role,
  address: Bytes,
  spend: StepMeter,
): boolean {
  return allow_ip_sans && (ranges.length === 0 || inRanges(addressText(address), ranges, spend));
}

export function addressText(address: Bytes): string {
  return address.length === 4 ? address.join('.') : toHex(address).replace(/.{4}(?!$)/g, '$&:');
}

export function allowsCommonName(role: Role, name: string, spend: StepMeter): boolean {
  const kinds = role.cn_validations;
  return (
    kinds.includes('disabled') ||
    (kinds.includes(name.includes('@') ? 'email' : 'hostname') && allowsName(role, name, spend))
  );
}

/** Parses `<oid>;UTF8:<value>`. */
export function parseOtherName(given: string, before: string): OtherName {
  const wrong = (why: string) => badRequest(`${before}: ${why} in other SAN ${JSON.stringify(given)}`);
  if (!given.includes(';')) throw wrong('expected a semicolon');
  const [, id = '', type = '', value] = /^([^;]*);([^:]*):(.*)$/s.exec(given) ?? [];
  if (value === undefined) throw wrong('expected a colon');
  if (!/^utf-?8$/i.test(type)) throw wrong('only utf8 other SANs are supported; found non-supported type');
  if (!isObjectId(id)) throw wrong('expected an oid');
  return { id, value };
}

/** Returns the otherName SANs that a role allows, or undefined if it allows all. */
export function allowedOtherNames({ allowed_other_sans: allowed }: Role): readonly OtherName[] | undefined {
  return allowed.join() === '*'
    ? undefined
    : allowed.map((one) => parseOtherName(one, 'error parsing allowed_other_sans'));
}

/**
 * Returns the role with its templates filled from the caller's identity. A value that is missing, or contains a "*" or a
 * separator, allows nothing.
 */
export async function roleOfCaller(
  role: Role,
  { tx, caller, request }: Pick<Context, 'tx' | 'caller' | 'request'>,
): Promise<Role> {
  if (!role.allowed_domains_template && !role.allowed_uri_sans_template) return role;
  const identity = await templateOfCaller(tx, caller);
  const spend = stepMeter(request.charge);
  const filled = (separators: RegExp) => (pattern: string) => {
    spend(pattern.length);
    const template = parseTemplate(pattern);
    const result = template && renderTemplate(template, identity, spend);
    if (result === undefined) return [];
    // A value that is the whole pattern cannot extend into adjacent parts.
    const forbidden = result.values[0] === result.path ? /\*/ : separators;
    return result.values.some((value) => forbidden.test(value)) ? [] : [result.path];
  };
  return {
    ...role,
    ...(role.allowed_domains_template && { allowed_domains: role.allowed_domains.flatMap(filled(/[*@]/)) }),
    ...(role.allowed_uri_sans_template && {
      allowed_uri_sans: role.allowed_uri_sans.flatMap(filled(/[*/?#]/)),
    }),
  };
}
