/**
 * The in-memory seal state of a process. It outlives the `Vault` instances of a cluster node, which are replaced at each
 * step-down.
 */
import type { Bytes } from '../../base/bytes.ts';
import { SealChecks } from './seal-checks.ts';
import { SealGauges } from './seal-gauges.ts';
import type { SealedShares } from './sealed-shares.ts';

/** A quorum's consent to store the root key under other seals. A restart forgets it, and the storage is then unchanged. */
export type MigrationApproval = {
  /** The seals that were enabled when it was given, as `targetOf` names them. */
  readonly target: string;
  /**
   * Set for a migration from strict recovery keys, which cannot decrypt the root key, to Shamir: the entries that make the same
   * shares unseal keys.
   */
  readonly unsealing?: SealedShares;
};

export class SealMemory {
  readonly checks: SealChecks = new SealChecks();
  readonly gauges: SealGauges = new SealGauges();
  /** Whether an operator has sealed the node, which then does not unseal by itself. */
  sealedByOperator = false;
  /** Recovery keys decrypted the root key, and no seal has done so since. */
  recovered = false;
  /** Submitted to this standby node during a restore. They unseal it once the data is replaced. */
  readonly restoreShares: Bytes[] = [];
  /** The encrypted public key of the shares, derived from the last quorum, if the seal configuration lacks it. */
  sealingKey: string | undefined;
  approval: MigrationApproval | undefined;
  /** When this process committed a migration, ms since 1970. */
  migratedAt: number | undefined;
}
