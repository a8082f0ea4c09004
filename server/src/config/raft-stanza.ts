/** The settings of `storage "raft"` that concern its cluster. */
import { certificatesPem } from '@holdfast/api/pem';
import { messageOf } from '@holdfast/api/values';
import { AUTO_JOIN_DEFAULTS, type JoinTarget, type JoinTls } from '@holdfast/core/model/ha/join-target';
import { parseAutoJoin } from '../raft/discovery/auto-join.ts';
import { type BlockReader, UNRESOLVED } from './block-reader.ts';
import type { Findings, Positioned, SourcePosition } from './findings.ts';

export type RaftSettings = {
  readonly retryJoin: readonly JoinTarget[];
  /** `retry_join_as_non_voter`. */
  readonly nonVoter: boolean;
  /** From 1 to 10. Undefined when it is not set, like the two intervals. */
  readonly performanceMultiplier: number | undefined;
  readonly reconcileIntervalMs: number | undefined;
  readonly updateIntervalMs: number | undefined;
  /** `autopilot_upgrade_version` and `autopilot_redundancy_zone`; '' when they are not set. */
  readonly upgradeVersion: string;
  readonly zone: string;
};

export const RAFT_DEFAULTS: RaftSettings = {
  retryJoin: [],
  nonVoter: false,
  performanceMultiplier: undefined,
  reconcileIntervalMs: undefined,
  updateIntervalMs: undefined,
  upgradeVersion: '',
  zone: '',
};

const MULTIPLIER_MAX = 10;
const SELF_TUNING = 'the storage engine tunes itself';

const IGNORED: Readonly<Record<string, string>> = {
  autopilot: 'use "operator raft autopilot set-config", as in Vault',
  setNodeId: 'it is a value of the Helm chart',
  trailing_logs: SELF_TUNING,
  snapshot_threshold: SELF_TUNING,
  snapshot_interval: SELF_TUNING,
  max_mount_and_namespace_table_entry_size: 'the mount table is stored in several entries',
  raft_wal: SELF_TUNING,
  wal_write_verification: SELF_TUNING,
  raft_log_verifier_enabled: SELF_TUNING,
  raft_log_verification_interval: SELF_TUNING,
  backend_type: SELF_TUNING,
  doNotStoreLatestState: SELF_TUNING,
};

export function readRaft(reader: BlockReader): RaftSettings {
  for (const [setting, why] of Object.entries(IGNORED)) reader.ignored(setting, why);
  const retryJoin = reader.blocksOrJson('retry_join').flatMap(({ body, place }) => {
    const block = reader.inner(body, ' in "retry_join"');
    const target = readTarget(block, place);
    block.finish();
    return target ?? [];
  });
  return {
    retryJoin,
    nonVoter: reader.bool('retry_join_as_non_voter')?.value ?? false,
    performanceMultiplier: reader.int('performance_multiplier', 0, MULTIPLIER_MAX)?.value || undefined,
    reconcileIntervalMs: reader.duration('autopilot_reconcile_interval')?.value || undefined,
    updateIntervalMs: reader.duration('autopilot_update_interval')?.value || undefined,
    upgradeVersion: reader.string('autopilot_upgrade_version')?.value.trim() ?? '',
    zone: reader.string('autopilot_redundancy_zone')?.value.trim() ?? '',
  };
}

/** The origin of an API address, or undefined if the text is not one. */
export function leaderOrigin(text: string): string | undefined {
  const url = URL.parse(text.trim());
  if (url === null || (url.protocol !== 'http:' && url.protocol !== 'https:')) return undefined;
  return url.username + url.password === '' ? url.origin : undefined;
}

function readTarget(block: BlockReader, place: SourcePosition): JoinTarget | undefined {
  const { findings } = block;
  const address = block.given('leader_api_addr');
  const query = block.secret('auto_join');
  const scheme = block.choice('auto_join_scheme', ['http', 'https', ''])?.value || AUTO_JOIN_DEFAULTS.scheme;
  const port = block.int('auto_join_port', 0, 65_535)?.value || AUTO_JOIN_DEFAULTS.port;
  const tls = readTls(block, place);
  if (query !== undefined && address === undefined) {
    // A member of a cluster must start without the secret, whose absence is already reported.
    return query.value !== UNRESOLVED && isValidQuery(query, findings)
      ? { kind: 'discovery', query: query.value, scheme, port, tls }
      : undefined;
  }
  if (address === undefined || query !== undefined) {
    findings.problem(place, '"retry_join" needs exactly one of "leader_api_addr" and "auto_join"');
    return undefined;
  }
  const origin = leaderOrigin(address.value);
  if (origin !== undefined) return { kind: 'address', address: origin, tls };
  findings.problem(address.place, '"leader_api_addr" must be a URL such as "https://vault-1:8200"');
  return undefined;
}

function isValidQuery(query: Positioned<string>, findings: Findings): boolean {
  try {
    parseAutoJoin(query.value);
    return true;
  } catch (error) {
    findings.problem(query.place, `"auto_join": ${messageOf(error)}`);
    return false;
  }
}

function readTls(block: BlockReader, place: SourcePosition): JoinTls {
  const text = (name: string) => block.given(name)?.value ?? '';
  const certificate = (name: string) => inlineCertificate(name, block.given(name), block.findings);
  const tls = {
    serverName: text('leader_tls_servername').trim(),
    caCert: certificate('leader_ca_cert'),
    clientCert: certificate('leader_client_cert'),
    clientKey: block.secret('leader_client_key')?.value ?? '',
    caCertFile: text('leader_ca_cert_file'),
    clientCertFile: text('leader_client_cert_file'),
    clientKeyFile: text('leader_client_key_file'),
  };
  if ((tls.clientCert + tls.clientCertFile === '') !== (tls.clientKey + tls.clientKeyFile === '')) {
    block.findings.problem(place, '"retry_join" needs both a client certificate and its key, or neither');
  }
  return tls;
}

function inlineCertificate(name: string, given: Positioned<string> | undefined, findings: Findings): string {
  if (given !== undefined && certificatesPem(given.value) === '') {
    findings.problem(given.place, `"${name}" must be a PEM certificate; for a path use "${name}_file"`);
  }
  return given?.value ?? '';
}
