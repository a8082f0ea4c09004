/** The stored state of a lost rekey: one that this cluster has and its new primary lacks. */
import type { SealConfig } from '../../../storage/seal/seal-config.ts';
import type { Link } from '../rows.ts';

/** This cluster's latest encounter with a primary that has other key shares. */
export type ShareConflict = {
  /** `superseded`: the primary's shares are the newer ones, and no operator decision is needed. */
  readonly state: 'open' | 'carried-over' | 'confirmed' | 'superseded';
  /** When the state began, ms since 1970. */
  readonly time: number;
  readonly mine: SealConfig;
  readonly theirs: SealConfig;
  readonly link: Link;
  /** The activation that was spent on `link`, so that the same command can be repeated. */
  readonly activation?: Activation | undefined;
};

export type Activation = { readonly setId: string; readonly sha256: string };
