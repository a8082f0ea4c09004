/** The form of a warm standby's settings. */
import type { FieldLayout } from '../../forms/form-fields.tsx';

const APPROLE = ['role_id', 'secret_id', 'approle_mount'];
const TLS = ['tls_server_name', 'client_cert_pem', 'client_key_pem'];

export const SOURCE_FIELDS: readonly string[] = [
  'addresses',
  'ca_cert',
  'token',
  'interval',
  'exclude',
  ...APPROLE,
  ...TLS,
];

export const SOURCE_LAYOUT: FieldLayout = {
  required: ['addresses'],
  labels: {
    addresses: 'Source addresses',
    token: 'Source token',
    exclude: 'Excluded paths',
    approle_mount: 'AppRole mount',
  },
  groups: [
    { title: 'AppRole instead of a token', folded: true, names: APPROLE },
    { title: 'More TLS settings', folded: true, names: TLS },
  ],
};
