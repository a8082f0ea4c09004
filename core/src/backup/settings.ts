/** The settings of a backup. They have the names of the API's fields; durations are milliseconds. */
import type { Fields } from '@holdfast/api';
import type { sysBackupConfig } from '@holdfast/api/endpoints/sys-backup';
import { isPrintable } from '../base/printable.ts';
import { badRequest } from '../base/refusal.ts';
import { httpDestinations, newAddressWarnings } from '../model/logical/new-address.ts';
import type { Json } from '../model/logical/request.ts';

export type GivenSettings = Partial<Omit<Fields<typeof sysBackupConfig>, 'name'>>;

export type Settings = {
  readonly [name in Exclude<keyof GivenSettings, 'aws_s3_force_path_style'>]-?: NonNullable<
    GivenSettings[name]
  >;
} & {
  /** Null chooses by endpoint: AWS gets the bucket in the host name, and all others in the path. */
  readonly aws_s3_force_path_style: boolean | null;
};

const DAY_MS = 86_400_000;
const INTERVAL_MS_MIN = 1000;
const PATH_CHARACTERS_MAX = 800;

export const DEFAULTS: Settings = {
  storage_type: '',
  path_prefix: '',
  file_prefix: 'holdfast',
  interval: DAY_MS,
  increment_interval: 60_000,
  verify_interval: DAY_MS,
  retain: 7,
  local_max_space: 0,
  aws_s3_bucket: '',
  aws_s3_region: 'us-east-1',
  aws_s3_endpoint: '',
  aws_access_key_id: '',
  aws_secret_access_key: '',
  aws_session_token: '',
  aws_s3_force_path_style: null,
  aws_s3_disable_tls: false,
  aws_s3_ca_certificate: '',
  aws_s3_server_side_encryption: false,
  aws_s3_enable_kms: false,
  aws_s3_kms_key: '',
};

export const VAULT_DEFAULTS: Settings = {
  ...DEFAULTS,
  file_prefix: 'vault-snapshot',
  interval: 0,
  increment_interval: 0,
  verify_interval: 0,
  retain: 1,
};

export const PLAIN_NAME: RegExp = /^\w[\w.-]{0,99}$/;
const HEADER_TEXT = /^[\x21-\x7e]{0,8192}$/;

type Rule = readonly [holds: (settings: Settings) => boolean, otherwise: string];

const isOffOrLong = (ms: number) => ms === 0 || ms >= INTERVAL_MS_MIN;

const RULES: readonly Rule[] = [
  [(s) => s.interval >= INTERVAL_MS_MIN, 'interval is required, and at least 1s'],
  [(s) => isOffOrLong(s.increment_interval), 'increment_interval must be 0 or at least 1s'],
  [(s) => isOffOrLong(s.verify_interval), 'verify_interval must be 0 or at least 1s'],
  [(s) => s.retain >= 1, 'retain must be at least 1'],
  [(s) => s.local_max_space >= 0, 'local_max_space must be 0 or more bytes'],
  [(s) => PLAIN_NAME.test(s.file_prefix), 'file_prefix can have up to 100 letters, digits, "_", "." and "-"'],
  [
    (s) => s.path_prefix.length <= PATH_CHARACTERS_MAX && isPrintable(s.path_prefix),
    `path_prefix can have up to ${PATH_CHARACTERS_MAX} printable characters`,
  ],
];

const RULES_OF_TYPE: Readonly<Record<string, readonly Rule[]>> = {
  local: [[(s) => s.path_prefix !== '', 'path_prefix is required: it is the directory on the server']],
  'aws-s3': [
    [
      (s) => PLAIN_NAME.test(s.aws_s3_bucket),
      'aws_s3_bucket must be the name of a bucket, without s3:// or a path',
    ],
    [(s) => PLAIN_NAME.test(s.aws_s3_region), 'aws_s3_region must be a region, such as eu-west-1'],
    [
      (s) => /^(?:(?:https?:\/\/)?[\w.:[\]-]{1,260}\/?)?$/i.test(s.aws_s3_endpoint),
      'aws_s3_endpoint must be an address without user or path, such as https://s3.example.com:9000',
    ],
    [
      (s) => !/(?:^|\/)\.\.?(?:\/|$)/.test(s.path_prefix),
      'path_prefix of a bucket cannot contain "." or ".." segments',
    ],
    [
      (s) =>
        s.aws_access_key_id === ''
          ? s.aws_secret_access_key + s.aws_session_token === ''
          : s.aws_secret_access_key !== '',
      "give both aws_access_key_id and aws_secret_access_key; for the server's own AWS credentials, leave them and aws_session_token empty",
    ],
    [
      (s) =>
        [s.aws_access_key_id, s.aws_session_token, s.aws_s3_kms_key].every((text) => HEADER_TEXT.test(text)),
      'aws_access_key_id, aws_session_token and aws_s3_kms_key must be ASCII without spaces',
    ],
    [
      (s) => !(s.aws_s3_enable_kms && s.aws_s3_server_side_encryption),
      'aws_s3_enable_kms and aws_s3_server_side_encryption are mutually exclusive',
    ],
  ],
};

/** Applies the given settings to `before`. Throws Refusal 400 for the first invalid one. */
export function mergeSettings(before: Settings, given: GivenSettings): Settings {
  const changes = Object.entries(given).filter(([name, value]) => name in DEFAULTS && value !== undefined);
  const merged: Settings = { ...before, ...Object.fromEntries(changes) };
  const settings: Settings = {
    ...merged,
    storage_type: merged.storage_type.toLowerCase() || (merged.aws_s3_bucket === '' ? 'local' : 'aws-s3'),
    file_prefix: merged.file_prefix || before.file_prefix,
    aws_s3_region: merged.aws_s3_region.toLowerCase() || DEFAULTS.aws_s3_region,
  };
  if (!Object.hasOwn(RULES_OF_TYPE, settings.storage_type)) {
    throw badRequest(
      'storage_type must be "local" or "aws-s3"; other clouds work through an S3-compatible endpoint',
    );
  }
  for (const [holds, otherwise] of [...RULES, ...(RULES_OF_TYPE[settings.storage_type] ?? [])]) {
    if (!holds(settings)) throw badRequest(otherwise);
  }
  return settings;
}

/** The settings without stored keys, with which the server uses its own credentials. */
export const NO_KEYS = { aws_access_key_id: '', aws_secret_access_key: '', aws_session_token: '' } as const;

/**
 * Like `mergeSettings`, for settings that are stored. Temporary credentials are refused, because the backups would fail once they
 * expire. Those that an earlier release has stored are dropped, and so is the secret key if `given` clears its ID.
 */
export function settingsToStore(before: Settings, given: GivenSettings): Settings {
  // AWS begins the ID of every temporary key with ASIA.
  const isTemporary = (keys: Pick<GivenSettings, keyof typeof NO_KEYS>) =>
    keys.aws_session_token || keys.aws_access_key_id?.startsWith('ASIA');
  if (isTemporary(given)) {
    throw badRequest(
      "these AWS credentials are temporary, so the backups would fail once they expire: give long-term keys, or none to use the hosts' own credentials. For that, unset AWS_ACCESS_KEY_ID in the shell of the CLI",
    );
  }
  const dropsKeys = isTemporary(before) || given.aws_access_key_id === '';
  return mergeSettings({ ...before, ...(dropsKeys && NO_KEYS) }, given);
}

/** The settings for a response: those of its storage type, without secrets, and with durations in seconds. */
export function settingsResponse(settings: Settings): Json {
  const { aws_secret_access_key: _key, aws_session_token: _token, ...open } = settings;
  const foreign = settings.storage_type === 'local' ? 'aws_' : 'local_';
  const shown = {
    ...open,
    aws_s3_force_path_style: usesPathStyle(settings),
    interval: Math.round(settings.interval / 1000),
    increment_interval: Math.round(settings.increment_interval / 1000),
    verify_interval: Math.round(settings.verify_interval / 1000),
  };
  return Object.fromEntries(Object.entries(shown).filter(([name]) => !name.startsWith(foreign)));
}

/** Warnings about settings that are valid. */
export function warningsOf({
  storage_type,
  aws_access_key_id,
  aws_s3_endpoint,
}: Settings): readonly string[] {
  if (storage_type !== 'aws-s3' || aws_access_key_id !== '' || aws_s3_endpoint === '') return [];
  return [
    `no aws_access_key_id is set, so the server signs its requests to ${aws_s3_endpoint} with its own AWS credentials`,
  ];
}

/** Warnings for a write that changes the endpoint, and keeps the secret access key. */
export function endpointWarnings(before: Settings, given: GivenSettings, after: Settings): readonly string[] {
  const destinationsOf = ({
    storage_type,
    aws_s3_endpoint,
    aws_s3_disable_tls,
    aws_s3_ca_certificate,
  }: Settings) =>
    httpDestinations(storage_type === 'aws-s3' ? [aws_s3_endpoint] : [], aws_s3_ca_certificate).map((one) =>
      aws_s3_disable_tls ? { ...one, tls: 'optional' as const } : one,
    );
  const isKept = given.aws_secret_access_key === undefined && after.aws_secret_access_key !== '';
  const secrets = [isKept && { name: 'the stored aws_secret_access_key' }];
  return newAddressWarnings({ secrets, before: destinationsOf(before), after: destinationsOf(after) });
}

/** Whether the bucket goes in the URL's path. A bucket name with a dot does not match the wildcard certificate of AWS. */
export function usesPathStyle(settings: Settings): boolean {
  return (
    settings.aws_s3_force_path_style ??
    (settings.aws_s3_endpoint !== '' || settings.aws_s3_bucket.includes('.'))
  );
}

/** The segments of `path_prefix`, each followed by a slash. */
export function folderOf({ path_prefix }: Settings): string {
  return path_prefix
    .split('/')
    .filter((segment) => segment !== '')
    .map((segment) => `${segment}/`)
    .join('');
}

/** The URL of the destination, with a trailing slash. */
export function urlOf(settings: Settings): string {
  if (settings.storage_type === 'aws-s3') return `s3://${settings.aws_s3_bucket}/${folderOf(settings)}`;
  return `file://${settings.path_prefix.startsWith('/') ? '/' : ''}${folderOf(settings)}`;
}

/** Whether two backups would use the same files. */
export function shareFiles(a: Settings, b: Settings): boolean {
  return urlOf(a) === urlOf(b) && a.file_prefix === b.file_prefix && a.aws_s3_endpoint === b.aws_s3_endpoint;
}
