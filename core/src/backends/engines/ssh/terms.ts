/**
 * Determines a certificate's fields from a request and its role. Every function throws Refusal 400 for anything that the role
 * does not allow.
 */

import type { Fields } from '@holdfast/api';
import type { sshSign } from '@holdfast/api/endpoints/ssh';
import { parseBool } from '@holdfast/api/values';
import { badRequest } from '../../../base/refusal.ts';
import type { StepMeter } from '../../../base/step-meter.ts';
import { seconds } from '../../../base/time.ts';
import {
  parseTemplate,
  type Rendered,
  renderTemplate,
  type TemplateIdentity,
} from '../../../model/policy/template.ts';
import { namesOf } from './new-key.ts';
import type { CertificateTerms, Options } from './openssh/certificate.ts';
import type { KeyShape } from './openssh/public-key.ts';
import { type CaRole, itemsOf, optionsOf, secondsOf } from './role.ts';

/** A request for a certificate, with its role and caller. */
export type SigningInput = {
  readonly role: CaRole;
  readonly fields: Omit<Fields<typeof sshSign>, 'public_key'>;
  /** The display name of the caller's token. */
  readonly displayName: string;
  readonly identity: TemplateIdentity | undefined;
  readonly now: number;
  readonly defaultLeaseTtlMs: number;
  readonly maxLeaseTtlMs: number;
  readonly spend: StepMeter;
};

/** OpenSSH rejects a certificate with more principals. */
const PRINCIPALS_MAX = 256;
/** The maximum size of an OpenSSH packet. */
const REQUEST_LENGTH_MAX = 256 * 1024;

const LISTS = [
  'allowed_users',
  'allowed_domains',
  'allowed_extensions',
  'allowed_critical_options',
  'default_user',
] as const;

/** Returns all fields but the key ID, which may depend on a key that is yet to be generated. */
export function termsOf(input: SigningInput): Omit<CertificateTerms, 'keyId'> {
  const { role, fields } = input;
  if (fields.key_id && !role.allow_user_key_ids) throw badRequest('setting key_id is not allowed by role');
  // Each of the role's lists is split for each certificate.
  for (const list of LISTS) input.spend(2 * role[list].length);
  const type = fields.cert_type.trim().toLowerCase();
  if (type !== 'user' && type !== 'host') throw badRequest("cert_type must be either 'user' or 'host'");
  if (!role[`allow_${type}_certificates`]) throw badRequest(`cert_type '${type}' is not allowed by role`);
  const options = optionsOf('critical_options', fields.critical_options);
  const extensions = optionsOf('extensions', fields.extensions);
  checkTexts(
    [
      fields.key_id ?? '',
      fields.valid_principals ?? [],
      Object.entries(options),
      Object.entries(extensions),
    ].flat(2),
  );
  const now = Math.floor(input.now / 1000);
  return {
    type,
    principals: principalsOf(input, type),
    validAfter: Math.max(0, now - role.not_before_duration),
    validBefore: now + ttlOf(input),
    criticalOptions: withFlags(criticalOptionsOf(role, withFlags(options))),
    extensions: withFlags(extensionsOf(input, extensions)),
  };
}

/** Returns the certificate's key ID: the requested one, or else one from the role's format. */
export function keyIdOf({ role, fields, displayName }: SigningInput, keyHash: string): string {
  const values = new Map([
    ['token_display_name', displayName],
    ['role_name', fields.role],
    ['public_key_hash', keyHash],
  ]);
  const format = role.key_id_format || `vault-${displayName && '{{token_display_name}}-'}{{public_key_hash}}`;
  let added = 0;
  const filled = (whole: string, name: string) => {
    const value = values.get(name) ?? whole;
    added += value.length;
    if (added > REQUEST_LENGTH_MAX)
      throw badRequest(`the key ID has more than ${REQUEST_LENGTH_MAX} characters`);
    return value;
  };
  return fields.key_id || format.replace(/\{\{(\w+)\}\}/g, filled);
}

export function warningsOf(input: SigningInput): readonly string[] {
  const { role, fields } = input;
  if (Object.keys(fields.extensions ?? {}).length > 0) return [];
  return namesNotIn(role.default_extensions, Object.keys(extensionsOf(input, {}))).map(
    (name) => `The certificate lacks the extension "${name}": its template needs a token with an entity.`,
  );
}

/** Throws Refusal 400 unless the role allows the key's type and size. */
export function checkKey({ allowed_user_key_lengths: allowed }: CaRole, key: KeyShape): void {
  if (Object.keys(allowed).length === 0) return;
  const failed = 'public_key failed to meet the key requirements';
  const names = namesOf(key).filter((name) => Object.hasOwn(allowed, name));
  if (names.length === 0) throw badRequest(`${failed}: key of type ${key.family} is not allowed`);
  const saysSize = (name: string) => /nistp|ed25519/.test(name);
  if (!names.some((name) => allowed[name]?.some((bits) => bits === key.bits || saysSize(name)))) {
    throw badRequest(`${failed}: key is of an invalid size: ${key.bits}`);
  }
}

function checkTexts(texts: readonly string[]): void {
  if (texts.reduce((sum, text) => sum + text.length, 0) > REQUEST_LENGTH_MAX) {
    throw badRequest(
      `key id, principals, options and extensions have more than ${REQUEST_LENGTH_MAX} characters`,
    );
  }
  // A C program would end the name at the NUL.
  if (texts.some((text) => text.includes('\0')))
    throw badRequest('a certificate cannot contain the character NUL');
}

function principalsOf(input: SigningInput, type: CertificateTerms['type']): readonly string[] {
  const { role, spend } = input;
  const list = type === 'user' ? 'allowed_users' : 'allowed_domains';
  const principals = [...new Set(itemsOf(requestedPrincipals(input, type)))].sort();
  if (principals.length > PRINCIPALS_MAX)
    throw badRequest(`a certificate has at most ${PRINCIPALS_MAX} principals`);
  if (principals.length === 0) {
    if (role.allow_empty_principals) return principals;
    throw badRequest('empty valid principals not allowed by role');
  }
  // Only a "*" in the role itself allows all; one that a template produces is an ordinary name.
  if (role[list] === '*') return principals;
  const names = role[`${list}_template`] ? renderedNames(input, role[list]) : role[list];
  const allowed = new Set(itemsOf(names));
  if (allowed.size === 0) throw badRequest('role is not configured to allow any principals');
  const wrong = principals.find(
    (name) => !(type === 'user' ? allowed.has(name) : isAllowedHost(role, allowed, name, spend)),
  );
  if (wrong !== undefined) throw badRequest(`${wrong} is not a valid value for valid_principals`);
  return principals;
}

function requestedPrincipals(input: SigningInput, type: CertificateTerms['type']): string {
  const { role, fields } = input;
  const given = fields.valid_principals?.join() ?? '';
  // Clients send an empty string for a parameter that their user omitted.
  if (itemsOf(given).length > 0 || type === 'host') return given;
  return role.default_user_template ? renderedNames(input, role.default_user) : role.default_user;
}

function isAllowedHost(role: CaRole, domains: ReadonlySet<string>, name: string, spend: StepMeter): boolean {
  if (role.allow_bare_domains && domains.has(name)) return true;
  if (!role.allow_subdomains) return false;
  for (let dot = name.indexOf('.'); dot >= 0; dot = name.indexOf('.', dot + 1)) {
    spend(4 + ((name.length - dot) >> 4));
    if (domains.has(name.slice(dot + 1))) return true;
  }
  return false;
}

function ttlOf({ role, fields, defaultLeaseTtlMs, maxLeaseTtlMs }: SigningInput): number {
  const requested = secondsOf('ttl', fields.ttl);
  const max = role.max_ttl || seconds(maxLeaseTtlMs);
  if (requested > max) throw badRequest(`ttl is larger than maximum allowed ${max}`);
  return Math.min(max, requested || role.ttl || seconds(defaultLeaseTtlMs));
}

function criticalOptionsOf(role: CaRole, requested: Options): Options {
  if (Object.keys(requested).length === 0) return role.default_critical_options;
  const wrong =
    role.allowed_critical_options === '' ? [] : namesNotIn(requested, itemsOf(role.allowed_critical_options));
  if (wrong.length > 0) throw badRequest(`critical options not on allowed list: [${wrong.join(' ')}]`);
  return requested;
}

function extensionsOf(input: SigningInput, requested: Options): Options {
  const { role, identity } = input;
  if (Object.keys(requested).length > 0) {
    const wrong =
      role.allowed_extensions === '*' ? [] : namesNotIn(requested, itemsOf(role.allowed_extensions));
    if (wrong.length > 0) throw badRequest(`extensions [${wrong.join(' ')}] are not on allowed list`);
    return requested;
  }
  if (!role.default_extensions_template) return role.default_extensions;
  const known = Object.entries(role.default_extensions).filter(
    ([, value]) => identity || !value.includes('{{'),
  );
  return Object.fromEntries(known.map(([name, value]) => [name, rendered(input, value).path]));
}

/** The options of OpenSSH's PROTOCOL.certkeys that have no value. With one, OpenSSH calls the certificate corrupt. */
const FLAG = /^(?:permit-(?:pty|user-rc|(?:X11|agent|port)-forwarding)|(?:no-touch|verify)-required)$/;

/** Normalizes flags: true becomes an empty value, and false removes the flag. YAML and Terraform users write them as booleans. */
export function withFlags(options: Options): Options {
  const entries = Object.entries(options).flatMap(([name, value]) => {
    if (!FLAG.test(name) || value === '') return [[name, value]];
    const isSet = parseBool(value);
    if (isSet === undefined) throw badRequest(`"${name}" is a flag: its value must be empty, true or false`);
    return isSet ? [[name, '']] : [];
  });
  return Object.fromEntries(entries);
}

function namesNotIn(options: Options, allowed: readonly string[]): readonly string[] {
  const known = new Set(allowed);
  return Object.keys(options).filter((name) => !known.has(name));
}

/**
 * Renders a template for a comma-separated list of names. A value from the entity must not split into several names, unless the
 * role allows commas.
 */
function renderedNames(input: SigningInput, text: string): string {
  const { path, values } = rendered(input, text);
  input.spend(2 * path.length);
  if (input.role.allow_commas_in_identity_templates) return path;
  if (values.some((value) => value.includes(',')))
    throw notRendered(text, 'a value of the entity contains a comma; see allow_commas_in_identity_templates');
  if (values.some((value) => value !== value.trim()))
    throw notRendered(text, 'a value of the entity begins or ends with a space');
  return path;
}

/** For a token without an entity the text stays as it is, so that the plain names of a list still count. */
function rendered({ identity, spend }: SigningInput, text: string): Rendered {
  if (identity === undefined || !text.includes('{{')) return { path: text, values: [] };
  spend(text.length);
  const template = parseTemplate(text);
  if (template === undefined) throw notRendered(text, 'its braces are unbalanced');
  const filled = renderTemplate(template, identity, spend);
  if (filled === undefined) throw notRendered(text, 'the entity lacks one of its values');
  return filled;
}

function notRendered(text: string, reason: string): Error {
  return badRequest(`template '${text}' could not be rendered -> ${reason}`);
}
