/** The identity and the addresses that this cluster gives its peers. */
import { assert } from '../../base/assert.ts';
import { toHex } from '../../base/bytes.ts';
import { SECONDARY_ADDRESSES_MAX } from '../../base/limits.ts';
import { dialAddress } from '../link/enroll/address.ts';
import type { Identity } from '../link/identity.ts';
import { buildOf } from '../link/program.ts';
import type { ReplicationDeps } from './deps.ts';
import type { RoleStore } from './role-store.ts';
import type { Peer } from './rows.ts';

export class LocalCluster {
  readonly #deps: ReplicationDeps;
  readonly #store: Pick<RoleStore, 'row'>;
  /** Distinguishes this process from a clone of it. */
  readonly #instanceId: string;

  constructor(deps: ReplicationDeps, store: Pick<RoleStore, 'row'>) {
    this.#deps = deps;
    this.#store = store;
    this.#instanceId = toHex(deps.env.entropy.bytes(16));
  }

  identity(setId: string): Identity {
    const { config } = this.#deps;
    const known = this.#deps.identity();
    assert(known !== undefined, 'replication runs only on an unsealed cluster');
    const siteAddresses = () => this.#siteAddresses();
    return {
      setId,
      clusterId: known.clusterId,
      clusterName: known.clusterName,
      instanceId: this.#instanceId,
      software: buildOf(config),
      apiLevel: config.apiLevel,
      apiAddress: config.apiAddress,
      // Computed on each call, because nodes join and leave while a role runs.
      get clusterAddresses() {
        return siteAddresses();
      },
    };
  }

  /**
   * What secondaries dial: `primary_cluster_addr` first, then the site's addresses. The first may be a load balancer that leads
   * to whichever cluster is the primary, so a former primary can be reached only at the others.
   */
  addresses(): Pick<Peer, 'apiAddress' | 'clusterAddresses'> {
    const row = this.#store.row();
    const configured = row.mode === 'primary' ? dialAddress(row.primaryClusterAddr) : undefined;
    const addresses = new Set([...(configured === undefined ? [] : [configured]), ...this.#siteAddresses()]);
    return { apiAddress: this.#deps.config.apiAddress, clusterAddresses: [...addresses] };
  }

  /**
   * `site_addr` alone, because the nodes' names then mean nothing at another site, or lead to its own pods. Without it this node
   * comes first, and peers try the others when one of them has become the active node.
   */
  #siteAddresses(): readonly string[] {
    const { config, otherAddresses } = this.#deps;
    const { siteAddress, clusterAddress } = config;
    const all = (siteAddress ? [siteAddress] : [clusterAddress, ...(otherAddresses?.() ?? [])]).map(
      dialAddress,
    );
    const known = new Set(all.filter((address) => address !== undefined));
    return [...known].slice(0, SECONDARY_ADDRESSES_MAX - 1);
  }
}
