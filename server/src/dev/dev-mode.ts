/** What dev mode adds to a server: its settings, and how it tells its user and their programs where it is. */

import { renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { DevArguments } from '../arguments.ts';
import type { ConfigText } from '../config/load.ts';
import type { DevSecrets } from './dev-start.ts';

const DEV_ADDRESS = '127.0.0.1:8200';

type DevTlsPaths = { readonly certFile: string; readonly keyFile: string };

/** In-memory storage, one listener, the web UI enabled, and raw storage readable. */
export function devSettings(dev: DevArguments, tls: DevTlsPaths | undefined): ConfigText {
  const address = dev.listenAddress ?? DEV_ADDRESS;
  const source = {
    storage: { [dev.storageType]: {} },
    listener: {
      tcp: {
        address,
        ...(tls === undefined
          ? { tls_disable: true }
          : { tls_cert_file: tls.certFile, tls_key_file: tls.keyFile }),
      },
    },
    telemetry: { prometheus_retention_time: '24h', disable_hostname: true },
    raw_storage_endpoint: true,
    ui: true,
    plugin_directory: dev.plugins?.directory,
    api_addr: `${tls === undefined ? 'http' : 'https'}://${address.startsWith(':') ? '127.0.0.1' : ''}${address}`,
  };
  return { file: '-dev', text: JSON.stringify(source, undefined, 1) };
}

type DevCluster = {
  readonly apiAddress: string;
  /** Given with `-dev-tls`. */
  readonly caFile: string | undefined;
  readonly rootToken: string;
};

/**
 * Describes a dev server to the programs that started it, in the form that HashiCorp's test library reads. Writes the file,
 * readable only by its owner because it holds the root token. Throws if it cannot be written.
 */
export function writeDevCluster(path: string, { apiAddress, caFile, rootToken }: DevCluster): void {
  const cluster = { nodes: [{ api_address: apiAddress }], ca_cert_path: caFile ?? '', root_token: rootToken };
  writeFileSync(path, `${JSON.stringify(cluster)}\n`, { mode: 0o600 });
}

/** The startup text. Scripts look for the lines `Unseal Key: ` and `Root Token: `. `caFile` is given with `-dev-tls`. */
export function devText(secrets: DevSecrets, address: string, caFile: string | undefined): string {
  const exports = [`    $ export VAULT_ADDR='${address}'`];
  if (caFile !== undefined) exports.push(`    $ export VAULT_CACERT='${caFile}'`);
  return `WARNING! dev mode is enabled! The server keeps everything in memory, is
unsealed with one key, and loses all data at exit. The CLI on this machine
already has the root token.

You may need to set the following environment variables:

${exports.join('\n')}

The unseal key and root token are shown here in case you want to seal and
unseal the server or log in again.

Unseal Key: ${secrets.unsealKey}
Root Token: ${secrets.rootToken}

Never use dev mode in production.
`;
}

/** Writes `token` to `~/.vault-token` of `home`, for its owner only. Throws when that cannot be done. */
export function storeDevToken(home: string, token: string): void {
  const path = join(home, '.vault-token');
  const temporary = `${path}.tmp`;
  // Rename a new file over the old one, so that it has the right mode and never holds a partial token.
  rmSync(temporary, { force: true });
  writeFileSync(temporary, token, { mode: 0o600, flag: 'wx' });
  renameSync(temporary, path);
}
