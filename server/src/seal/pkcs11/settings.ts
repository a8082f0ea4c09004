/** Parses the settings of `seal "pkcs11"`. */
import type { SealValues } from '../../config/seal-values.ts';
import type { SealType } from '../seal-types.ts';

/** The mechanisms that Vault supports, with their numbers in PKCS#11. */
export const MECHANISMS = {
  CKM_AES_CBC_PAD: 0x1085,
  CKM_AES_CBC: 0x1082,
  CKM_AES_GCM: 0x1087,
  CKM_RSA_PKCS_OAEP: 0x0009,
  CKM_RSA_PKCS: 0x0001,
} as const;

export const HMAC_MECHANISMS = { CKM_SHA256_HMAC: 0x0251 } as const;

/** The digest mechanism and the mask generation function of each hash. */
export const OAEP_HASHES = {
  sha1: [0x220, 1],
  sha224: [0x255, 5],
  sha256: [0x250, 2],
  sha384: [0x260, 3],
  sha512: [0x270, 4],
} as const;

export type Mechanism = keyof typeof MECHANISMS;
export type OaepHash = keyof typeof OAEP_HASHES;

/** `id` is in hex. An empty field matches any key. */
export type KeyName = { readonly label: string; readonly id: string };

export type Pkcs11Config = {
  readonly lib: string;
  readonly slot: bigint | undefined;
  readonly tokenLabel: string | undefined;
  readonly pin: string;
  readonly key: KeyName;
  readonly hmacKey: KeyName | undefined;
  /** Undefined chooses by the type of the key. */
  readonly mechanism: Mechanism | undefined;
  readonly oaepHash: OaepHash;
  readonly generatesKey: boolean;
  readonly encryptsLocally: boolean;
  readonly forcesReadWrite: boolean;
};

const SETTINGS = {
  lib: { variables: ['VAULT_HSM_LIB', 'BAO_HSM_LIB'] },
  slot: { variables: ['VAULT_HSM_SLOT', 'BAO_HSM_SLOT'] },
  token_label: { variables: ['VAULT_HSM_TOKEN_LABEL', 'BAO_HSM_TOKEN_LABEL'] },
  pin: { variables: ['VAULT_HSM_PIN', 'BAO_HSM_PIN'] },
  key_label: { variables: ['VAULT_HSM_KEY_LABEL', 'BAO_HSM_KEY_LABEL'] },
  key_id: { variables: ['VAULT_HSM_KEY_ID', 'BAO_HSM_KEY_ID'] },
  hmac_key_label: { variables: ['VAULT_HSM_HMAC_KEY_LABEL'] },
  hmac_key_id: { variables: ['VAULT_HSM_HMAC_KEY_ID'] },
  mechanism: { variables: ['VAULT_HSM_MECHANISM', 'BAO_HSM_MECHANISM'] },
  hmac_mechanism: { variables: ['VAULT_HSM_HMAC_MECHANISM'] },
  generate_key: { variables: ['VAULT_HSM_GENERATE_KEY'] },
  force_rw_session: { variables: ['VAULT_HSM_FORCE_RW_SESSION'] },
  rsa_encrypt_local: { variables: ['VAULT_HSM_RSA_ENCRYPT_LOCAL'] },
  rsa_oaep_hash: { variables: ['VAULT_HSM_RSA_OAEP_HASH', 'BAO_HSM_RSA_OAEP_HASH'] },
} as const;

type Name = keyof typeof SETTINGS;

const STORED = 'each wrapped value names its keys';

export const PKCS11: SealType<Name> = {
  settings: SETTINGS,
  ignored: {
    default_key_label: STORED,
    default_hmac_key_label: STORED,
    max_parallel: 'the HSM gets one request at a time',
  },
  read(values) {
    const slot = readSlot(values);
    readMechanism(values, 'hmac_mechanism', HMAC_MECHANISMS);
    const config: Pkcs11Config = {
      lib: values.required('lib'),
      slot,
      tokenLabel: values.text('token_label'),
      pin: values.required('pin'),
      key: readKeyName(values, 'key') ?? { label: values.required('key_label'), id: '' },
      hmacKey: readKeyName(values, 'hmac_key'),
      mechanism: readMechanism(values, 'mechanism', MECHANISMS),
      oaepHash: readHash(values),
      generatesKey: values.bool('generate_key'),
      encryptsLocally: values.bool('rsa_encrypt_local'),
      forcesReadWrite: values.bool('force_rw_session'),
    };
    if (slot === undefined && config.tokenLabel === undefined)
      values.problem('slot', 'or "token_label" is required');
    if (config.mechanism?.startsWith('CKM_AES_CBC') && config.hmacKey === undefined)
      values.problem('hmac_key_label', `is required with ${config.mechanism}`);
    return {
      facts: {
        'HSM PKCS#11 Library': config.lib,
        'HSM Slot': slot?.toString(),
        'HSM Token Label': config.tokenLabel,
        'HSM Key Label': values.text('key_label'),
      },
      open: async (_log, access) => new (await import('./client.ts')).Pkcs11Client(config, access),
    };
  },
};

export function isKeyOf<Table extends object>(table: Table, name: unknown): name is keyof Table {
  return typeof name === 'string' && Object.hasOwn(table, name);
}

function readSlot(values: SealValues<Name>): bigint | undefined {
  const text = values.text('slot');
  if (text === undefined) return undefined;
  if (/^(?:\d+|0x[0-9a-f]+)$/i.test(text) && BigInt(text) < 2n ** 64n) return BigInt(text);
  return values.problem('slot', `must be a decimal or hexadecimal number, not "${text}"`);
}

function readKeyName(values: SealValues<Name>, prefix: 'key' | 'hmac_key'): KeyName | undefined {
  const label = values.text(`${prefix}_label`) ?? '';
  const id = (values.text(`${prefix}_id`) ?? '').toLowerCase().replace(/^0x/, '');
  if (!/^(?:[0-9a-f]{2})*$/.test(id))
    values.problem(`${prefix}_id`, 'must be bytes in hex, such as "0x3334"');
  return label === '' && id === '' ? undefined : { label, id };
}

/** Reads a mechanism by number, as in Vault, or by name, as in OpenBao. */
function readMechanism<Table extends Readonly<Record<string, number>>>(
  values: SealValues<Name>,
  setting: Name,
  table: Table,
): keyof Table | undefined {
  const text = values.text(setting)?.toUpperCase();
  if (text === undefined) return undefined;
  const names = Object.keys(table);
  const found = names.find((name) => table[name] === Number(text) || name === text || name === `CKM_${text}`);
  return found ?? values.problem(setting, `must be one of ${names.join(', ')}, or its number`);
}

function readHash(values: SealValues<Name>): OaepHash {
  const name = values.text('rsa_oaep_hash')?.toLowerCase() ?? 'sha256';
  if (isKeyOf(OAEP_HASHES, name)) return name;
  return values.problem('rsa_oaep_hash', `must be one of ${Object.keys(OAEP_HASHES).join(', ')}`) ?? 'sha256';
}
