/**
 * The data that leases and tokens store for their plugin (docs/formats/plugins.md). It has the form in which Vault stores it, so
 * those that Vault issued need no conversion.
 */
import { isObject, objectOf } from '@holdfast/api/values';
import { DURATION_MS_MAX } from '../../base/limits.ts';
import type {
  PluginAlias,
  PluginAuth,
  PluginLabels,
  PluginLease,
  PluginRequest,
  PluginSecret,
} from '../../base/plugins.ts';
import type { Json } from '../../model/logical/request.ts';
import type { TokenEntry } from '../../model/tokens/token.ts';

const NS_PER_MS = 1e6;

/** Clamps a plugin's duration to the supported range. */
export function boundedMs(ms = 0): number {
  return ms > 0 ? Math.min(Math.ceil(ms), DURATION_MS_MAX) : 0;
}

/** Converts a plugin's secret to the data that its lease stores. `path` is the request path within the namespace. */
export function storedSecret(path: string, secret: PluginSecret, data: Json | undefined): Json {
  return { path, data, secret: { ...storedLease(secret.lease), internal_data: secret.internal } };
}

/** Converts a lease's stored data to the fields of a renewal or revocation request. `mountPath` is relative to the namespace. */
export function secretIn(internal: Json, mountPath: string): Pick<PluginRequest, 'path' | 'data' | 'secret'> {
  const [path, secret] = [textOf(internal['path']), objectOf(internal['secret'])];
  return {
    // The SDK finds the secret by its type, so a mount that has moved can do without the path.
    path: path.startsWith(mountPath) ? path.slice(mountPath.length) : '',
    data: objectOf(internal['data']),
    secret: { lease: leaseIn(secret), internal: objectOf(secret['internal_data']) },
  };
}

/** Converts a plugin's login response to the data that its token stores. */
export function storedLogin(auth: PluginAuth, role: string | undefined): Json {
  return {
    role,
    auth: {
      ...storedLease(auth.lease),
      internal_data: auth.internal,
      metadata: auth.metadata,
      no_default_policy: auth.noDefaultPolicy,
      period: boundedMs(auth.periodMs) * NS_PER_MS,
      alias: auth.alias && storedAlias(auth.alias),
      group_aliases: auth.groupAliases?.map(storedAlias),
    },
  };
}

/** Rebuilds the plugin's login response from a token, for a renewal. */
export function authOf(
  token: TokenEntry,
  mount: Pick<PluginAlias, 'mountType' | 'mountAccessor'>,
): PluginAuth {
  const auth = objectOf(objectOf(token.internal)['auth']);
  const { alias, group_aliases: groups } = auth;
  const lease = leaseIn(auth);
  return {
    lease: { ...lease, ttlMs: lease.ttlMs || token.creationTtlMs, issuedAt: token.creationTime },
    internal: objectOf(auth['internal_data']),
    displayName: token.displayName,
    policies: token.policies,
    tokenPolicies: token.policies,
    noDefaultPolicy: auth['no_default_policy'] === true,
    metadata: labelsOf(auth['metadata']),
    accessor: token.accessor,
    periodMs: msOf(auth['period']),
    explicitMaxTtlMs: token.explicitMaxTtlMs,
    numUses: token.numUses,
    entityId: token.entityId,
    alias: isObject(alias) ? { ...aliasIn(alias), ...mount } : undefined,
    groupAliases: Array.isArray(groups) ? groups.filter(isObject).map(aliasIn) : [],
    boundCidrs: token.boundCidrs,
    tokenType: token.type,
  };
}

/** Returns the role that a token logged in with. A token imported from Vault has it only in its metadata. */
export function roleOfToken({
  internal,
  metadata,
}: Pick<TokenEntry, 'internal' | 'metadata'>): string | undefined {
  const { role } = objectOf(internal);
  return typeof role === 'string' ? role : metadata['role'];
}

function storedLease({ ttlMs, maxTtlMs, renewable }: PluginLease = {}): Json {
  return { lease: boundedMs(ttlMs) * NS_PER_MS, max_ttl: boundedMs(maxTtlMs) * NS_PER_MS, renewable };
}

function leaseIn({ lease, max_ttl: max, renewable }: Json): PluginLease {
  return { ttlMs: msOf(lease), maxTtlMs: msOf(max), renewable: renewable === true };
}

function storedAlias({ name, metadata, customMetadata }: PluginAlias): Json {
  return { name, metadata, custom_metadata: customMetadata };
}

function aliasIn({ name, metadata, custom_metadata: custom }: Json): PluginAlias {
  return { name: textOf(name), metadata: labelsOf(metadata), customMetadata: labelsOf(custom) };
}

function msOf(ns: unknown): number {
  return typeof ns === 'number' ? boundedMs(Math.round(ns / NS_PER_MS)) : 0;
}

function textOf(value: unknown): string {
  return typeof value === 'string' ? value : '';
}

function labelsOf(value: unknown): PluginLabels {
  return Object.fromEntries(Object.entries(objectOf(value)).map(([name, text]) => [name, textOf(text)]));
}
