/** Validates an operator's settings for a warm standby, and merges them into the stored ones. Pure. */
import { badRequest } from '../../../base/refusal.ts';
import type { SourceAccess } from './follower.ts';
import type { Source, SourceCredential, SourceLogin } from './rows.ts';

type Text = 'token' | 'roleId' | 'secretId' | 'mount' | 'caCert' | 'serverName' | 'clientCert' | 'clientKey';

/** An operator's settings for the source. An undefined field keeps the stored value. */
export type SourceOptions = { readonly [name in Text]: string | undefined } & {
  readonly [name in 'addresses' | 'intervalMs' | 'exclude']: Source[name] | undefined;
};

export const NO_ACCESS: SourceAccess = {
  source: {
    clusterId: '',
    clusterName: '',
    addresses: [],
    caCert: '',
    serverName: '',
    intervalMs: 30_000,
    exclude: [],
  },
  credential: undefined,
};

const ADDRESSES_MAX = 16;
const INTERVAL_MS_MIN = 1000;
const INTERVAL_MS_MAX = 86_400_000;
const ORIGIN = /^https?:\/\/(?:[\w.-]{1,253}|\[[\da-f:.]{2,45}\])(?::\d{1,5})?(?=\/|$)/i;

/** Returns the origin of a URL without a user, such as `https://host:8200`. */
export function originOf(url: string): string | undefined {
  return ORIGIN.exec(url)?.[0].toLowerCase();
}

/** Merges `options` into the stored settings. Throws Refusal 400 for invalid ones. */
export function mergeSourceOptions(
  before: SourceAccess,
  options: SourceOptions,
): { readonly source: Source; readonly credential: SourceCredential } {
  const source: Source = {
    ...before.source,
    addresses: parseAddresses(options.addresses ?? before.source.addresses),
    caCert: options.caCert ?? before.source.caCert,
    serverName: options.serverName ?? before.source.serverName,
    intervalMs: options.intervalMs ?? before.source.intervalMs,
    exclude: options.exclude ?? before.source.exclude,
  };
  if (source.intervalMs < INTERVAL_MS_MIN || source.intervalMs > INTERVAL_MS_MAX)
    throw badRequest('"interval" must be between 1s and 24h');
  // Otherwise whoever may change the settings could have the stored credential sent to a server of their own.
  const isSameServer =
    source.addresses.every((address) => before.source.addresses.includes(address)) &&
    source.caCert === before.source.caCert &&
    source.serverName === before.source.serverName;
  const login =
    loginOf(options, before.credential?.login) ?? (isSameServer ? before.credential?.login : undefined);
  if (login === undefined)
    throw badRequest(
      'new addresses or TLS settings need the credential: give "token", or "role_id" and "secret_id"',
    );
  const clientCert = options.clientCert ?? before.credential?.clientCert ?? '';
  const clientKey = options.clientKey ?? before.credential?.clientKey ?? '';
  if ((clientCert === '') !== (clientKey === ''))
    throw badRequest('"client_cert_pem" and "client_key_pem" must be given together');
  return { source, credential: { login, clientCert, clientKey } };
}

function parseAddresses(given: readonly string[]): readonly string[] {
  const addresses = [...new Set(given.map((address) => address.trim().replace(/\/$/, '').toLowerCase()))];
  if (
    addresses.length === 0 ||
    addresses.length > ADDRESSES_MAX ||
    addresses.some((one) => originOf(one) !== one)
  )
    throw badRequest(`"addresses" must be 1 to ${ADDRESSES_MAX} URLs like https://host:8200`);
  return addresses;
}

function loginOf(options: SourceOptions, before: SourceLogin | undefined): SourceLogin | undefined {
  const { token, secretId = '' } = options;
  if (!options.roleId && !secretId) {
    if (!token && options.mount) throw badRequest('"approle_mount" needs "role_id" and "secret_id"');
    return token ? { kind: 'token', token } : undefined;
  }
  const stored = before?.kind === 'approle' ? before : undefined;
  const roleId = options.roleId || stored?.roleId;
  if (token || !roleId) throw badRequest('give either "token", or "role_id" and "secret_id"');
  const mount = (options.mount || stored?.mount || 'approle').replace(/^\/?(?:auth\/)?|\/$/g, '');
  if (!/^\w[\w.-]*(?:\/\w[\w.-]*)*$/.test(mount)) throw badRequest('"approle_mount" is not a mount path');
  return { kind: 'approle', mount, roleId, secretId };
}
