/** Parses the settings of `seal "transit"`. */
import { certificatesPem, pemText } from '@holdfast/api/pem';
import { pastedText } from '@holdfast/api/text';
import { messageOf } from '@holdfast/api/values';
import type { SealValues } from '../../config/seal-values.ts';
import { type KeyPair, keyPair } from '../../outside/key-pair.ts';
import { filesBelow } from '../../outside/system-cas.ts';
import type { Trust } from '../../outside/trust.ts';
import type { SealType } from '../seal-types.ts';

export type TransitKey = { readonly mount: string; readonly name: string };

export type TransitConfig = {
  /** An http, https or unix URL. */
  readonly address: string;
  /** Empty behind an agent, which adds its own. */
  readonly token: string;
  /** Where the token came from, if from a file. */
  readonly tokenFile: string | undefined;
  readonly namespace: string | undefined;
  readonly key: TransitKey;
  readonly keyIdPrefix: string;
  readonly renews: boolean;
  readonly tls: Trust;
};

/** The default of Vault's client. */
const DEFAULT_ADDRESS = 'https://127.0.0.1:8200';

const SETTINGS = {
  address: { variables: ['VAULT_ADDR'], stanzaWins: true },
  token: { variables: ['VAULT_TRANSIT_SEAL_TOKEN', 'VAULT_TOKEN'], stanzaWins: true },
  namespace: { variables: ['VAULT_TRANSIT_SEAL_NAMESPACE', 'VAULT_NAMESPACE'] },
  key_name: { variables: ['VAULT_TRANSIT_SEAL_KEY_NAME', 'TRANSIT_WRAPPER_KEY_NAME'] },
  mount_path: { variables: ['VAULT_TRANSIT_SEAL_MOUNT_PATH', 'TRANSIT_WRAPPER_MOUNT_PATH'] },
  disable_renewal: { variables: ['VAULT_TRANSIT_SEAL_DISABLE_RENEWAL', 'TRANSIT_WRAPPER_DISABLE_RENEWAL'] },
  key_id_prefix: { variables: [] },
  tls_ca_cert: { variables: ['VAULT_CACERT', 'VAULT_CACERT_BYTES'], stanzaWins: 'tls' },
  tls_ca_path: { variables: ['VAULT_CAPATH'], stanzaWins: 'tls' },
  tls_client_cert: { variables: ['VAULT_CLIENT_CERT'], stanzaWins: 'tls' },
  tls_client_key: { variables: ['VAULT_CLIENT_KEY'], stanzaWins: 'tls' },
  tls_server_name: { variables: ['VAULT_TLS_SERVER_NAME'], stanzaWins: 'tls' },
  tls_skip_verify: { variables: ['VAULT_SKIP_VERIFY'], stanzaWins: 'tls' },
} as const;

type Name = keyof typeof SETTINGS;

export const TRANSIT: SealType<Name> = {
  settings: SETTINGS,
  read(values) {
    const written = values.text('address');
    const address = /^unix:\/\/./.test(written ?? '') ? written : values.url('address');
    const config: TransitConfig = {
      address: address ?? DEFAULT_ADDRESS,
      token: headerValue(values, 'token') ?? '',
      tokenFile: values.referencedFile('token'),
      namespace: headerValue(values, 'namespace'),
      key: {
        mount: values.required('mount_path').replace(/^\/+|\/+$/g, ''),
        name: values.required('key_name'),
      },
      keyIdPrefix: values.text('key_id_prefix') ?? '',
      renews: !values.bool('disable_renewal'),
      tls: readTls(values),
    };
    return {
      facts: {
        'Transit Address': config.address,
        'Transit Mount Path': values.text('mount_path'),
        'Transit Key Name': config.key.name,
        'Transit Namespace': config.namespace,
      },
      open: async (log, access, env) =>
        new (await import('./client.ts')).TransitClient(config, log, access, env),
    };
  },
};

function headerValue(values: SealValues<Name>, name: Name): string | undefined {
  const text = pastedText(values.text(name) ?? '');
  return /^[ -~]*$/.test(text) ? text || undefined : values.problem(name, 'has non-printable characters');
}

function readTls(values: SealValues<Name>): Trust {
  return {
    ca: readCas(values),
    ...readClientCertificate(values),
    serverName: values.text('tls_server_name'),
    skipVerify: values.bool('tls_skip_verify'),
  };
}

/** The setting is a path, or the PEM text itself. */
function readPem(values: SealValues<Name>, name: Name): string | undefined {
  const text = values.text(name);
  if (text === undefined || text.includes('-----BEGIN')) return text;
  const file = values.file(name, text);
  try {
    return file && pemText(file, text);
  } catch (error) {
    return values.problem(name, `cannot be read: ${messageOf(error)}`);
  }
}

function readCas(values: SealValues<Name>): string | undefined {
  const text = readPem(values, 'tls_ca_cert');
  if (text !== undefined)
    return certificatesPem(text) || values.problem('tls_ca_cert', 'has no PEM certificate');
  const folder = values.text('tls_ca_path');
  if (folder === undefined) return undefined;
  try {
    const certificates = filesBelow(folder).map((path) =>
      certificatesPem(values.file('tls_ca_path', path) ?? ''),
    );
    return certificates.join('') || values.problem('tls_ca_path', 'has no PEM certificate');
  } catch (error) {
    return values.problem('tls_ca_path', `cannot be read: ${messageOf(error)}`);
  }
}

function readClientCertificate(values: SealValues<Name>): KeyPair | undefined {
  const cert = readPem(values, 'tls_client_cert');
  const key = readPem(values, 'tls_client_key');
  if (cert === undefined && key === undefined) return undefined;
  if (cert === undefined) return values.missing('tls_client_cert');
  if (key === undefined) return values.missing('tls_client_key');
  try {
    return keyPair(cert, key);
  } catch {
    return values.problem(
      'tls_client_key',
      'must be the key of "tls_client_cert", as PEM without a passphrase',
    );
  }
}
