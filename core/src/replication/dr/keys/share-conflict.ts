/** The stored state of a lost rekey: one that this cluster has and its new primary lacks. */
import type { SealConfig } from '../../../storage/seal/seal-config.ts';
import type { Link } from '../rows.ts';

/** This cluster's latest encounter with a primary that has other key shares. */
export type ShareConflict = {
  /**
   * `open`: an operator must choose. `carried-over`: this cluster's shares were installed on the primary. `confirmed`: key
   * holders chose the primary's shares. `superseded`: the primary's shares are the newer ones, and no decision is needed.
   */
  readonly state: 'open' | 'carried-over' | 'confirmed' | 'superseded';
  /** When the state began, ms since 1970. */
  readonly time: number;
  readonly mine: SealConfig;
  readonly theirs: SealConfig;
  /** The addresses and credentials for connecting to that primary. */
  readonly link: Link;
  /** The activation token that was used to obtain `link`, so that the same command can be repeated. */
  readonly activation?: Activation | undefined;
};

/** Identifies an activation token by its replication set and its hash. */
export type Activation = { readonly setId: string; readonly sha256: string };
