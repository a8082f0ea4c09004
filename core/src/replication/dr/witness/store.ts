/**
 * The witness: a linearizable store at a third site, with one record for each replication set. It needs no clock.
 * `server/src/witness` implements it for etcd, PostgreSQL and S3.
 *
 * A call that throws has an unknown outcome: a swap may have taken effect, or may still do so.
 */
import type { Signal } from '../../../base/env.ts';

/** The deadline of a call. It allows for a new TLS connection to another continent, and a write there. */
export const CALL_MS_MAX = 3000;

/** A version is opaque. No value is ever written twice, so a hash of the value will do. */
export type Versioned = { readonly value: string; readonly version: string };

export interface WitnessStore {
  /** The label of the `witness` block. */
  readonly type: string;
  /** The witness's location as shown to operators, without credentials. Two sites may reach one witness at different locations. */
  readonly location: string;
  /** Reads a record; undefined if it does not exist. A name consists of letters, digits and hyphens. */
  read(name: string, signal: Signal): Promise<Versioned | undefined>;
  /**
   * Writes `value` if the record has the version `expected`, or if there is none and none is expected. Resolves with the new
   * version, or with undefined when it certainly wrote nothing because of a conflict.
   */
  swap(
    name: string,
    expected: string | undefined,
    value: string,
    signal: Signal,
  ): Promise<string | undefined>;
  /** Deletes a record. Only the probe uses it. */
  remove?(name: string, signal: Signal): Promise<void>;
}
