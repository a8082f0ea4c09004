/**
 * The response of sys/replication/dr/lost-rekey and of its two commands. A lost rekey is a rekey of this cluster that a failover
 * did not replicate. Before rejoining, an operator either carries it over to the new primary, or confirms that the primary's key
 * shares are available.
 */
export type LostRekey = {
  /** `superseded`: the primary's key shares are newer than this cluster's, so nobody has to choose. */
  readonly state: 'none' | 'open' | 'carried-over' | 'confirmed' | 'superseded';
  readonly summary: string;
  /** Name of the cluster that this one was to follow. */
  readonly primary: string | null;
  /** RFC 3339; null is unknown. */
  readonly rekey_time: string | null;
  readonly can_carry_over: boolean;
  /** The number of the primary's key shares submitted so far for a confirmation. */
  readonly progress: number;
  readonly required: number;
};
