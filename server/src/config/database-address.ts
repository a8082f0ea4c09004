/**
 * Parses a PostgreSQL connection string as libpq does: a URL or keyword/value pairs such as `host=…`, several hosts, and defaults
 * from the environment (PGHOST and the others). No error message repeats the input, which contains passwords.
 */
import { existsSync } from 'node:fs';
import { isIP } from 'node:net';
import { userInfo } from 'node:os';
import type { SecureVersion } from 'node:tls';
import { undefinedOnError } from '@holdfast/api/values';
import { AMBIGUOUS_URL, isAmbiguousUrl } from '@holdfast/core/base/database-url';
import type { Environment } from './assemble.ts';

export const TLS_MODES = ['disable', 'allow', 'prefer', 'require', 'verify-ca', 'verify-full'] as const;
export type TlsMode = (typeof TLS_MODES)[number];

/** The methods of `require_auth` that the driver supports. */
const AUTH_METHODS = ['none', 'password', 'md5', 'scram-sha-256'] as const;
export type AuthMethod = (typeof AUTH_METHODS)[number];

export type DatabaseHost = {
  /** A name, an IP address, or the folder of a Unix socket. */
  readonly host: string;
  readonly port: number;
  /** The IP address to connect to in place of a lookup of `host`, which the certificate still has to name. */
  readonly address?: string;
};

export type DatabaseAddress = {
  readonly hosts: readonly DatabaseHost[];
  readonly user: string;
  /** If undefined, the password file is read when the database asks for a password. */
  readonly password: string | undefined;
  readonly passwordFile: string | undefined;
  readonly database: string;
  readonly tls: {
    readonly mode: TlsMode;
    readonly rootCertificate: string | undefined;
    readonly certificate: string | undefined;
    readonly key: string | undefined;
    readonly keyPassword: string | undefined;
    /** TLS from the first byte (PostgreSQL 17). */
    readonly direct: boolean;
    readonly versionMin: SecureVersion | undefined;
    readonly versionMax: SecureVersion | undefined;
    readonly revocationList: string | undefined;
  };
  /** How the server may authenticate this client. */
  readonly auth: { readonly methods: readonly AuthMethod[]; readonly bindsChannel: boolean };
  readonly connectMsMax: number;
  /** The `application_name` of our sessions. */
  readonly applicationName: string | undefined;
  /** Settings of the session, in the form of PostgreSQL's command line. */
  readonly options: string | undefined;
};

type Settings = Readonly<Record<string, string | undefined>>;

const PORT = 5432;
const CONNECT_MS_MAX = 10_000;
const SOCKET_FOLDERS = ['/var/run/postgresql', '/tmp'];

/** The environment variable that supplies each setting if the connection string does not. */
const VARIABLES: Readonly<Record<string, string>> = {
  host: 'PGHOST',
  port: 'PGPORT',
  user: 'PGUSER',
  password: 'PGPASSWORD',
  dbname: 'PGDATABASE',
  passfile: 'PGPASSFILE',
  sslmode: 'PGSSLMODE',
  sslrootcert: 'PGSSLROOTCERT',
  sslcert: 'PGSSLCERT',
  sslkey: 'PGSSLKEY',
  sslpassword: 'PGSSLPASSWORD',
  sslnegotiation: 'PGSSLNEGOTIATION',
  connect_timeout: 'PGCONNECT_TIMEOUT',
  application_name: 'PGAPPNAME',
  target_session_attrs: 'PGTARGETSESSIONATTRS',
  options: 'PGOPTIONS',
  hostaddr: 'PGHOSTADDR',
  channel_binding: 'PGCHANNELBINDING',
  require_auth: 'PGREQUIREAUTH',
  requiressl: 'PGREQUIRESSL',
  ssl_min_protocol_version: 'PGSSLMINPROTOCOLVERSION',
  ssl_max_protocol_version: 'PGSSLMAXPROTOCOLVERSION',
  sslcrl: 'PGSSLCRL',
  sslcrldir: 'PGSSLCRLDIR',
  sslcertmode: 'PGSSLCERTMODE',
  gssencmode: 'PGGSSENCMODE',
  requirepeer: 'PGREQUIREPEER',
  min_protocol_version: 'PGMINPROTOCOLVERSION',
  service: 'PGSERVICE',
};

/** Restrictions that the driver cannot enforce: the values that restrict nothing, and what to use instead. */
const UNSUPPORTED: Readonly<
  Record<string, { readonly harmless: readonly string[]; readonly instead: string }>
> = {
  service: { harmless: [], instead: 'specify its settings directly' },
  gssencmode: { harmless: ['disable', 'prefer'], instead: 'use "sslmode=verify-full"' },
  requirepeer: { harmless: [], instead: 'protect the folder of the socket by its permissions' },
  sslcrldir: { harmless: [], instead: 'put the CRLs into one file, and name it in "sslcrl"' },
  sslcertmode: { harmless: ['allow'], instead: 'give or leave out "sslcert"' },
  min_protocol_version: { harmless: ['3.0'], instead: 'the driver speaks version 3.0' },
};

const TLS_VERSIONS: readonly SecureVersion[] = ['TLSv1', 'TLSv1.1', 'TLSv1.2', 'TLSv1.3'];

/** Settings of PostgreSQL's client library and of Go's that change nothing here. */
const WITHOUT_EFFECT: ReadonlySet<string> = new Set([
  ...['client_encoding', 'fallback_application_name', 'krbsrvname', 'gsslib'],
  ...['keepalives', 'keepalives_idle', 'keepalives_interval', 'keepalives_count', 'tcp_user_timeout'],
  ...['sslcompression', 'sslsni', 'max_protocol_version'],
  ...['load_balance_hosts', 'replication', 'default_query_exec_mode', 'min_read_buffer_size'],
  ...[
    'statement_cache_capacity',
    'description_cache_capacity',
    'statement_cache_mode',
    'prefer_simple_protocol',
  ],
]);

/** The accepted values of `target_session_attrs`. The server has to write, so it always looks for a writable host. */
const SESSIONS: ReadonlySet<string> = new Set(['any', 'read-write', 'primary', 'prefer-standby']);

/** Parses a connection string. Throws Error with a message for the operator that contains no secret. */
export function parseDatabaseAddress(pasted: string, environment: Environment): DatabaseAddress {
  const text = pasted.trim();
  const written = /^postgres(?:ql)?:\/\//i.test(text) ? fromUrl(text) : fromKeywords(text);
  const setting = (name: string): string | undefined =>
    written[name] || environment[VARIABLES[name] ?? ''] || undefined;
  const auth = authOf(setting('require_auth'), setting('channel_binding'));
  const mode = modeOf(setting, auth.bindsChannel);
  const session = setting('target_session_attrs') ?? 'any';
  if (!SESSIONS.has(session)) {
    throw new Error('"target_session_attrs" must be "read-write": the storage must be writable');
  }
  for (const [name, { harmless, instead }] of Object.entries(UNSUPPORTED)) {
    const value = setting(name);
    if (value !== undefined && !harmless.includes(value)) fail(`"${name}" is not supported: ${instead}`);
  }
  const user = setting('user') ?? userInfo().username;
  const certificate = setting('sslcert');
  const key = setting('sslkey');
  if ((certificate === undefined) !== (key === undefined)) {
    throw new Error('"sslcert" and "sslkey" must be set together');
  }
  return {
    hosts: hostsOf(setting('host') ?? setting('hostaddr'), setting('port'), setting('hostaddr')),
    user,
    password: setting('password'),
    passwordFile: setting('passfile'),
    database: setting('dbname') ?? user,
    tls: {
      mode,
      rootCertificate: setting('sslrootcert'),
      certificate,
      key,
      keyPassword: setting('sslpassword'),
      direct: setting('sslnegotiation') === 'direct',
      versionMin: tlsVersion(setting, 'ssl_min_protocol_version'),
      versionMax: tlsVersion(setting, 'ssl_max_protocol_version'),
      revocationList: setting('sslcrl'),
    },
    auth,
    connectMsMax: connectMs(setting('connect_timeout')),
    applicationName: setting('application_name'),
    options: sessionOptions(setting('options'), written),
  };
}

type Setting = (name: string) => string | undefined;

/** The effective `sslmode`. A setting that needs TLS or a verified certificate raises a weaker mode. */
function modeOf(setting: Setting, bindsChannel: boolean): TlsMode {
  const given = setting('sslmode') ?? (setting('requiressl') === '1' ? 'require' : 'prefer');
  const mode =
    TLS_MODES.find((known) => known === given) ?? fail(`"sslmode" must be one of ${TLS_MODES.join(', ')}`);
  if (mode === 'disable')
    return bindsChannel ? fail('"channel_binding=require" needs TLS: change "sslmode"') : mode;
  if (mode.startsWith('verify')) return mode;
  if (setting('sslrootcert') === 'system') return 'verify-full';
  if (setting('sslcrl') !== undefined) return 'verify-ca';
  return bindsChannel || setting('ssl_min_protocol_version') !== undefined ? 'require' : mode;
}

function tlsVersion(setting: Setting, name: string): SecureVersion | undefined {
  const given = setting(name)?.toLowerCase();
  if (given === undefined) return undefined;
  return (
    TLS_VERSIONS.find((version) => version.toLowerCase() === given) ??
    fail(`"${name}" must be one of ${TLS_VERSIONS.join(', ')}`)
  );
}

/** `require_auth` lists the methods that are allowed, or with "!" before each those that are not. */
function authOf(required: string | undefined, binding = 'prefer'): DatabaseAddress['auth'] {
  if (!['disable', 'prefer', 'require'].includes(binding))
    fail('"channel_binding" must be one of disable, prefer, require');
  const listed = required?.split(',') ?? [];
  const excludes = listed.every((method) => method.startsWith('!'));
  const names = listed.map((method) => (excludes ? method.slice(1) : method));
  if (!names.every((name) => [...AUTH_METHODS, 'gss', 'sspi', 'oauth'].includes(name)))
    fail(
      `"require_auth" must list methods of ${AUTH_METHODS.join(', ')}, either all or none of them with "!"`,
    );
  return {
    methods: AUTH_METHODS.filter((method) => names.includes(method) !== excludes),
    bindsChannel: binding === 'require',
  };
}

/** `postgres://user:password@host:port,host:port/database?name=value`. */
function fromUrl(text: string): Settings {
  if (isAmbiguousUrl(text)) fail(AMBIGUOUS_URL);
  const [, authority = '', path = '', query = ''] =
    /^[a-z]+:\/\/([^/?]*)(?:\/([^?]*))?(?:\?(.*))?/is.exec(text) ?? [];
  const at = authority.lastIndexOf('@');
  const [, user = '', password] = /^([^:]*)(?::(.*))?$/s.exec(authority.slice(0, Math.max(at, 0))) ?? [];
  const hosts = authority
    .slice(at + 1)
    .split(',')
    .map((part) => /^(\[[^\]]*\]|[^:]*)(?::(\d*))?$/.exec(part) ?? fail('a host is not "name:port"'));
  const settings: Record<string, string> = {
    user: decoded(user),
    password: decoded(password ?? ''),
    dbname: decoded(path),
    host: hosts.map(([, host = '']) => decoded(host.replace(/^\[(.*)\]$/, '$1'))).join(','),
    port: hosts.map(([, , port = '']) => port).join(','),
  };
  if (settings['port']?.replaceAll(',', '') === '') delete settings['port'];
  for (const part of query.split('&').filter((each) => each !== '')) {
    const [name = '', value = ''] = part.split(/=(.*)/s);
    // JDBC's spelling, which libpq accepts too.
    if (part === 'ssl=true') settings['requiressl'] = '1';
    else settings[canonicalName(decoded(name))] = decoded(value.replaceAll('+', '%20'));
  }
  return settings;
}

function decoded(text: string): string {
  // A password with a bare percent sign is meant literally.
  return undefinedOnError(() => decodeURIComponent(text)) ?? text;
}

/** `host=db user='a name'`: quotes around spaces, a backslash before a quote. */
function fromKeywords(text: string): Settings {
  const settings: Record<string, string> = {};
  const word = /\s*(\w+)\s*=\s*(?:'((?:[^'\\]|\\.)*)'|((?:[^\s'\\]|\\.)*))(?=\s|$)/gsy;
  let end = 0;
  for (let found = word.exec(text); found !== null; found = word.exec(text)) {
    const [, name = '', quoted, bare = ''] = found;
    settings[canonicalName(name)] = (quoted ?? bare).replace(/\\(.)/gs, '$1');
    end = word.lastIndex;
  }
  if (text.slice(end).trim() !== '') {
    fail(
      'it is neither a URL that begins with "postgres://" nor keyword/value pairs such as "host=db user=vault"',
    );
  }
  return settings;
}

function fail(why: string): never {
  throw new Error(why);
}

/** Maps an alias that Go's driver accepts to the standard name. */
function canonicalName(name: string): string {
  return name === 'database' ? 'dbname' : name;
}

function hostsOf(hosts = '', ports = '', hostAddresses = ''): readonly DatabaseHost[] {
  const names = hosts.split(',');
  const numbers = ports.split(',');
  const addresses = hostAddresses.split(',');
  if (
    hostAddresses !== '' &&
    (addresses.length !== names.length || addresses.some((address) => address !== '' && isIP(address) === 0))
  ) {
    throw new Error('"hostaddr" must be one IP address for each host');
  }
  if (numbers.length > 1 && numbers.length !== names.length) {
    throw new Error('there must be one "port" for all hosts, or one for each');
  }
  return names.map((name, index) => {
    const port = Number(numbers[numbers.length === 1 ? 0 : index] || PORT);
    if (!Number.isInteger(port) || port < 1 || port > 65_535) throw new Error('"port" must be a port number');
    const address = addresses[index];
    return { host: name || address || localHost(port), port, ...(address && { address }) };
  });
}

function localHost(port: number): string {
  return SOCKET_FOLDERS.find((folder) => existsSync(`${folder}/.s.PGSQL.${port}`)) ?? 'localhost';
}

function connectMs(text: string | undefined): number {
  const seconds = Number(text ?? 0);
  if (!Number.isFinite(seconds) || seconds < 0)
    throw new Error('"connect_timeout" must be a number of seconds');
  return seconds === 0 ? CONNECT_MS_MAX : seconds * 1000;
}

/** Names that no client library knows are session settings, such as `search_path`. */
function sessionOptions(given: string | undefined, written: Settings): string | undefined {
  const known = new Set([...Object.keys(VARIABLES), ...WITHOUT_EFFECT]);
  const settings = Object.entries(written)
    .filter(([name]) => !known.has(name) && !name.startsWith('pool_'))
    .map(([name, value = '']) => `-c ${name}=${value.replace(/[\\\s]/g, '\\$&')}`);
  return [...(given === undefined ? [] : [given]), ...settings].join(' ') || undefined;
}
