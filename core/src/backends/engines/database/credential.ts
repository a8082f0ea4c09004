/** `credential_type` and `credential_config` of a role. */

import type { Env } from '../../../base/env.ts';
import { badRequest, Refusal } from '../../../base/refusal.ts';
import type { Json } from '../../../model/logical/request.ts';
import { type CertificateConfig, certificateConfig } from './certificate.ts';
import { type Connection, dialectOf } from './connection.ts';

export type Credential =
  | { readonly type: 'password'; readonly config: { readonly password_policy?: string } }
  | { readonly type: 'client_certificate'; readonly config: CertificateConfig }
  /** Only external plugins accept it. */
  | {
      readonly type: 'rsa_private_key';
      readonly config: { readonly format: string; readonly key_bits: number };
    };

type Pairs = Readonly<Record<string, string>>;

type CredentialInput = {
  readonly credential_type: string | undefined;
  readonly credential_config: Pairs | undefined;
};

/** Returns a role's credential settings after a write with the `requested` fields. Throws Refusal 400 for invalid ones. */
export function changedCredential(
  env: Env,
  requested: CredentialInput,
  old: Credential | undefined,
): Credential {
  const type = requested.credential_type || old?.type || 'password';
  if (requested.credential_config === undefined && type === old?.type) return old;
  const given = requested.credential_config ?? {};
  const { password_policy } = given;
  try {
    if (type === 'password') return { type, config: password_policy ? { password_policy } : {} };
    if (type === 'client_certificate') return { type, config: certificateConfig(env, given) };
    if (type === 'rsa_private_key') return { type, config: rsaConfig(given) };
  } catch (error) {
    throw error instanceof Refusal
      ? badRequest(`credential_config validation failed: ${error.message}`)
      : error;
  }
  throw badRequest(`invalid credential_type ${JSON.stringify(type)}`);
}

export function shownCredential({ type, config }: Credential): Json {
  return { credential_type: type, ...(Object.keys(config).length > 0 && { credential_config: config }) };
}

/**
 * Throws Refusal 400 unless the connection supports the credential type. An external plugin reports its supported types when the
 * connection is written.
 */
export function checkCredential(credential: Credential, connection: Connection): void {
  const kind = dialectOf(connection)?.kind;
  const named = kind
    ? kind !== 'redis' && ['password', 'client_certificate']
    : connection.shownDetails['supported_credential_types'];
  if (!(Array.isArray(named) ? named : ['password']).includes(credential.type))
    throw unsupportedCredential(credential);
}

export function unsupportedCredential({ type }: Credential): Refusal {
  return badRequest(`unsupported credential_type: "${type}"`);
}

function rsaConfig({ format = 'pkcs8', key_bits = '2048' }: Pairs) {
  if (format.toLowerCase() !== 'pkcs8') throw badRequest(`invalid format: ${format}`);
  if (!['2048', '3072', '4096'].includes(key_bits)) throw badRequest(`invalid key_bits: ${key_bits}`);
  return { format, key_bits: Number(key_bits) };
}
