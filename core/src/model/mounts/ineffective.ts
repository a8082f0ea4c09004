/** Warnings about mount settings that have no effect. Vault's clients send them, so only a restriction is refused. */

import { isSetIn } from '@holdfast/api/unsupported-fields';
import { isRestriction, refuseMisspelled } from '../../base/misspelling.ts';
import { noEffect } from '../../base/no-effect.ts';
import { badRequest } from '../../base/refusal.ts';
import type { MountEntry } from './mount.ts';
import type { MountTable } from './table.ts';

const READ_FROM_CONFIG: readonly string[] = [
  'allowed_response_headers',
  'audit_non_hmac_request_keys',
  'audit_non_hmac_response_keys',
  'default_lease_ttl',
  'durability',
  'force_no_cache',
  'listing_visibility',
  'max_lease_ttl',
  'passthrough_request_headers',
  'plugin_name',
  'plugin_version',
  'user_lockout_config',
];

/** What clients send for `token_type` and `identity_token_key` when the user has not set them. */
const UNSET = { defaults: ['default-service', 'default'] };

/** Vault's guides list these for a PKI mount, which reads the first and always sends the others. */
const PKI_REQUEST_HEADERS = ['if-modified-since'];
const PKI_RESPONSE_HEADERS = ['last-modified', 'link', 'location', 'replay-nonce'];

/** Warnings about the fields of a new mount's `config` that nothing reads. Throws Refusal 400 for a restriction among them. */
export function ignoredInConfig(
  config: Readonly<Record<string, unknown>>,
  table: MountTable,
): readonly string[] {
  const isRead = (name: string) =>
    READ_FROM_CONFIG.includes(name) || (name === 'token_type' && table === 'auth');
  const ignored = Object.keys(config).filter((name) => !isRead(name) && isSetIn(UNSET, config[name]));
  const kind = table === 'auth' ? 'an auth method' : 'a secrets engine';
  for (const name of ignored) refuseMisspelled(name, config[name], READ_FROM_CONFIG);
  const why = `${kind} has no such setting`;
  const [lost] = noEffect('config', ignored.filter(isRestriction), why);
  if (lost !== undefined) throw badRequest(lost);
  return noEffect('config', ignored, why);
}

/** Warnings about a `plugin_name` that is ignored. Only the type `plugin` takes its name from there. */
export function ignoredPluginName(type: string, ...given: readonly unknown[]): readonly string[] {
  const isIgnored =
    type !== 'plugin' && given.some((name) => typeof name === 'string' && name !== '' && name !== type);
  return isIgnored ? ['plugin_name has no effect: the type names the plugin'] : [];
}

/** Returns warnings about the settings of `mount` that have no effect, except those that it already had `before` the change. */
export function ineffectiveSettings(mount: MountEntry, before: MountEntry | undefined): readonly string[] {
  const known = before === undefined ? [] : warningsOf(before);
  return warningsOf(mount).filter((warning) => !known.includes(warning));
}

function warningsOf(mount: MountEntry): readonly string[] {
  const flags = [
    mount.sealWrap &&
      'seal_wrap has no effect: the barrier encrypts every entry, and the seal only the root key',
    mount.externalEntropyAccess &&
      'external_entropy_access has no effect: random bytes always come from the operating system',
    mount.config.forceNoCache &&
      'force_no_cache has no effect: the cache cannot be turned off, and is never stale',
  ].filter((warning) => warning !== false);
  return mount.plugin === undefined ? [...flags, ...builtinWarnings(mount)] : flags;
}

function builtinWarnings({ type, config, options }: MountEntry): readonly string[] {
  const withoutPkiHeaders = (names: readonly string[], ofPki: readonly string[]) =>
    names.filter((name) => name !== '' && !(type === 'pki' && ofPki.includes(name.toLowerCase())));
  return [
    ...noEffect(
      'passthrough_request_headers',
      withoutPkiHeaders(config.passthroughRequestHeaders, PKI_REQUEST_HEADERS),
      'only an external plugin reads such a header',
    ),
    ...noEffect(
      'allowed_response_headers',
      withoutPkiHeaders(config.allowedResponseHeaders, PKI_RESPONSE_HEADERS),
      'a built-in backend always sends its own headers, and no others',
    ),
    ...noEffect(
      'options',
      Object.keys(options ?? {}).filter((name) => name !== 'version' && isSetIn({}, options?.[name])),
      'a built-in backend has no option but the version of kv',
    ),
  ];
}
