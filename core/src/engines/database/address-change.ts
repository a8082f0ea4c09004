/** Where a write to a connection makes its stored passwords go. */
import type { ReadTx } from '../../barrier/store.ts';
import { type AddressChange, type Destination, newAddressWarnings } from '../../logical/new-address.ts';
import { type Connection, dialectOf, redacted } from './connection.ts';
import { serversOf, staticRolesOf } from './shared-users.ts';

/** A URL and a DSN of MySQL, with nothing in them that could override their hosts. */
const PLAIN_URL = /^\w+:\/\/(?:[^\s@/?]*@)?([\w.:,[\]-]+)(?:\/[\w.-]*)?(?:[?&](?!host|port)\w+=[\w.-]*)*$/i;
const PLAIN_DSN = /^[^/]*@tcp\(([\w.:,[\]-]+)\)\/[^/]*$/;
/** The mode `verify-ca` accepts every server name. */
const TRUST_IN_URL = /sslrootcert=[^&]*|sslmode=verify-ca/g;

export async function addressChange(
  view: ReadTx,
  old: Connection | undefined,
  connection: Connection,
  keepsPassword: boolean,
): Promise<AddressChange> {
  const ofRoles = {
    secrets: ['the passwords of the static roles'],
    before: old ? destinationsOf(old) : [],
    after: destinationsOf(connection),
  };
  const hasRoles =
    newAddressWarnings(ofRoles).length > 0 && (await staticRolesOf(view, [connection])).length > 0;
  return {
    ...ofRoles,
    secrets: [keepsPassword && 'the stored password', ...(hasRoles ? ofRoles.secrets : [])],
  };
}

/** Only a driver knows where a URL that is not plain leads, so every change of one counts. */
export function destinationsOf(connection: Connection): readonly Destination[] {
  const { details } = connection;
  const { connection_url: url = '', host, port } = details;
  const isVerified = verifiesTls(connection, url);
  const trust = [
    details.tls_ca || details.ca_cert,
    details.tls_server_name,
    ...(url.match(TRUST_IN_URL) ?? []),
  ];
  const plain = dialectOf(connection).kind === 'mysql' ? PLAIN_DSN : PLAIN_URL;
  const hosts = url === '' ? `${host}:${port}` : plain.exec(url)?.[1];
  if (hosts !== undefined)
    return hosts
      .toLowerCase()
      .split(',')
      .map((address) => ({ address, isVerified, trust }));
  const shown = redacted(url);
  const servers = serversOf({ ...connection, details: { connection_url: shown } });
  return [{ address: url, shown: `${servers.join()} (${shown})`, isVerified, trust }];
}

function verifiesTls(connection: Connection, url: string): boolean {
  const { tls, tls_ca, ca_cert, tls_server_name, insecure_tls, tls_skip_verify } = connection.details;
  const { kind } = dialectOf(connection);
  const namesTrust = Boolean(tls_ca || ca_cert || tls_server_name);
  if (kind === 'postgresql') {
    const modes = url.match(/(?<=sslmode ?= ?'?)[\w-]+/g) ?? ['prefer'];
    return modes.every((mode) => mode.startsWith('verify-') || (namesTrust && (tls || mode !== 'disable')));
  }
  if (insecure_tls || tls_skip_verify || /tls=skip-verify/i.test(url)) return false;
  return (
    tls ||
    (kind === 'mysql' ? namesTrust || /[?&]tls=(?:true|1)/i.test(url) : /^(?:redis|valkey)s:/.test(url))
  );
}
