/** How a cluster identifies itself to a peer. */

export type Identity = {
  /** The ID of its replication set. */
  readonly setId: string;
  readonly clusterId: string;
  readonly clusterName?: string | undefined;
  /** Random for each process, so that two clones of one cluster differ in it. */
  readonly instanceId: string;
  readonly software: string;
  /** The Vault version that its clients see. */
  readonly apiLevel?: string | undefined;
  readonly apiAddress: string;
  readonly clusterAddresses: readonly string[];
};
