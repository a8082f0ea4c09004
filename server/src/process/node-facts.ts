/** The settings and certificates with which this node runs, for the doctor. Its files may have changed since. */
import { X509Certificate } from 'node:crypto';
import { isIP } from 'node:net';
import { PUBLIC_NAME } from '@holdfast/api/doctor/report';
import { pem, pemBlocks } from '@holdfast/api/pem';
import { ENTRY_BYTES_MAX } from '@holdfast/core/base/limits';
import { goDuration } from '@holdfast/core/base/time';
import type { NodeFacts } from '@holdfast/core/replication/operations/deps';
import { isLoopback } from '../config/address.ts';
import type { HookConfig } from '../config/hook-stanza.ts';
import type { ListenerConfig } from '../config/listener-stanza.ts';
import { sealFacts } from '../config/seal-stanza.ts';
import type { ServerConfig } from '../config/server-config.ts';
import { multiplierOf } from '../config/storage-stanza.ts';
import { readCredentials } from '../hooks/webhook.ts';
import type { HttpSettings } from '../http/http-server.ts';
import { VAULT_API_LEVEL } from '../release.ts';

type Value = string | number | boolean | undefined | readonly Value[];
type Values = Readonly<Record<string, Value>>;

/**
 * Collects the settings, the certificates' validity, and whether they cover the node's addresses. A setting's scope says which
 * nodes should agree on it: those of one cluster, or of the whole deployment.
 */
export function nodeFacts(config: ServerConfig, listeners: readonly HttpSettings[]): NodeFacts {
  const chains = listeners.flatMap(({ config: { address }, tls }) => {
    const blocks = pemBlocks(String(tls?.cert ?? ''));
    const [leaf, ...issuers] = blocks.map(({ label, base64 }) => new X509Certificate(pem(label, base64)));
    return leaf === undefined
      ? []
      : [{ address, leaf, issuer: issuers.find((one) => leaf.checkIssued(one)) ?? leaf }];
  });
  const rows = (values: Values, scope: 'cluster' | 'deployment', isSecret = false) =>
    Object.entries(values).map(([name, value]) => ({ name, scope, value: textOf(value), isSecret }));
  return {
    settings: [
      ...rows({ ...ofDeployment(config), ...ofListeners(config) }, 'deployment'),
      ...rows(ofCluster(config), 'cluster'),
      ...rows(secretsOf(config), 'cluster', true),
    ],
    certificates: chains.map(({ address, leaf, issuer }) => ({
      listener: address,
      validFrom: leaf.validFromDate.getTime(),
      validUntil: Math.min(leaf.validToDate.getTime(), issuer.validToDate.getTime()),
    })),
    names: Object.entries({ api_addr: config.apiAddr, [PUBLIC_NAME]: config.publicAddr }).flatMap(
      ([setting, address]) => {
        const url = URL.parse(address ?? '');
        if (url?.protocol !== 'https:' || chains.length === 0) return [];
        const host = url.hostname.replace(/^\[|\]$/g, '');
        // Go clients ignore the common name.
        const isCovered = chains.some(({ leaf }) =>
          isIP(host) ? leaf.checkIP(host) : leaf.checkHost(host, { subject: 'never' }),
        );
        return [{ setting, host, isCovered }];
      },
    ),
  };
}

/** Formats a value for comparison. Lists are sorted, because their order does not matter. */
function textOf(value: Value): string {
  if (typeof value !== 'object') return String(value ?? 'unset');
  return [...new Set(value.map(textOf))].sort().join(', ') || 'empty';
}

/** The settings whose difference clients or operators would notice after a failover. */
function ofDeployment(config: ServerConfig): Values {
  const { replication, hooks = [], userLockout } = config;
  const { safety } = replication;
  const fence = safety.writeLease;
  return {
    public_addr: config.publicAddr,
    max_entry_size: config.entryBytesMax ?? ENTRY_BYTES_MAX,
    default_lease_ttl: goDuration(config.defaultLeaseTtlMs),
    max_lease_ttl: goDuration(config.maxLeaseTtlMs),
    default_max_request_duration: goDuration(config.defaultMaxRequestMs),
    vault_api_level: config.apiLevel ?? VAULT_API_LEVEL,
    ui: config.ui,
    strict_parsing: config.strictParsing === true,
    raw_storage_endpoint: config.rawStorageEndpoint,
    enable_unauthenticated_access: config.unauthenticatedAccess,
    allow_server_credentials_in_namespaces: config.sharesCredentials,
    user_lockout: userLockout.disabled
      ? 'disabled'
      : Object.entries(userLockout.stanzas).map(([type, stanza]) => `${type} ${JSON.stringify(stanza)}`),
    'replication.durability': safety.durability,
    'replication.durability_timeout': goDuration(safety.durabilityTimeoutMs),
    'replication.suspend_on_promotion': safety.suspendOnPromotion,
    'replication.lease_grace': goDuration(safety.leaseGraceMs),
    'replication.token_grace': safety.tokenGrace,
    'replication.switchover_overlap': goDuration(safety.overlapMs),
    'replication.switchover_forwarding': goDuration(safety.forwardingMs),
    'replication.allow_forwarding_via_header': replication.forwardsViaHeader === true,
    fence:
      fence &&
      `require_secondaries=${fence.secondaries} ttl=${goDuration(fence.ttlMs)} stop_reads=${fence.stopsReads === true}`,
    hooks: hooks.map(({ type, name, events }) => `${type} "${name}" (${textOf(events)})`),
  };
}

/**
 * The settings of the API listeners. Loopback and metrics-only listeners are left out if there are others, because nodes may
 * differ in those.
 */
function ofListeners({ listeners }: ServerConfig): Values {
  const api = listeners.filter(({ endpoint, metrics }) => endpoint.type === 'tcp' && metrics !== 'alone');
  const remote = api.filter(({ endpoint }) => endpoint.type === 'tcp' && !isLoopback(endpoint.host));
  const each = (read: (listener: ListenerConfig) => Value) => (remote.length > 0 ? remote : api).map(read);
  return {
    'listener.tls_min_version': each(({ tls }) => tls?.minVersion ?? 'no TLS'),
    'listener.tls_require_and_verify_client_cert': each(({ tls }) => tls?.clientCaFile !== undefined),
    'listener.disable_replication_status_endpoints': each((one) => one.statusEndpointsDisabled),
    'listener.redact_*': each((one) => one.redacted),
    'listener.unauthenticated_metrics_access': each((one) => one.unauthenticatedMetrics),
    'listener.require_request_header': each((one) => one.requireRequestHeader),
    'listener.max_request_size': each((one) => one.requestBytesMax),
    'listener.proxy_protocol_behavior': each(({ raw }) => raw['proxy_protocol_behavior']?.toString()),
    'listener.x_forwarded_for_authorized_addrs': each(({ forwardedFor }) => forwardedFor && 'set'),
  };
}

function ofCluster(config: ServerConfig): Values {
  const seal = sealFacts(config.seals).map(
    ([label, value]) => `${label}: ${value.replace(/\/\/[^/]*@/, '//')}`,
  );
  return {
    cluster_name: config.clusterName,
    site_addr: config.siteAddr,
    seal: seal.join(', ') || 'shamir',
    performance_multiplier: multiplierOf(config.storage),
    disable_performance_standby: !config.performanceStandby,
    'replication.logshipper_buffer_size': config.replication.logRetainedBytesMax,
    'replication.sync_bytes_per_second': config.replication.syncBytesPerSecond,
  };
}

/** The URL of a webhook is often a credential itself. */
function secretsOf({ hooks = [] }: ServerConfig): Values {
  return Object.fromEntries(
    hooks.flatMap((hook) => [
      [`target of the hook "${hook.name}"`, hook.type === 'http' ? hook.url : hook.program],
      [`secret of the hook "${hook.name}"`, signingKeyOf(hook)],
    ]),
  );
}

function signingKeyOf(hook: HookConfig): string | undefined {
  try {
    return hook.type === 'http' ? readCredentials(hook).key.toString('hex') : undefined;
  } catch {
    return 'unreadable';
  }
}
