/**
 * A node's state according to sys/health, which needs no token. The connection may be unverified, so no text from the response is
 * kept.
 */
import { hostOf, onHostOf } from './doctor/report.ts';
import { objectOf, undefinedOnError } from './values.ts';

const UNFIT = ['audit', 'commits', 'storage', 'disk', 'witness', 'secondary', 'primary'] as const;
const SEAL_STATES = ['waiting', 'sealed-by-operator', 'migration', 'misconfigured'] as const;

/** The faults that `sys/health?faults=true` can list. Each is the code of a condition. */
export const NODE_FAULTS = [
  'etcd-corrupt',
  'size-limit',
  'seal',
  'hook',
  'certificate',
  'performance-fenced',
  'performance-link',
  'audit',
  'writes-refused',
  'writes-lost',
  'requests',
  'not-ready',
  'backup',
  'public-address',
  'load-balancer',
  'certificate-expired',
] as const;

export type NodeFault = (typeof NODE_FAULTS)[number];

export type NodeHealth = {
  readonly api_address: string;
  readonly state:
    | 'active'
    | 'standby'
    | 'no-active-node'
    | 'no-quorum'
    | 'no-storage'
    | 'sealed'
    | 'not-joined'
    | 'down';
  /** The role of its cluster. Only an active or standby node knows it. */
  readonly role?: 'primary' | 'secondary' | 'fenced' | 'out-of-service' | 'disabled';
  readonly cluster_id?: string;
  /** The ID of its DR replication set. */
  readonly set_id?: string;
  readonly epoch?: number;
  readonly raft?: true;
  readonly unfit?: (typeof UNFIT)[number];
  readonly damaged?: true;
  readonly isolated?: true;
  /** The cluster, or some imported mounts, are a copy of another cluster. */
  readonly copy?: true;
  /** It became that copy by leaving its replication set. */
  readonly left_set?: true;
  readonly exported?: true;
  readonly faults?: readonly NodeFault[];
  /** Why a node with an auto seal is sealed. */
  readonly seal_state?: (typeof SEAL_STATES)[number];
};

type Fields = Readonly<Record<string, unknown>>;

/** Parses a sys/health response. Without a response, or with the error page of a proxy, the node is down. */
export function nodeHealthOf(api_address: string, status = 0, body = ''): NodeHealth {
  const health = objectOf(undefinedOnError(() => JSON.parse(body)));
  const state = stateOf(status, health);
  const faults = health['faults'];
  const [id, setId] = [health['cluster_id'], health['replication_dr_set_id']];
  const epoch: unknown = Object(health['replication_dr_epoch']).counter;
  const unfit = UNFIT.find((cause) => cause === Object(health['unfit']).cause);
  const seal_state = SEAL_STATES.find((known) => known === health['seal_state']);
  return {
    api_address,
    state,
    ...(isUp({ state }) && { role: roleOf(status, health) }),
    ...(isId(id) && { cluster_id: id }),
    ...(isId(setId) && { set_id: setId }),
    ...(typeof epoch === 'number' && { epoch }),
    ...('removed_from_cluster' in health && { raft: true }),
    ...(unfit && { unfit }),
    ...(health['storage_damaged'] === true && { damaged: true }),
    ...(health['isolated_copy'] === true && { isolated: true }),
    ...('copy' in health && { copy: true }),
    ...(health['left_replication_set'] === true && { left_set: true }),
    ...(health['exported'] === true && { exported: true }),
    ...(Array.isArray(faults) && { faults: NODE_FAULTS.filter((fault) => faults.includes(fault)) }),
    ...(seal_state && { seal_state }),
  };
}

export function isUp({ state }: Pick<NodeHealth, 'state'>): boolean {
  return state === 'active' || state === 'standby';
}

/**
 * Derives the API addresses of a cluster's nodes. Clusters exchange only the cluster addresses of their nodes. The API addresses
 * follow from those if each node has its own host, and the one known API address is on one of them. Otherwise the result is
 * empty, because a wrong guess would look like a dead node.
 */
export function apiAddressesOf(apiAddress: string, clusterAddresses: readonly string[]): readonly string[] {
  if (clusterAddresses.length === 1) return [apiAddress];
  const hosts = new Set(clusterAddresses.map(hostOf));
  return hosts.size === clusterAddresses.length && hosts.has(hostOf(apiAddress))
    ? clusterAddresses.map((address) => onHostOf(address, apiAddress)).sort()
    : [];
}

function isId(value: unknown): value is string {
  return typeof value === 'string' && /^[\w-]{1,64}$/.test(value);
}

function stateOf(status: number, health: Fields): NodeHealth['state'] {
  const problem = health['storage_problem'];
  if (typeof health['sealed'] !== 'boolean') return 'down';
  // A node that starts without a quorum is sealed too, and no key would help.
  if (typeof problem === 'string')
    return health['storage_problem_code'] === 'no-quorum' ? 'no-quorum' : 'no-storage';
  if (health['initialized'] === false || health['removed_from_cluster'] === true) return 'not-joined';
  if (health['sealed']) return 'sealed';
  if (status === 474 || health['ha_connection_healthy'] === false) return 'no-active-node';
  return health['standby'] === true ? 'standby' : 'active';
}

function roleOf(status: number, health: Fields): NonNullable<NodeHealth['role']> {
  const mode = health['replication_dr_mode'];
  if (mode !== 'primary') return mode === 'disabled' ? mode : 'secondary';
  if (health['write_lease_lapsed'] === true) return 'out-of-service';
  return status === 503 ? 'fenced' : 'primary';
}
