/** The settings of dev mode. Configuration files override them. */
import type { DevArguments } from '../arguments.ts';
import type { ConfigText } from '../config/load.ts';

export const DEV_ADDRESS = '127.0.0.1:8200';

export type DevTlsPaths = { readonly certFile: string; readonly keyFile: string };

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
