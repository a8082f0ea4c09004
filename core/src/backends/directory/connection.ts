/**
 * The stored LDAP connection of a mount, shared by the LDAP auth method and the LDAP secrets engine. "Root" is the mount's own
 * account (binddn). Its bind password is stored in a separate entry.
 */

import type { Endpoint, Fields } from '@holdfast/api';
import { type LDAP_CONNECTION, LDAP_SETTINGS, PAGE_SIZE_MAX } from '@holdfast/api/endpoints/ldap-connection';
import { certificatesPem, hasDamagedBlock } from '@holdfast/api/pem';
import { toBase64 } from '../../base/bytes.ts';
import type { DirectoryTarget, TlsVersion } from '../../base/directories.ts';
import { badRequest } from '../../base/refusal.ts';
import type { Context } from '../../model/logical/context.ts';
import { checkDuration } from '../../model/logical/duration.ts';
import type { ExternalContext } from '../../model/logical/external-call.ts';
import { defaultsOf, type Entry, shownFields, withGiven } from '../../model/logical/field-table.ts';
import type { Json } from '../../model/logical/request.ts';
import { getFrozenJson, putJson } from '../../storage/barrier/json-entry.ts';
import type { ReadTx } from '../../storage/barrier/store.ts';
import { AT_ONCE, setPlan } from '../accounts/agenda.ts';
import { getPassword, type Password, putPassword, unrotated } from '../accounts/password.ts';
import { changedSchedule, NEVER, type Schedule, scheduleFields, seconds } from '../accounts/schedule.ts';
import { ensureSeed, findSeed } from '../accounts/seed.ts';
import { isAttributeName } from './names.ts';

type Declaring<F extends Endpoint['fields']> = Omit<Endpoint, 'fields'> & { readonly fields: F };

/** The connection settings, under their API names; durations in ms. */
export type Settings = Entry<typeof LDAP_SETTINGS>;

export type ConfigCall = Pick<Context, 'view' | 'given' | 'env' | 'instance' | 'epochs'> & {
  readonly fields: Fields<Declaring<typeof LDAP_CONNECTION>>;
};

/** The stored connection. The auth method and the engine each add fields of their own. */
export type Connection = {
  readonly settings: Settings;
  /** The rotation schedule of the bind password. */
  readonly schedule: Schedule;
  /** In place of `settings.url` while the bind password is rotated. */
  readonly rotationUrl?: string;
  /** The length of generated passwords when no policy is set. */
  readonly passwordLength?: number;
  /** RACF: password phrases are rotated, and passwords left alone. */
  readonly usesPhrases?: boolean;
};

/**
 * Everything needed to bind as the mount's own account. `seed` is the mount's secret from which rotated passwords are derived, in
 * base64.
 */
export type Root<C extends Connection = Connection> = {
  readonly connection: C;
  readonly password: Password;
  readonly seed: string;
};

/** The name of a mount's single connection, as used by tasks and serial numbers. */
export const DIRECTORY = 'directory';
export const CONNECTIONS = 'config/';
export const ROOT = `root/${DIRECTORY}` as const;

const URLS_MAX = 16;
const SETTINGS_LENGTH_MAX = 512 * 1024;
/** The longest delay that a timer accepts. `max_request_duration` ends the wait long before. */
const TIMEOUT_MS_MAX = 2 ** 31 - 1;
const CHOICES = ['tls_min_version', 'tls_max_version', 'dereference_aliases', 'schema'] as const;

export const DEFAULT_SETTINGS: Settings = defaultsOf(LDAP_SETTINGS);

export function getConnection<C extends Connection>(view: ReadTx): Promise<C | undefined> {
  return getFrozenJson<C>(view, CONNECTIONS + DIRECTORY);
}

export async function getRoot<C extends Connection>(view: ReadTx): Promise<Root<C> | undefined> {
  const connection = await getConnection<C>(view);
  const password = await getPassword(view, ROOT);
  const seed = await findSeed(view);
  return connection && password && seed && { connection, password, seed: toBase64(seed) };
}

/** Returns `before` updated with the request's fields. Throws Refusal 400 for invalid values. */
export async function changedConnection(
  call: ConfigCall,
  before: Connection | undefined,
): Promise<Connection> {
  const merged = withGiven(LDAP_SETTINGS, { ...DEFAULT_SETTINGS, ...before?.settings }, call);
  const settings = { ...merged, url: merged.url.toLowerCase() };
  // Vault shows an empty string for a setting that is newer than its stored configuration.
  if (settings.tls_max_version === '' && settings.tls_min_version === 'tls13')
    settings.tls_max_version = 'tls13';
  for (const name of CHOICES) settings[name] ||= DEFAULT_SETTINGS[name];
  checkSettings(settings);
  return { settings, schedule: await changedSchedule(call, call.fields, before?.schedule) };
}

/** Throws Refusal 400 if the client certificate does not match its key. */
export async function checkKeyPair({ settings }: Connection, { outside }: ExternalContext): Promise<true> {
  const { client_tls_cert: certificate, client_tls_key: key } = settings;
  const problem = key === '' ? undefined : await outside.directories?.keyPairProblem(certificate, key);
  if (problem !== undefined) throw badRequest(`failed to parse client X509 key pair: ${problem}`);
  return true;
}

/**
 * Returns the bind password after the request. An empty string keeps the old one: typed clients send it, and a rotated password
 * has no other copy.
 */
export async function bindPasswordAfter(
  { view, fields }: ConfigCall,
  { settings }: Connection,
): Promise<string> {
  const stored = await getPassword(view, ROOT);
  const isKept = fields.bindpass === undefined || (stored?.isRotated === true && settings.binddn !== '');
  return fields.bindpass || (isKept ? (stored?.current ?? '') : '');
}

/** Stores the connection and its bind password, and schedules an immediate run of the password's rotation task. */
export async function storeConnection(call: ConfigCall, connection: Connection): Promise<void> {
  const { view, env } = call;
  const current = await bindPasswordAfter(call, connection);
  await ensureSeed(view, env.entropy);
  putJson(view, CONNECTIONS + DIRECTORY, connection);
  if (current !== (await getPassword(view, ROOT))?.current) putPassword(view, ROOT, unrotated(call, current));
  await setPlan(view, ROOT, AT_ONCE);
}

export function shownConnection({
  settings,
  schedule,
}: Pick<Connection, 'settings'> & Partial<Connection>): Json {
  const { client_tls_cert: _certificate, ...shown } = shownFields(LDAP_SETTINGS, settings, seconds);
  return { ...shown, ...scheduleFields(schedule ?? NEVER), rotation_policy: '' };
}

/** Parses a list of URLs. Throws Refusal 400 for anything but LDAP URLs with a host. */
export function urlsIn(field: string, list: string): readonly string[] {
  const urls = list.split(',').flatMap((url) => url.trim() || []);
  if (urls.length > URLS_MAX) throw badRequest(`${field} has more than ${URLS_MAX} URLs`);
  return urls.map((url) => {
    const [, origin, port = '1'] =
      /^(ldaps?:\/\/(?:[\w.-]+|\[[\da-f:.]+\])(?::(\d{1,5}))?)(?:\/[^@]*)?$/i.exec(url) ?? [];
    // The error omits the URL, since it may contain a password.
    if (origin === undefined || Number(port) < 1 || Number(port) > 65_535)
      throw badRequest(`invalid ${field}: write each URL as ldap://HOST[:PORT] or ldaps://HOST[:PORT]`);
    return origin;
  });
}

/** Converts the settings to the addresses, TLS options and timeouts of the LDAP client. */
export function targetOf(settings: Settings, url = settings.url): DirectoryTarget {
  const urls = urlsIn('url', url);
  const usual = DEFAULT_SETTINGS.connection_timeout;
  // The URLs share the default timeout, so that the last one is tried before a client gives up.
  const isUsual = settings.connection_timeout === 0 || settings.connection_timeout === usual;
  const connectMs = isUsual ? usual / Math.max(1, urls.length) : settings.connection_timeout;
  return {
    urls,
    startTls: settings.starttls,
    tls: {
      ca: settings.certificate.trim(),
      certificate: settings.client_tls_cert,
      key: settings.client_tls_key,
      skipsVerify: settings.insecure_tls,
      // `checkSettings` has validated both.
      minVersion: settings.tls_min_version as TlsVersion,
      maxVersion: settings.tls_max_version as TlsVersion,
    },
    connectMs: Math.ceil(Math.min(connectMs, TIMEOUT_MS_MAX)),
    requestMs: Math.min(settings.request_timeout || DEFAULT_SETTINGS.request_timeout, TIMEOUT_MS_MAX),
  };
}

function checkSettings(settings: Settings): void {
  if (JSON.stringify(settings).length > SETTINGS_LENGTH_MAX)
    throw badRequest(`the settings are longer than ${SETTINGS_LENGTH_MAX / 1024} KiB`);
  if (urlsIn('url', settings.url).length === 0) throw badRequest('at least one url must be provided');
  for (const name of CHOICES) {
    const choices: readonly string[] = LDAP_SETTINGS[name].choices;
    if (!choices.includes(settings[name]))
      throw badRequest(`invalid '${name}': use one of ${choices.join(', ')}`);
  }
  if (settings.tls_max_version < settings.tls_min_version)
    throw badRequest("'tls_max_version' must be greater than or equal to 'tls_min_version'");
  const { certificate, client_tls_cert: own, client_tls_key: key } = settings;
  if (certificate.trim() !== '' && (certificatesPem(certificate) === '' || hasDamagedBlock(certificate)))
    throw badRequest('failed to parse server tls cert: failed to decode PEM block in the certificate');
  if ((own === '') !== (key === '')) throw badRequest('both client_tls_cert and client_tls_key must be set');
  for (const name of ['userattr', 'groupattr'] as const) {
    if (settings[name] !== '' && !isAttributeName(settings[name]))
      throw badRequest(`invalid '${name}': it must be the name of one attribute`);
  }
  checkDuration('connection_timeout', settings.connection_timeout);
  checkDuration('request_timeout', settings.request_timeout);
  if (settings.max_page_size > PAGE_SIZE_MAX)
    throw badRequest(`'max_page_size' cannot exceed ${PAGE_SIZE_MAX}`);
}
