/**
 * Detects whether a write to a connection would send its stored passwords to another address, or with weaker TLS.
 * A destination is a server address with its TLS mode (`tls`) and the settings that decide which server
 * certificates are accepted (`trust`).
 */

import { sameJson } from '../../../base/json.ts';
import {
  type AddressChange,
  type Destination,
  type KeptSecret,
  newAddressWarnings,
} from '../../../model/logical/new-address.ts';
import type { Json } from '../../../model/logical/request.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';
import { type Connection, type Details, dialectOf, redacted } from './connection.ts';
import { addressOf, credentialsOf, protectionOf } from './external/settings.ts';
import { serversOf, staticRolesOf } from './shared-users.ts';

/** A URL and a DSN of MySQL, with nothing in them that could override their hosts or encode a parameter. */
const PLAIN_URL = /^\w+:\/\/(?:[^\s@/?]*@)?([\w.:,[\]-]+)(?:\/[\w.-]*)?(?:[?&](?!host|port)\w+=[\w.-]*)*$/i;
const PLAIN_DSN = /^[^/]*@tcp\(([\w.:,[\]-]+)\)\/[^/%]*$/;
/** A setting of PostgreSQL: in the query of a URL, or as a keyword. */
const IN_QUERY = /(?:^|&)(\w+)=([^&]*)/g;
const KEYWORD = /(\w+)\s*=\s*(?:'((?:[^'\\]|\\.)*)'|((?:[^\s\\]|\\.)*))/gs;

type Protection = Pick<Destination, 'tls' | 'trust'>;

/** Returns the connection's destinations before and after a write, and which stored secrets would be sent to them. */
export async function addressChange(
  view: ReadTx,
  old: Connection | undefined,
  connection: Connection,
  keepsPassword: boolean,
  body: Json,
): Promise<AddressChange> {
  const ofRoles = {
    secrets: [{ name: 'the passwords of the static roles' }],
    before: old ? destinationsOf(old) : [],
    after: destinationsOf(connection),
  };
  const hasRoles =
    newAddressWarnings(ofRoles).length > 0 && (await staticRolesOf(view, [connection])).length > 0;
  return {
    ...ofRoles,
    secrets: [
      keepsPassword && { name: 'the stored password', field: 'password' },
      ...(old ? keptFields(old, connection, body) : []),
      ...(hasRoles ? ofRoles.secrets : []),
    ],
  };
}

/** Returns the connection's destinations. Only a driver knows where a URL that is not plain leads, so every change to one counts. */
export function destinationsOf(connection: Connection): readonly Destination[] {
  const { details } = connection;
  const { connection_url: url = '', host, port } = details;
  const kind = dialectOf(connection)?.kind;
  // Only the plugin knows what its TLS settings mean, so every change of one counts.
  if (kind === undefined)
    return [{ address: addressOf(connection), tls: 'verified', trust: protectionOf(connection) }];
  const protection =
    kind === 'postgresql' ? ofPostgresql(details, url) : ofOthers(details, url, kind === 'mysql');
  const plain = kind === 'mysql' ? PLAIN_DSN : PLAIN_URL;
  const hosts = url === '' ? `${host}:${port}` : plain.exec(url)?.[1];
  if (hosts !== undefined)
    return hosts
      .toLowerCase()
      .split(',')
      .map((address) => ({ address, ...protection }));
  const shown = redacted(url);
  const servers = serversOf({ ...connection, details: { connection_url: shown } });
  return [{ address: url, shown: `${servers.join()} (${shown})`, ...protection }];
}

/** Returns the secrets besides `password` that `connection` has from `old`, and not from the request's `body`. */
function keptFields(old: Connection, connection: Connection, body: Json): readonly KeptSecret[] {
  const { connection_url: url = '' } = connection.details;
  const keepsUrl =
    redacted(url) !== url && url === old.details.connection_url && body['connection_url'] !== url;
  const stored = new Map(credentialsOf(old));
  return [
    ...(keepsUrl ? [{ name: 'the password in the stored URL', field: 'connection_url' }] : []),
    ...(connection.external ? credentialsOf(connection) : [])
      .filter(([field, value]) => sameJson(value, stored.get(field)) && !sameJson(value, body[field]))
      .map(([field]) => ({ name: `the stored ${field}`, field })),
  ];
}

/**
 * Returns the TLS protection of a PostgreSQL connection. As in the driver, the last value of a setting counts, and a CA alone
 * accepts every server name.
 */
function ofPostgresql({ tls, tls_ca, ca_cert, tls_server_name }: Details, url: string): Protection {
  const query = /^\s*\w+:\/\/[^?]*\??(.*)/s.exec(url)?.[1];
  const found = query === undefined ? url.matchAll(KEYWORD) : query.matchAll(IN_QUERY);
  const settings = new Map([...found].map(([, name, value, bare]) => [name, value ?? bare]));
  const [mode, file, ca] = [settings.get('sslmode'), settings.get('sslrootcert'), tls_ca || ca_cert];
  if (mode === 'disable' && !tls) return { tls: 'optional' };
  const isRequired = tls || mode === 'require';
  const checksName =
    mode === 'verify-full' ||
    tls_server_name ||
    (file === 'system' && mode !== 'verify-ca' && mode !== 'disable');
  if (checksName || mode === 'verify-ca' || ca || (isRequired && file && file !== 'system'))
    return { tls: 'verified', trust: [ca, file, tls_server_name, checksName ? '' : 'any name'] };
  return { tls: isRequired ? 'unverified' : 'optional' };
}

/** Returns the TLS protection of a MySQL or Redis connection. In a MySQL DSN the first value of a setting counts. */
function ofOthers(details: Details, url: string, isMysql: boolean): Protection {
  const { tls, tls_ca, ca_cert, tls_server_name, tls_certificate, tls_certificate_key } = details;
  const trust = [tls_ca || ca_cert, tls_server_name];
  const query = isMysql ? url.slice(url.lastIndexOf('/')).split('?')[1] : undefined;
  const mode = /(?:^|&)tls(?:=([^&]*)|&|$)/.exec(query ?? '')?.[1]?.toLowerCase() ?? '';
  const skips = details.insecure_tls || details.tls_skip_verify || mode === 'skip-verify';
  const hasFields = [...trust, tls_certificate, tls_certificate_key].some(Boolean);
  const isAsked = isMysql
    ? /^(?:true|1|skip-verify)$/.test(mode) || (hasFields && !(skips && mode === 'preferred'))
    : /^(?:redis|valkey)s:/i.test(url);
  if (!tls && !isAsked) return { tls: 'optional' };
  return { tls: skips ? 'unverified' : 'verified', trust };
}
