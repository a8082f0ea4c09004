/** Queries one address for its state and role. No token, namespace or MFA credential is sent, and no redirect is followed. */
import { type Address, requestUrl } from '../address.ts';
import { DR_STATUS } from '../dr-status.ts';
import { TransportError } from '../errors.ts';
import { type Exchange, exchange, type TransportSettings } from '../transport.ts';
import { type Epoch, NO_EPOCH, parseEpoch } from './epochs.ts';

export type Probe =
  OpenNode | { readonly kind: 'unavailable'; readonly address: Address; readonly problem: string };

/** An unsealed node that responded to the probe. */
export type OpenNode = {
  readonly kind: 'open';
  readonly address: Address;
  /** Why it serves no clients. */
  readonly problem: string | undefined;
  readonly clusterId: string;
  readonly hasDr: boolean;
  /** The ID of its DR replication set; '' when it has none or does not report it. */
  readonly setId: string;
  readonly epoch: Epoch;
  /** The epoch that has fenced it. */
  readonly fencedBy: Epoch;
  readonly isStandby: boolean;
  readonly isPerformanceSecondary: boolean;
  /** It holds a write lease that rules out the promotion of any other cluster. */
  readonly holdsExclusiveLease: boolean;
};

export type ProbeSettings = { readonly transport: TransportSettings; readonly headers: Exchange['headers'] };

/** The fields of a JSON object from an unverified server. Any of them may be missing or have another type. */
type Fields = Readonly<Record<string, unknown>>;
type Reply = { readonly status: number; readonly body: Fields };

/** The sys/health status codes of an active node, a standby node and a performance standby node. */
const HEALTHY: readonly number[] = [200, 429, 473];

/** Probes `address`. When `signal` aborts, it resolves with what is known so far. */
export async function probe(settings: ProbeSettings, address: Address, signal: AbortSignal): Promise<Probe> {
  const unavailable = (problem: string): Probe => ({ kind: 'unavailable', address, problem });
  const health = await sendProbe(settings, address, 'sys/health', signal);
  if (health instanceof TransportError) return unavailable(signal.aborted ? 'no response' : health.reason);
  const { initialized, sealed, replication_dr_mode: mode } = health.body;
  if (initialized === false) return unavailable('not initialized');
  if (sealed === true) return unavailable('sealed');
  if (sealed !== false) return unavailable(`unexpected response from sys/health (status ${health.status})`);
  if (mode === 'bootstrapping') return unavailable('DR secondary in its initial sync');
  const hasDr = mode === 'primary' || mode === 'secondary';
  const status = hasDr ? await sendProbe(settings, address, DR_STATUS, signal) : undefined;
  return openNode(address, hasDr, health, status instanceof TransportError ? undefined : status);
}

/**
 * Builds the result from both responses. The DR status is preferred, because it comes from the active node and every release has
 * it. If a listener disables it, sys/health is used.
 */
function openNode(address: Address, hasDr: boolean, health: Reply, status: Reply | undefined): OpenNode {
  const dr = fieldsOf(status?.body['data']);
  const lease = fieldsOf(dr['write_lease']);
  const isStandby = health.body['standby'] === true;
  const isCutOff = hasDr && isStandby && (status === undefined || status.status >= 500);
  return {
    kind: 'open',
    address,
    problem: problemOf(health, dr, isCutOff),
    clusterId: idOf(health.body['cluster_id']),
    hasDr,
    setId: idOf(dr['cluster_id'] ?? health.body['replication_dr_set_id']),
    epoch: epochOf(dr['epoch'] ?? health.body['replication_dr_epoch']),
    fencedBy: epochOf(fieldsOf(dr['fenced'])['epoch']),
    isStandby,
    isPerformanceSecondary: health.body['replication_performance_mode'] === 'secondary',
    holdsExclusiveLease: lease['state'] === 'held' && lease['exclusive'] === true,
  };
}

function problemOf({ status, body }: Reply, dr: Fields, isCutOff: boolean): string | undefined {
  // After a switchover the former primary passes its health checks for a while.
  if (body['replication_dr_mode'] === 'secondary' || dr['mode'] === 'secondary') return 'DR secondary';
  if (dr['role'] === 'fenced') return 'fenced';
  if (body['write_lease_lapsed'] === true) return 'write lease lapsed';
  if (isCutOff || status === 474) return 'no active node';
  return HEALTHY.includes(status) ? undefined : `unhealthy (status ${status})`;
}

async function sendProbe(
  { transport, headers }: ProbeSettings,
  address: Address,
  path: string,
  signal: AbortSignal,
): Promise<Reply | TransportError> {
  const request: Exchange = {
    method: 'GET',
    url: requestUrl(address, path, new URLSearchParams()),
    socketPath: address.socketPath,
    headers: [['X-Vault-Request', 'true'], ...headers],
    body: undefined,
  };
  try {
    const { status, body } = await exchange(transport, request, { retries: 0, signal });
    return { status, body: parsed(body) };
  } catch (error) {
    if (error instanceof TransportError) return error;
    throw error;
  }
}

function parsed(body: string): Fields {
  try {
    return fieldsOf(JSON.parse(body));
  } catch {
    return {};
  }
}

function fieldsOf(value: unknown): Fields {
  return Object(value);
}

/** Validates an ID, because it becomes part of a file name and of messages. */
function idOf(value: unknown): string {
  return typeof value === 'string' && /^[\w-]{1,64}$/.test(value) ? value : '';
}

function epochOf(value: unknown): Epoch {
  const { counter, id } = fieldsOf(value);
  return typeof counter === 'number' ? parseEpoch(`${counter}-${idOf(id)}`) : NO_EPOCH;
}
