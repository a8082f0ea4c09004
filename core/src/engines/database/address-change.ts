/** Where a write to a connection makes its stored passwords go. */
import type { ReadTx } from '../../barrier/store.ts';
import { type AddressChange, type Destination, newAddressWarnings } from '../../logical/new-address.ts';
import { type Connection, redacted } from './connection.ts';
import { serversOf, staticRolesOf } from './shared-users.ts';

/** A URL and a DSN of MySQL, with nothing in them that could override their hosts. */
const PLAIN_URL =
  /^(?:\w+:\/\/(?:[^\s@/?]*@)?([\w.:,[\]-]+)|[^/]*@tcp\(([\w.:,[\]-]+)\))(?:\/[\w.-]*)?(?:[?&](?!host|port)\w+=[\w.-]*)*$/i;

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
function destinationsOf(connection: Connection): readonly Destination[] {
  const { details } = connection;
  const { connection_url: url = '', host, port } = details;
  const isVerified = verifiesTls(connection, url);
  const hosts = url === '' ? `${host}:${port}` : PLAIN_URL.exec(url)?.slice(1).find(Boolean);
  if (hosts !== undefined)
    return hosts
      .toLowerCase()
      .split(',')
      .map((address) => ({ address, isVerified }));
  const shown = redacted(url);
  const servers = serversOf({ ...connection, details: { connection_url: shown } });
  return [{ address: url, shown: `${servers.join()} (${shown})`, isVerified }];
}

function verifiesTls({ details }: Connection, url: string): boolean {
  if (details.insecure_tls || details.tls_skip_verify || /sslmode\s*=\s*'?disable|tls=skip-verify/.test(url))
    return false;
  return (
    Boolean(details.tls || details.tls_ca || details.tls_server_name) ||
    /^(?:redis|valkey)s:|sslmode\s*=\s*'?verify-|tls=true/.test(url)
  );
}
