/** The mount settings that the `enable` and `tune` commands of `secrets` and `auth` accept. */
import { durationText } from '../../flags/duration.ts';
import { type FlagValues, flags } from '../../flags/flag.ts';
import type { Struct, Tree } from '../../output/tree.ts';

export const configurationFlags = flags({
  'allowed-response-headers': {
    kind: 'list',
    usage: 'Response header that the mount may set; may be given several times.',
  },
  'audit-non-hmac-request-keys': {
    kind: 'list',
    usage: 'Key of request data that audit devices record in plain text; may be given several times.',
  },
  'audit-non-hmac-response-keys': {
    kind: 'list',
    usage: 'Key of response data that audit devices record in plain text; may be given several times.',
  },
  'default-lease-ttl': {
    kind: 'duration',
    usage: 'Default lease TTL, such as "30m"; "system" uses the server default.',
  },
  description: { kind: 'string', usage: 'Description of the mount.' },
  durability: {
    kind: 'string',
    usage:
      'Number of DR secondaries that must acknowledge a write: "remote:1", "local" for none, or "system" for the server default.',
  },
  'listing-visibility': {
    kind: 'string',
    usage: 'Whether the UI lists the mount before login: "unauth" or "hidden".',
  },
  'max-lease-ttl': {
    kind: 'duration',
    usage: 'Maximum lease TTL, such as "72h"; "system" uses the server default.',
  },
  options: { kind: 'map', usage: 'A key=value option of the mount; may be given several times.' },
  'passthrough-request-headers': {
    kind: 'list',
    usage: 'Request header that is passed through to the mount; may be given several times.',
  },
  'plugin-version': { kind: 'string', usage: 'Version of the plugin, as the catalog lists it.' },
  version: { kind: 'int', usage: 'Version of the engine to run, where there are several (kv: 1 or 2).' },
});

export const enableFlags = flags({
  'external-entropy-access': {
    kind: 'bool',
    usage: 'Accepted for compatibility; has no effect.',
  },
  'identity-token-key': { kind: 'string', usage: 'Unsupported: no engine uses plugin identity tokens.' },
  local: {
    kind: 'bool',
    usage: 'Mark the mount as local: it is replicated to DR secondaries, but not to performance secondaries.',
  },
  path: { kind: 'string', usage: 'Mount path. The default is the type.' },
  'plugin-name': { kind: 'string', usage: 'Name of the plugin when the type is "plugin".' },
  'seal-wrap': { kind: 'bool', usage: 'Accepted for compatibility; all data is encrypted anyway.' },
});

type Configuration = FlagValues<typeof configurationFlags>;

/** The fields of `config` that are sent only when their flag was given. */
export function givenConfiguration(values: Configuration, given: ReadonlySet<string>): Record<string, Tree> {
  const config: Record<string, Tree> = {};
  for (const name of [
    'audit-non-hmac-request-keys',
    'audit-non-hmac-response-keys',
    'durability',
    'listing-visibility',
    'passthrough-request-headers',
    'allowed-response-headers',
    'plugin-version',
  ] as const) {
    if (given.has(name)) config[name.replaceAll('-', '_')] = values[name];
  }
  return config;
}

/** The options, with -version among them; null when there is none. */
export function mountOptions(values: Configuration): Tree {
  const options = new Map<string, Tree>(values.options);
  if (values.version > 0) options.set('version', String(values.version));
  return options.size === 0 ? null : options;
}

/** Builds the request body that enables a mount. `own` are the settings that differ between engines and auth methods. */
export function enableBody(
  type: string,
  values: Configuration & FlagValues<typeof enableFlags>,
  given: ReadonlySet<string>,
  own: Struct,
): Struct {
  return {
    type,
    description: values.description,
    config: {
      options: null,
      default_lease_ttl: durationText(values['default-lease-ttl']),
      max_lease_ttl: durationText(values['max-lease-ttl']),
      ...own,
      ...(values['identity-token-key'] === '' ? {} : { identity_token_key: values['identity-token-key'] }),
      ...givenConfiguration(values, given),
    },
    local: values.local,
    seal_wrap: values['seal-wrap'],
    external_entropy_access: values['external-entropy-access'],
    options: mountOptions(values),
  };
}

/** Builds the request body for a mount's `tune` endpoint from the flags. */
export function tuneBody(values: Configuration, given: ReadonlySet<string>): Struct {
  return {
    options: mountOptions(values),
    default_lease_ttl: tunedTtl(values['default-lease-ttl']),
    max_lease_ttl: tunedTtl(values['max-lease-ttl']),
    ...(given.has('description') ? { description: values.description } : {}),
    ...givenConfiguration(values, given),
  };
}

/** Formats a TTL for a tune: '' leaves it unchanged, and "system" selects the server's default. */
export function tunedTtl(milliseconds: number): string {
  if (milliseconds === 0) return '';
  return milliseconds < 0 ? 'system' : durationText(milliseconds);
}
