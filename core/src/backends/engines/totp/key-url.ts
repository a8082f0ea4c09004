/** The `otpauth://` URL that transfers a key to an authenticator app. */
import type { Fields } from '@holdfast/api';
import type { totpKey } from '@holdfast/api/endpoints/totp';
import { badRequest } from '../../../base/refusal.ts';
import type { Key } from './key.ts';

export type Given = Fields<typeof totpKey>;

/** Builds the URL of a key. `secret` is in base32. */
export function keyUrl(key: Key, secret: string): string {
  const label = `${escaped(key.issuer)}:${escaped(key.accountName)}`;
  const settings = `algorithm=${key.algorithm}&digits=${key.digits}&issuer=${escaped(key.issuer)}`;
  return `otpauth://totp/${label}?${settings}&period=${key.periodSeconds}&secret=${secret}`;
}

/** Returns `given` with the URL's settings applied. Throws Refusal 400, without quoting the URL, if it is malformed. */
export function withUrl(given: Given, url: string): Given {
  const [, kind = '', path = '', query = ''] = /^(?:\w+:\/\/([^/?]*))?\/?([^?]*)\??([^#]*)/.exec(url) ?? [];
  if (kind.toLowerCase() === 'hotp')
    throw badRequest('the url is for counter-based codes (hotp), not time-based codes');
  const parameter = (name: string): string =>
    unescaped(new RegExp(`(?:^|&)${name}=([^&]*)`, 'i').exec(query)?.[1]?.replaceAll('+', ' ') ?? '');
  const whole = (name: string, otherwise: number): number => {
    const text = parameter(name);
    if (!/^(?:-?\d{1,9})?$/.test(text))
      throw badRequest(`an error occurred while parsing ${name} value in url`);
    return text === '' ? otherwise : Number(text);
  };
  const label = unescaped(path);
  const issuer = parameter('issuer');
  const colon = label.startsWith(`${issuer}:`) ? issuer.length : label.indexOf(':');
  return {
    ...given,
    key: parameter('secret'),
    issuer: issuer || (colon < 0 ? given.issuer : label.slice(0, colon)),
    account_name: label.slice(colon + 1),
    period: whole('period', given.period / 1000) * 1000,
    digits: whole('digits', given.digits),
    algorithm: parameter('algorithm') || given.algorithm,
  };
}

function escaped(text: string): string {
  return encodeURIComponent(text.toWellFormed()).replaceAll('%40', '@');
}

function unescaped(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    throw badRequest('an error occurred while parsing url string');
  }
}
