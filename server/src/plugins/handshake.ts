/**
 * The handshake of HashiCorp's go-plugin: the server sets environment variables, and the plugin prints one line with its socket
 * and certificate.
 */
import { X509Certificate } from 'node:crypto';
import { basename, resolve } from 'node:path';
import { Fault } from '@holdfast/core/base/refusal';

export type PluginKind = 'backend' | 'database';

/** A plugin's parsed handshake. Without a certificate, the plugin has not used AutoMTLS. */
export type Handshake = { readonly socket: string; readonly certificate: string | undefined };

/**
 * The magic cookie and the supported protocol versions of each kind of plugin. The cookies are public. The backend versions
 * differ only in TLS and multiplexing. Database versions before 5 have another gRPC service.
 */
const PROTOCOLS = {
  backend: {
    cookie: { VAULT_BACKEND_PLUGIN: '6669da05-b1c8-4f49-97d9-c8e5bed98e20' },
    versions: ['3', '4', '5'],
  },
  database: {
    cookie: { VAULT_DATABASE_PLUGIN: '926a0820-aea2-be28-51d6-83cdf00e8edb' },
    versions: ['5', '6'],
  },
};

/** The environment variables that go-plugin and the SDKs of Vault and OpenBao expect. */
export function protocolVariables(
  kind: PluginKind,
  apiLevel: string,
  certificate: string,
  unwrapToken: string | undefined,
): Record<string, string | undefined> {
  const ofSdk = Object.entries({
    VERSION: apiLevel,
    PLUGIN_AUTOMTLS_ENABLED: 'true',
    PLUGIN_METADATA_MODE: 'false',
    UNWRAP_TOKEN: unwrapToken,
  });
  return {
    ...PROTOCOLS[kind].cookie,
    ...Object.fromEntries(
      ['VAULT', 'BAO'].flatMap((sdk) => ofSdk.map(([name, value]) => [`${sdk}_${name}`, value])),
    ),
    PLUGIN_PROTOCOL_VERSIONS: PROTOCOLS[kind].versions.join(),
    PLUGIN_CLIENT_CERT: certificate,
    PLUGIN_MULTIPLEX_GRPC: undefined,
  };
}

export function isHandshake(line: string): boolean {
  return /^\d{1,4}\|\d{1,4}\|/.test(line);
}

/** Parses the handshake line. Its socket must be directly in one of `folders`. Throws Fault. */
export function readHandshake(line: string, kind: PluginKind, folders: readonly string[]): Handshake {
  const [core, version = '', network, socket = '', protocol, certificate] = line.split('|', 6);
  const { versions } = PROTOCOLS[kind];
  if (core !== '1' || protocol !== 'grpc')
    throw new Fault('it does not speak gRPC; rebuild it with a current SDK');
  if (!versions.includes(version))
    throw new Fault(
      `it speaks version ${Number(version)} of the ${kind} protocol, and this server supports ${versions.join(', ')}; rebuild it with a current SDK`,
    );
  const name = basename(socket);
  if (
    network !== 'unix' ||
    !/^\w[\w.-]*$/.test(name) ||
    !folders.some((folder) => resolve(folder, name) === socket)
  )
    throw new Fault('it does not listen on a Unix socket in PLUGIN_UNIX_SOCKET_DIR');
  try {
    return {
      socket,
      certificate: certificate
        ? new X509Certificate(Buffer.from(certificate, 'base64')).toString()
        : undefined,
    };
  } catch {
    throw new Fault('its certificate is malformed');
  }
}
