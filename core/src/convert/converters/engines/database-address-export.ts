/**
 * Rewrites a database connection's URL and TLS settings for an export to Vault or OpenBao. Holdfast's drivers apply the login and
 * the TLS fields of a connection whatever its URL says. Each Go plugin reads only some of them, so the export spells out what
 * Holdfast does. A restriction that a plugin cannot enforce is Unconvertible.
 */
import type { Details } from '../../../backends/engines/database/connection.ts';
import type { Dialect } from '../../../backends/engines/database/dialects/dialect.ts';
import { withTidyPlaceholders } from '../../../backends/engines/database/dialects/statements.ts';
import type { Product } from '../../contract/converter.ts';
import { Unconvertible } from '../../source/storage.ts';

/** The details that get another value. Undefined removes one. */
export type Changes = {
  readonly [Name in keyof Details | 'password']?: string | number | boolean | undefined;
};

type Given = { readonly details: Details; readonly password: string; readonly product: Product };

/** `text` is the setting as it was written. */
type Setting = { readonly name: string; readonly value: string; readonly text: string };

const PG_URL = /^(postgres(?:ql)?:\/\/)(?:([^:/?]*)(?::([^/?]*))?@)?([^?]*)(?:\?(.*))?$/is;
const PG_KEYWORD = /(\w+)\s*=\s*(?:'((?:[^'\\]|\\.)*)'|((?:[^\s\\]|\\.)*))/gs;
const PG_RESTRICTION = /^(?:sslcrl|ssl_m(?:in|ax)_protocol_version|hostaddr)=.|^channel_binding=require$/;
/**
 * Parameters that have no effect in Holdfast, or are part of `sslmode`. Go's driver would send them to the server, which refuses
 * them.
 */
const PG_UNKNOWN =
  /^(?:keepalives\w*|pool_\w+|fallback_application_name|gsslib|gssencmode|ssl|requiressl|sslcompression|sslcertmode|m(?:in|ax)_protocol_version|load_balance_hosts|min_read_buffer_size|statement_cache_mode|prefer_simple_protocol)$/;
const MYSQL_DSN = /^(?:([^:]*)(?::(.*))?@)?([^@]*\/[^/?]*)(?:\?([^/]*))?$/s;
const REDIS_URL = /^\w+?(s?):\/\/(?:([^:/?]*)(?::([^/?]*))?@)?(?:\[(.*?)\]|([^:/?]*))(?::(\d+))?/is;
/** Go's percent-encoding leaves these as they are. */
const PLAIN = /^[\w.~-]*$/;
const LOGIN = '{{username}}:{{password}}@';

/** The function that computes the changes, for each kind of database. */
export const ADDRESS_CHANGES: Readonly<Record<Dialect['kind'], (given: Given) => Changes>> = {
  postgresql: ofPostgresql,
  mysql: ofMysql,
  redis: ofRedis,
};

function ofPostgresql({ details, password, product }: Given): Changes {
  const url = urlOf(details);
  const [, scheme, urlUser = '', urlPassword = '', hostAndDatabase, query = ''] = PG_URL.exec(url) ?? [];
  const given = scheme === undefined ? keywordsIn(url) : parametersIn(query);
  const settingOf = (name: string) => given.findLast((one) => one.name === name)?.value;
  for (const { name, value } of given)
    if (PG_RESTRICTION.test(`${name}=${value}`) || (name === 'require_auth' && product === 'vault'))
      unsupported(`${name} in connection_url`);

  const { ca, certificate, key } = certificatesOf(details);
  const mode = sslModeOf(details, settingOf);
  const isEncrypted = mode !== 'disable';
  if (isEncrypted && details.tls_server_name) unsupported('tls_server_name');
  if (isEncrypted && product === 'openbao' && (ca || key))
    unsupported('tls_ca or tls_certificate (it reads the files in sslrootcert, sslcert and sslkey)');

  const user = settingOf('user') ?? decoded(urlUser);
  const setsLogin = needsLogin(user, settingOf('password') ?? urlPassword, details, password);
  const isPlain = PLAIN.test(`${details.username ?? ''}${password}`);
  // Keywords are not percent-decoded, and a parameter is decoded in another way than the login of a URL.
  const movesLogin = setsLogin || (!isPlain && settingOf('password') === '{{password}}');
  if (movesLogin && scheme === undefined && /['\\]/.test(user + details.username + password))
    unsupported('a quote or backslash in the login, unless connection_url is a URL');
  const name = user.includes('{{username}}') ? user : setsLogin ? '{{username}}' : user;
  const setsMode = mode !== (settingOf('sslmode') ?? 'prefer');
  // Of a repeated parameter Holdfast takes the last value, and Go the first.
  const kept = given
    .filter((one) => one === given.findLast((other) => other.name === one.name) && !PG_UNKNOWN.test(one.name))
    .filter(
      (one) => !(setsMode && one.name === 'sslmode') && !(movesLogin && /^(?:user|password)$/.test(one.name)),
    );
  const texts = [...kept.map(({ text }) => text), ...(setsMode ? [`sslmode=${mode}`] : [])];
  const rewritten = () => {
    if (scheme === undefined)
      return [...texts, ...(movesLogin ? [`user='${name}' password='{{password}}'`] : [])].join(' ');
    const encoded = encodeURIComponent(name).replace('%7B%7Busername%7D%7D', '{{username}}');
    const login = movesLogin
      ? `${encoded}:{{password}}@`
      : url
          .slice(scheme.length)
          .replace(/\?.*/s, '')
          .slice(0, -(hostAndDatabase ?? '').length || undefined);
    return `${scheme}${login}${hostAndDatabase}${texts.length > 0 ? '?' : ''}${texts.join('&')}`;
  };
  const isSame = !movesLogin && !setsMode && kept.length === given.length;
  return {
    ...(isSame ? sameUrl(details) : { connection_url: rewritten() }),
    ...(!isPlain &&
      (scheme === undefined || details.disable_escaping) && { disable_escaping: scheme === undefined }),
    tls_ca: (isEncrypted && ca) || undefined,
    tls_certificate: (isEncrypted && certificate) || undefined,
    private_key: (isEncrypted && key) || undefined,
    tls_certificate_key: undefined,
  };
}

/** Returns the SSL mode as Holdfast's driver determines it. */
function sslModeOf(details: Details, settingOf: (name: string) => string | undefined): string {
  const isRequired = settingOf('requiressl') === '1' || settingOf('ssl') === 'true';
  const mode = settingOf('sslmode') || (isRequired ? 'require' : 'prefer');
  if (mode === 'disable' && !details.tls) return mode;
  if (mode === 'verify-full' || (settingOf('sslrootcert') === 'system' && mode !== 'verify-ca'))
    return 'verify-full';
  if (mode === 'verify-ca' || certificatesOf(details).ca) return 'verify-ca';
  return details.tls ? 'require' : mode;
}

function ofMysql({ details, password, product }: Given): Changes {
  const url = urlOf(details);
  const [, user = '', urlPassword = '', hostAndDatabase, query = ''] =
    MYSQL_DSN.exec(url) ?? unsupported('its connection_url');
  if (product === 'vault' && /\(.*,.*\)/.test(hostAndDatabase ?? ''))
    unsupported('several hosts in connection_url');
  const given = parametersIn(query);
  const modes = given.filter(({ name }) => name === 'tls');
  const asked = (modes[0]?.value ?? '').toLowerCase().replace(/^1$/, 'true');
  const { ca, certificate, key } = certificatesOf(details);
  const skips = skipsVerify(details) || asked === 'skip-verify';
  const isAsked = Boolean(ca || key || details.tls || details.tls_server_name);
  // The plugin reads the other TLS fields only together with a certificate, and then trusts no CA of the system.
  if (!ca && !skips && details.tls_server_name) unsupported('tls_server_name without tls_ca');
  if (!ca && !skips && key) unsupported('a client certificate without tls_ca');
  const isOptional = asked === 'preferred' && skips && !details.tls;
  const isRequired = isAsked ? !isOptional : asked === 'true';
  const mode = isRequired && !ca && !key ? (skips ? 'skip-verify' : 'true') : asked;
  const setsLogin = needsLogin(user, urlPassword, details, password);
  const name = user.includes('{{username}}') ? user : '{{username}}';
  const login = setsLogin
    ? LOGIN.replace('{{username}}', () => name)
    : url.slice(0, url.lastIndexOf(hostAndDatabase ?? ''));
  const texts = [
    ...given.filter((one) => one.name !== 'tls').map(({ text }) => text),
    ...(mode && [`tls=${mode}`]),
  ];
  const isSame = !setsLogin && mode === asked && modes.length <= 1;
  return {
    ...(isSame
      ? sameUrl(details)
      : { connection_url: `${login}${hostAndDatabase}${texts.length > 0 ? '?' : ''}${texts.join('&')}` }),
    tls_ca: ca || undefined,
    tls_certificate_key: (certificate === key ? key : `${certificate}\n${key}`) || undefined,
    ...((ca || key) && skips && { tls_skip_verify: true }),
    private_key: undefined,
  };
}

/** Vault's plugin takes no URL, and OpenBao's none with placeholders. */
function ofRedis({ details, password }: Given): Changes {
  const url = urlOf(details);
  const [, , urlUser = '', urlPassword = '', ipv6, host, port = '6379'] = REDIS_URL.exec(url) ?? [];
  const { ca, key } = certificatesOf(details);
  const isEncrypted = details.tls === true || /^(?:redis|valkey)s:/i.test(url);
  if (isEncrypted && !ca) unsupported('TLS without ca_cert');
  if (isEncrypted && key) unsupported('a client certificate');
  if (isEncrypted && details.tls_server_name && !skipsVerify(details)) unsupported('tls_server_name');
  const user = decoded(urlUser);
  const own = decoded(urlPassword).replace('{{password}}', () => password);
  return {
    ...(url !== '' && {
      connection_url: undefined,
      host: ipv6 ?? host,
      port: Number(port),
      username: user.replace('{{username}}', () => details.username ?? '') || details.username || 'default',
      password: (isRootUser(user, details) && password) || own,
    }),
    ...(isEncrypted && { tls: true, ca_cert: ca }),
    ...(isEncrypted && skipsVerify(details) && { insecure_tls: true }),
    private_key: undefined,
    tls_certificate_key: undefined,
  };
}

function urlOf({ connection_url = '' }: Details): string {
  return withTidyPlaceholders(connection_url.trim()).replaceAll('{{name}}', '{{username}}');
}

function sameUrl(details: Details): Changes {
  return { connection_url: urlOf(details) };
}

function isRootUser(user: string, { username }: Details): boolean {
  return user === '' || user === username || user.includes('{{username}}');
}

/**
 * Whether the URL needs placeholders for the login. Holdfast uses the stored password, which may have been rotated, even if the
 * URL has none or an old one.
 */
function needsLogin(user: string, urlPassword: string, details: Details, password: string): boolean {
  return password !== '' && isRootUser(user, details) && (user === '' || urlPassword !== '{{password}}');
}

function certificatesOf(details: Details) {
  return {
    ca: details.tls_ca || details.ca_cert || '',
    certificate: details.tls_certificate || details.tls_certificate_key || '',
    key: details.private_key || details.tls_certificate_key || '',
  };
}

function skipsVerify(details: Details): boolean {
  return details.tls_skip_verify === true || details.insecure_tls === true;
}

function parametersIn(query: string): readonly Setting[] {
  return query
    .split('&')
    .filter(Boolean)
    .map((text) => {
      const [name = '', value = ''] = text.split(/=(.*)/s).map(decoded);
      return { name, value, text };
    });
}

function keywordsIn(url: string): readonly Setting[] {
  return Array.from(url.matchAll(PG_KEYWORD), ([text, name = '', quoted, bare]) => ({
    name,
    value: quoted ?? bare ?? '',
    text,
  }));
}

function decoded(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}

function unsupported(what: string): never {
  throw new Unconvertible(`the plugin of the target does not support ${what}`);
}
