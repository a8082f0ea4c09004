/** The transit secrets engine: key management. */
import { declareIn, type Field } from '../endpoint.ts';
import { LIST_PAGE } from './paging.ts';

const declare = declareIn('transit');

export const TRANSIT_KEY_NAME = {
  type: 'string',
  in: 'path',
  description: 'Name of the key: letters, digits, "_", and within it also "-" and ".".',
} as const satisfies Field;

export const TRANSIT_KEY_TYPES: readonly string[] = [
  'aes128-gcm96',
  'aes256-gcm96',
  'chacha20-poly1305',
  'xchacha20-poly1305',
  'ed25519',
  'ecdsa-p256',
  'ecdsa-p384',
  'ecdsa-p521',
  'rsa-2048',
  'rsa-3072',
  'rsa-4096',
  'hmac',
];

const TYPE = {
  type: 'string',
  default: 'aes256-gcm96',
  choices: TRANSIT_KEY_TYPES,
  description: 'Type of the key.',
} as const satisfies Field;

const DERIVED = {
  type: 'bool',
  default: false,
  description: 'Derives a separate key for each context; every operation must specify a context.',
} as const satisfies Field;

const EXPORTABLE = {
  type: 'bool',
  description: 'The key may be exported. This cannot be undone.',
} as const satisfies Field;

const PLAINTEXT_BACKUP = {
  type: 'bool',
  description: 'The key may be backed up in plaintext. This cannot be undone.',
} as const satisfies Field;

const AUTO_ROTATE_PERIOD = {
  type: 'duration',
  description: 'The key is rotated when its latest version is this old: an hour at least, 0 for never.',
} as const satisfies Field;

const VERSION = {
  type: 'int',
  description: 'Version of the key; the latest unless given.',
} as const satisfies Field;

export const transitKeys = declare({
  path: 'keys',
  synopsis: 'Lists the keys.',
  description: 'Lists the keys of this mount.',
  fields: { ...LIST_PAGE },
  operations: { list: { summary: 'List the keys.', access: 'token' } },
});

export const transitKey = declare({
  path: 'keys/{name}',
  synopsis: 'Creates, shows and deletes a key.',
  description: `A key encrypts, signs or authenticates data without ever leaving the server. It has versions: new data is
protected with the latest one, old data stays readable.

Creating a key that exists changes nothing. A key is deleted only after its deletion_allowed was set.`,
  fields: {
    name: TRANSIT_KEY_NAME,
    type: TYPE,
    derived: DERIVED,
    convergent_encryption: {
      type: 'bool',
      default: false,
      description: 'The same plaintext gives the same ciphertext within a context. Needs "derived".',
    },
    exportable: EXPORTABLE,
    allow_plaintext_backup: PLAINTEXT_BACKUP,
    auto_rotate_period: AUTO_ROTATE_PERIOD,
    key_size: { type: 'int', default: 0, description: 'Bytes of an "hmac" key, 32 to 512.' },
    context: {
      type: 'string',
      description: 'When reading a derived ed25519 key: base64 of the context whose public key is shown.',
    },
  },
  operations: {
    read: { summary: 'Show a key, never its key material.', access: 'token' },
    update: { summary: 'Create a key.', access: 'token' },
    delete: { summary: 'Delete a key with all its versions.', access: 'token', status: 204 },
  },
});

export const transitKeyConfig = declare({
  path: 'keys/{name}/config',
  synopsis: 'Changes the settings of a key.',
  description:
    'Versions below min_decryption_version are kept and not used; lower it again and they work as before.',
  fields: {
    name: TRANSIT_KEY_NAME,
    min_decryption_version: {
      type: 'int',
      description: 'Oldest version that decrypts and verifies.',
    },
    min_encryption_version: {
      type: 'int',
      description: 'Oldest version that encrypts and signs when asked for; 0 for the latest only.',
    },
    deletion_allowed: { type: 'bool', description: 'The key may be deleted.' },
    exportable: EXPORTABLE,
    allow_plaintext_backup: PLAINTEXT_BACKUP,
    auto_rotate_period: AUTO_ROTATE_PERIOD,
  },
  operations: { update: { summary: 'Change the settings of a key.', access: 'token' } },
});

export const transitKeyRotate = declare({
  path: 'keys/{name}/rotate',
  synopsis: 'Rotates a key.',
  description: 'Creates a new version, which protects new data. Old ciphertexts and signatures stay valid.',
  fields: { name: TRANSIT_KEY_NAME },
  operations: { update: { summary: 'Create a new version of a key.', access: 'token' } },
});

export const transitKeySoftDelete = declare({
  path: 'keys/{name}/soft-delete',
  synopsis: 'Soft-deletes a key.',
  description: `The key cannot encrypt, decrypt, sign or be exported until it is restored. Nothing is lost, so use
this to find out who still needs a key before you delete it permanently.`,
  fields: { name: TRANSIT_KEY_NAME },
  operations: { delete: { summary: 'Soft-delete a key.', access: 'token' } },
});

export const transitKeySoftDeleteRestore = declare({
  path: 'keys/{name}/soft-delete-restore',
  synopsis: 'Undeletes a soft-deleted key.',
  description: 'Undoes soft-delete.',
  fields: { name: TRANSIT_KEY_NAME },
  operations: { update: { summary: 'Undelete a soft-deleted key.', access: 'token' } },
});

export const transitKeyTrim = declare({
  path: 'keys/{name}/trim',
  synopsis: 'Deletes old versions of a key.',
  description: 'Data encrypted with the deleted versions is permanently lost.',
  fields: {
    name: TRANSIT_KEY_NAME,
    min_available_version: {
      type: 'int',
      description:
        'Required. Oldest version that is kept; at most the smaller of min_decryption_version and min_encryption_version, which both must be set.',
    },
  },
  operations: { update: { summary: 'Delete old versions of a key.', access: 'token' } },
});

const WRAPPED_KEY = {
  ciphertext: {
    type: 'string',
    description:
      'Required unless public_key is given. Base64 of two parts: an AES-256 key encrypted with the wrapping key by RSA-OAEP, then the key to import wrapped with that AES key (RFC 5649).',
  },
  public_key: { type: 'string', public: true, description: 'PEM of a public key, to import that alone.' },
  hash_function: {
    type: 'string',
    default: 'SHA256',
    choices: ['SHA1', 'SHA224', 'SHA256', 'SHA384', 'SHA512'],
    description: 'Hash of the RSA-OAEP encryption.',
  },
} as const satisfies Readonly<Record<string, Field>>;

export const transitKeyImport = declare({
  path: 'keys/{name}/import',
  synopsis: 'Imports a key that was generated elsewhere.',
  description: 'Creates a new key from it. Read wrapping_key first: the key must be sent wrapped.',
  fields: {
    name: TRANSIT_KEY_NAME,
    type: TYPE,
    ...WRAPPED_KEY,
    allow_rotation: { type: 'bool', default: false, description: 'The key may be rotated here later.' },
    derived: DERIVED,
    exportable: EXPORTABLE,
    allow_plaintext_backup: PLAINTEXT_BACKUP,
    auto_rotate_period: AUTO_ROTATE_PERIOD,
    context: { type: 'string', description: 'Not used.' },
  },
  operations: { update: { summary: 'Import a key.', access: 'token', status: 204 } },
});

export const transitKeyImportVersion = declare({
  path: 'keys/{name}/import_version',
  synopsis: 'Imports a new version of an imported key.',
  description: `Adds a version to an imported key, or adds the private key to a version that has only a public key.`,
  fields: {
    name: TRANSIT_KEY_NAME,
    ...WRAPPED_KEY,
    version: { type: 'int', description: 'The version that this private key belongs to.' },
  },
  operations: { update: { summary: 'Import a version of a key.', access: 'token', status: 204 } },
});

export const transitWrappingKey = declare({
  path: 'wrapping_key',
  synopsis: 'Shows the wrapping key for key imports.',
  description: 'An RSA-4096 public key, generated on first use.',
  operations: { read: { summary: 'Show the wrapping key.', access: 'token' } },
});

export const transitKeyCsr = declare({
  path: 'keys/{name}/csr',
  synopsis: 'Signs a certificate request with a key.',
  description: 'Returns a PKCS#10 request for the public key.',
  fields: {
    name: TRANSIT_KEY_NAME,
    version: VERSION,
    csr: {
      type: 'string',
      public: true,
      description: 'PEM of a request whose subject and extensions are copied.',
    },
  },
  operations: {
    update: { summary: 'Create a certificate request.', access: 'token', onPerformanceSecondary: 'serve' },
  },
});

export const transitKeySetCertificate = declare({
  path: 'keys/{name}/set-certificate',
  synopsis: 'Stores the certificate chain of a key.',
  description: 'The first certificate must match the public key; its issuers follow.',
  fields: {
    name: TRANSIT_KEY_NAME,
    version: VERSION,
    certificate_chain: {
      type: 'string',
      public: true,
      description: 'Required. PEM of the certificates, in order.',
    },
  },
  operations: { update: { summary: 'Set the certificates of a key.', access: 'token' } },
});

const EXPORT = {
  type: {
    type: 'string',
    in: 'path',
    description: '"encryption-key", "signing-key", "hmac-key", "public-key" or "certificate-chain".',
  },
  name: TRANSIT_KEY_NAME,
  format: {
    type: 'string',
    default: '',
    choices: ['', 'raw', 'der', 'pem'],
    description: 'Form of the key; empty for the usual one of its type.',
  },
} as const satisfies Readonly<Record<string, Field>>;

export const transitExport = declare({
  path: 'export/{type}/{name}',
  synopsis: 'Shows the key material of an exportable key.',
  description: 'Returns every version that may be used.',
  fields: EXPORT,
  operations: { read: { summary: 'Export a key.', access: 'token' } },
});

const PATH_VERSION = {
  type: 'string',
  in: 'path',
  description: 'Number of the version, or "latest".',
} as const satisfies Field;

export const transitExportVersion = declare({
  path: 'export/{type}/{name}/{version}',
  synopsis: 'Shows the key material of one version of an exportable key.',
  description: 'Returns one version.',
  fields: { ...EXPORT, version: PATH_VERSION },
  operations: { read: { summary: 'Export a version of a key.', access: 'token' } },
});

const BYOK = {
  destination: {
    type: 'string',
    in: 'path',
    description: 'RSA key that encrypts: the wrapping key of the other mount.',
  },
  source: { type: 'string', in: 'path', description: 'The exportable key to wrap.' },
  hash: { type: 'string', default: 'SHA256', description: 'Hash of the RSA-OAEP encryption.' },
} as const satisfies Readonly<Record<string, Field>>;

export const transitByokExport = declare({
  path: 'byok-export/{destination}/{source}',
  synopsis: 'Encrypts a key for another mount.',
  description: 'Returns what keys/{name}/import of the other mount takes as ciphertext.',
  fields: BYOK,
  operations: { read: { summary: 'Encrypt a key for another mount.', access: 'token' } },
});

export const transitByokExportVersion = declare({
  path: 'byok-export/{destination}/{source}/{version}',
  synopsis: 'Encrypts one version of a key for another mount.',
  description: 'Returns what keys/{name}/import of the other mount takes as ciphertext.',
  fields: { ...BYOK, version: PATH_VERSION },
  operations: { read: { summary: 'Encrypt a version of a key for another mount.', access: 'token' } },
});

export const transitBackup = declare({
  path: 'backup/{name}',
  synopsis: 'Backs up a key in plaintext.',
  description: `The key must be exportable and allow_plaintext_backup set. Vault and OpenBao restore the same text.`,
  fields: { name: TRANSIT_KEY_NAME },
  operations: { read: { summary: 'Back up a key.', access: 'token', onPerformanceSecondary: 'forward' } },
});

const RESTORE = {
  backup: {
    type: 'string',
    description: 'Required. The backup, as returned by backup/{name}.',
    sensitive: true,
  },
  force: {
    type: 'bool',
    default: false,
    description:
      'Overrides the refusal to replace a key of the same name. Risk: data encrypted with a version that the backup lacks can no longer be decrypted.',
  },
} as const satisfies Readonly<Record<string, Field>>;

export const transitRestore = declare({
  path: 'restore',
  synopsis: 'Restores a key from its backup.',
  description: 'The backup may come from here, from Vault or from OpenBao.',
  fields: {
    ...RESTORE,
    name: { type: 'string', description: 'Name of the restored key. By default, the name in the backup.' },
  },
  operations: { update: { summary: 'Restore a key.', access: 'token', status: 204 } },
});

export const transitRestoreNamed = declare({
  path: 'restore/{name}',
  synopsis: 'Restores a key from its backup under a name of your choice.',
  description: 'The backup may come from here, from Vault or from OpenBao.',
  fields: { ...RESTORE, name: TRANSIT_KEY_NAME },
  operations: { update: { summary: 'Restore a key under another name.', access: 'token', status: 204 } },
});

export const transitConfigKeys = declare({
  path: 'config/keys',
  synopsis: 'Settings for all keys of the mount.',
  description: 'Configures whether encrypting with an unknown key creates it.',
  fields: {
    disable_upsert: {
      type: 'bool',
      default: false,
      description:
        'Encrypting with an unknown key is refused. Otherwise it creates the key, if a policy allows that.',
    },
  },
  operations: {
    read: { summary: 'Show the settings for all keys.', access: 'token' },
    update: { summary: 'Change the settings for all keys.', access: 'token' },
  },
});

export const transitCacheConfig = declare({
  path: 'cache-config',
  synopsis: 'Size of a cache of keys.',
  description:
    'Accepted for compatibility. The server caches everything it reads, regardless of this setting.',
  fields: { size: { type: 'int', default: 0, description: 'Number of keys, 10 at least; 0 for no limit.' } },
  operations: {
    read: { summary: 'Show the size of the cache.', access: 'token' },
    update: { summary: 'Set the size of the cache.', access: 'token' },
  },
});
