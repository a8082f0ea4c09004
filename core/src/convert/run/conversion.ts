/**
 * The interface that converts Vault or OpenBao data (the source) to Holdfast entries, as a restore and a warm standby use it. A
 * blocker is an entry that cannot be converted, and stops the restore.
 */
import type { ConversionReport } from '@holdfast/api/conversion-report';
import type { Bytes } from '../../base/bytes.ts';
import type { Env, Signal } from '../../base/env.ts';
import type { CoreConfig } from '../../requests/kernel/core.ts';
import type { BarrierControl } from '../../storage/barrier/barrier.ts';
import type { Tx } from '../../storage/barrier/store.ts';
import type { StorageEngine } from '../../storage/engine/engine.ts';
import type { Ledger } from '../../storage/ledger/ledger.ts';
import type { OpenSource } from '../source/open-source.ts';
import type { TargetPlugins } from './plugins.ts';

export type ConvertedSource = Pick<OpenSource, 'get' | 'list' | 'scan' | 'termKeys' | 'product' | 'entries'>;

export type ConversionDeps = {
  readonly env: Env;
  readonly config: CoreConfig;
  /** Empty scratch storage that accepts any rows. It gets only ciphertext, and the caller discards it. */
  readonly scratch: StorageEngine;
  /** Whether `convert` is called more than once. Recording the inputs of each item costs time and space. */
  readonly isIncremental: boolean;
  /** The unsealed barrier of a ledger that an earlier conversion has filled. Generated values, such as salts, are then the same. */
  readonly continues?: Pick<BarrierControl, 'lineageMac'> | undefined;
};

export type ProgressOptions = {
  readonly signal: Signal;
  /** Called often with the number of entries that are done. */
  readonly progress?: ((entries: number) => void) | undefined;
};

export type ConversionInput = ProgressOptions & {
  readonly source: ConvertedSource;
  /** ms since 1970. */
  readonly takenAt: number;
  /** The values of `-exclude`. */
  readonly exclude: readonly string[];
  /**
   * Whether what cannot be converted is kept in a form that grants nothing, and reported as `closed`, and is no blocker. The same
   * in every call.
   */
  readonly keepsClosed?: boolean;
  readonly plugins?: TargetPlugins;
  /** Whether a token or cubbyhole entry that cannot be converted is reported as `skipped`, and is no blocker. */
  readonly skipsDispensable?: boolean;
  /** The source keys that were added, changed or deleted since the last call. Without it, every item is converted. */
  readonly changed?: AsyncIterable<string> | Iterable<string> | undefined;
};

export type FillOptions = ProgressOptions & {
  readonly rootKey: Bytes;
  /** The cluster ID of the first epoch; a random one by default. */
  readonly clusterId?: string | undefined;
  /** Runs in the first transaction of the new data, for the entries of the seal and those below `own/`. */
  readonly extra: (tx: Tx) => Promise<void>;
};

/** Plaintext; undefined deletes. */
export type Difference = { readonly key: string; readonly value: Bytes | undefined };

/**
 * A conversion and its output. Calls are serialized. The output can be used only after a `convert` that has ended without
 * blockers.
 */
export interface Conversion {
  /**
   * Converts the source. Bad data gives blockers. It throws only if it is aborted or a storage fails, and the next call catches
   * up.
   */
  convert(input: ConversionInput): Promise<ConversionReport>;
  /** One entry of the output, also after blockers. */
  get(key: string): Promise<Bytes | undefined>;
  /** Makes `staged`, which is new, a complete ledger with a new keyring under `rootKey`. The caller adopts it. */
  fill(staged: Ledger, options: FillOptions): Promise<void>;
  /** What has changed in the output since `markApplied`, in pages of a transaction's size. */
  differences(signal: Signal): AsyncIterable<readonly Difference[]>;
  /**
   * Yields the writes that make the replicated entries of `barrier` equal to the output. The seal's entries, the keyring, the
   * epochs and what `isKept` are left out. A page may be committed before the next one is read.
   */
  differencesFrom(
    barrier: BarrierControl,
    isKept: (key: string) => boolean,
    signal: Signal,
  ): AsyncIterable<readonly Difference[]>;
  /** Records that the caller's ledger now equals the output, by `fill` or by differences. */
  markApplied(): Promise<void>;
  /** Forgets the keys of the output. */
  close(): Promise<void>;
}
