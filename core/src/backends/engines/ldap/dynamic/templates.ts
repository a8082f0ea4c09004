/**
 * Fills the LDIF templates of a role. A template may put a value anywhere, and pass it through functions, so no escaping would be
 * safe. Instead, no value has a character that means something in a DN or in LDIF.
 */

import { type Bytes, concat, toBase64, toHex, utf8 } from '../../../../base/bytes.ts';
import type { Change } from '../../../../base/directories.ts';
import type { Env } from '../../../../base/env.ts';
import { base62, uuid } from '../../../../base/ids.ts';
import { badRequest } from '../../../../base/refusal.ts';
import { plainDisplayName } from '../../../accounts/names/mark.ts';
import { type Functions, render } from '../../../accounts/names/template.ts';
import { TemplateError, type Value } from '../../../accounts/names/template-syntax.ts';
import { NAME_LENGTH_MAX } from '../../../directory/names.ts';
import { utf16le } from '../../../directory/passwords.ts';
import { LdifError, parseLdif } from './ldif.ts';

/** Times are ms since 1970. */
export type Values = {
  readonly name: string;
  readonly password: string;
  readonly role: string;
  readonly displayName: string;
  readonly issueTime: number;
  readonly expireTime: number;
};

export type TemplateField = 'creation_ldif' | 'deletion_ldif' | 'rollback_ldif';

const LDIF_LENGTH_MAX = 65_536;
/** Templates operate on strings, so a raw byte is represented as a lone surrogate, which valid UTF-8 never contains. */
const BYTE = 0xdc00;

const FUNCTIONS: Functions = {
  utf16le: (text) => Array.from(utf16le(String(text)), (byte) => String.fromCharCode(BYTE + byte)).join(''),
  base64: (text) => toBase64(bytesOf(text)),
  hex: (text) => toHex(bytesOf(text)),
};

/** Sanitizes a display name. A "+" would start another part of an RDN. */
export function displayNameFor(displayName: string): string {
  return plainDisplayName(displayName).replaceAll('+', '-');
}

/** Whether a name has no character that is special in a DN or in LDIF, and is not too long. */
export function isPlainName(name: string): boolean {
  return name.length <= NAME_LENGTH_MAX && /^(?![ #:])[^\p{C}\p{Zl}\p{Zp}"+,;<=>\\]+$/u.test(name);
}

/**
 * Renders an LDIF template, and parses it into directory changes. Throws Refusal 400 if the template fails or does not produce
 * LDIF.
 */
export function changesOf(
  { clock, crypto, entropy }: Env,
  field: TemplateField,
  template: string,
  values: Values,
): readonly Change[] {
  const text = (ms: number) => new Date(ms).toISOString().replace(/\.\d+Z$/, 'Z');
  const variables = {
    Username: values.name,
    Password: values.password,
    RoleName: values.role,
    DisplayName: values.displayName,
    IssueTime: text(values.issueTime),
    IssueTimeSeconds: Math.floor(values.issueTime / 1000),
    ExpirationTime: text(values.expireTime),
    ExpirationTimeSeconds: Math.floor(values.expireTime / 1000),
  };
  const sources = {
    crypto,
    now: clock.now(),
    random: (length: number) => base62(entropy, length),
    uuid: () => uuid(entropy),
  };
  try {
    return parseLdif(
      render(template, { ...sources, variables, functions: FUNCTIONS, lengthMax: LDIF_LENGTH_MAX }),
    );
  } catch (error) {
    if (error instanceof TemplateError)
      throw badRequest(`invalid ${field}: invalid template: ${error.message}`);
    throw error instanceof LdifError
      ? badRequest(`invalid ${field}: LDIF is invalid: ${error.message}`)
      : error;
  }
}

function bytesOf(value: Value): Bytes {
  const runs = String(value).match(/\p{Cs}+|\P{Cs}+/gu) ?? [];
  return concat(
    ...runs.map((run) =>
      /^\p{Cs}/u.test(run) ? Uint8Array.from(run, (one) => one.charCodeAt(0)) : utf8(run),
    ),
  );
}
