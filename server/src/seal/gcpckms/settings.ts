/** Parses the settings of `seal "gcpckms"`. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { SealValues } from '../../config/seal-values.ts';
import { jsonObjectOf } from '../../outside/configured.ts';
import type { SealType } from '../seal-types.ts';

export type GcpConfig = {
  /** `projects/…/cryptoKeys/…`. */
  readonly key: string;
  readonly endpoint: string;
  /** The content of a credential file. Undefined uses the service account of this machine. */
  readonly credentials: Readonly<Record<string, unknown>> | undefined;
};

const SETTINGS = {
  project: { variables: ['GOOGLE_PROJECT'] },
  region: { variables: ['GOOGLE_REGION'] },
  key_ring: { variables: ['VAULT_GCPCKMS_SEAL_KEY_RING', 'GCPCKMS_WRAPPER_KEY_RING'] },
  crypto_key: { variables: ['VAULT_GCPCKMS_SEAL_CRYPTO_KEY', 'GCPCKMS_WRAPPER_CRYPTO_KEY'] },
  credentials: { variables: ['GOOGLE_CREDENTIALS', 'GOOGLE_APPLICATION_CREDENTIALS'] },
  endpoint: { variables: ['VAULT_GCPCKMS_SEAL_ENDPOINT', 'CLOUDSDK_API_ENDPOINT_OVERRIDES_CLOUDKMS'] },
} as const;

type Name = keyof typeof SETTINGS;

export const GCPCKMS: SealType<Name> = {
  settings: SETTINGS,
  isMetered: true,
  ignored: { user_agent: 'the user agent is fixed' },
  read(values) {
    const [project, region, ring, key] = (['project', 'region', 'key_ring', 'crypto_key'] as const).map(
      (name) => {
        const text = values.required(name);
        if (/[\s/?#]/.test(text)) values.problem(name, `must be a name, not a path or URL: "${text}"`);
        return text;
      },
    );
    const endpoint = values.url('endpoint');
    const config: GcpConfig = {
      key: `projects/${project}/locations/${region}/keyRings/${ring}/cryptoKeys/${key}`,
      endpoint: endpoint?.replace(/\/v1$/, '') ?? 'https://cloudkms.googleapis.com',
      credentials: readCredentials(values),
    };
    return {
      facts: {
        'GCP KMS Project': project,
        'GCP KMS Region': region,
        'GCP KMS Key Ring': ring,
        'GCP KMS Crypto Key': key,
        'GCP KMS Endpoint': endpoint,
      },
      open: async () => new (await import('./client.ts')).GcpKmsClient(config),
    };
  },
};

/** The setting is a path, or the JSON itself. */
function readCredentials(values: SealValues<Name>): GcpConfig['credentials'] {
  const { HOME } = values.environment;
  const ofGcloud = HOME && join(HOME, '.config/gcloud/application_default_credentials.json');
  const text = values.text('credentials') ?? (ofGcloud && existsSync(ofGcloud) ? ofGcloud : undefined);
  if (text === undefined) return undefined;
  const bytes = text.startsWith('{') ? Buffer.from(text) : values.file('credentials', text);
  const json = bytes && jsonObjectOf(bytes);
  if (typeof json?.['type'] === 'string') return json;
  return values.problem('credentials', 'is not a Google credential file: JSON with a "type"');
}
