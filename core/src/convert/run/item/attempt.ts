/**
 * One attempt to convert one item (an entry of Vault or OpenBao): its transaction, its inputs and its findings. A part is a piece
 * of the item with its own API path, which is converted, excluded or rejected as a whole.
 *
 * Whatever a converter throws becomes a blocker: it stops the restore unless the operator excludes its path. A storage failure
 * must never be excluded, so it ends the run, even when a converter has caught it.
 */
import { type Bytes, utf8 } from '../../../base/bytes.ts';
import type { MacKey } from '../../../base/crypto.ts';
import type { Entropy, Env, Log } from '../../../base/env.ts';
import type { Pace } from '../../../base/pace.ts';
import { Refusal } from '../../../base/refusal.ts';
import { type SourceStorage, Unconvertible } from '../../source/storage.ts';
import { jsonOf, Stored } from '../../source/stored.ts';
import type { Exclusions } from '../exclusions.ts';
import type { Inputs } from '../inputs.ts';
import type { Output } from '../output/output.ts';
import { type Finding, type Findings, noFindings } from '../report.ts';
import { ItemTx } from './item-tx.ts';

export type AttemptDeps = {
  readonly env: Env;
  readonly log: Log;
  readonly seed: MacKey;
  readonly source: SourceStorage;
  readonly output: Output;
  readonly exclusions: Exclusions;
  /** Throws when the run is aborted. */
  readonly pace: Pace;
};

export class Attempt {
  readonly env: Env;
  readonly tx: ItemTx;
  readonly inputs: Inputs | undefined;
  readonly findings: Findings = noFindings();
  /**
   * The blockers for which the converter has written a substitute that grants nothing (closed items), each with the accessors of
   * the mounts that must be disabled too.
   */
  readonly substituted: Map<Finding, readonly string[]> = new Map();
  /** The source keys that were read. */
  readonly keysRead: string[] = [];
  /** The path of another closed item to which this one belongs. */
  keptWith: string | undefined;
  readonly #deps: AttemptDeps;
  #stored: Stored | undefined;
  #partsLeftOut = 0;
  #aborted: { readonly error: unknown } | undefined;

  constructor(deps: AttemptDeps, rank: string, inputs: Inputs | undefined) {
    const { env, output, seed } = deps;
    this.#deps = deps;
    this.inputs = inputs;
    this.env = { ...env, entropy: entropyOf(seed, rank) };
    this.tx = new ItemTx({ output, rank, inputs, entryBytesMax: env.entryBytesMax, abort: this.#abort });
  }

  /** Runs `work`. If it fails, undoes its writes and returns the reason. */
  async failureOf(work: () => Promise<void>): Promise<string | undefined> {
    const { findings } = this;
    const [outer, converted, leftOut, notes] = [
      this.#stored,
      findings.converted,
      this.#partsLeftOut,
      findings.notes.length,
    ];
    let failure: string | undefined;
    try {
      await this.tx.savepoint(async () => {
        await work();
        // The fields of a part that is left out stay unconsumed.
        const isLeftOut =
          this.#partsLeftOut > leftOut && findings.converted === converted && !this.tx.hasWritten();
        if (outer === undefined && !isLeftOut) this.#stored?.mustBeTaken();
      });
    } catch (error) {
      findings.converted = converted;
      findings.notes.length = notes;
      failure = this.#reasonOf(error);
    }
    if (this.#aborted !== undefined) throw this.#aborted.error;
    this.#stored = outer;
    return failure;
  }

  /**
   * Converts one part unless it is excluded, and returns whether it was converted. Here and below, `path` is relative to the
   * root, and begins with the path `namespace`.
   */
  async part(path: string, namespace: string, work: () => Promise<void>): Promise<boolean> {
    if (this.findings.converted > 0) await this.#deps.pace().catch(this.#abort);
    if (!this.isExcluded(path, namespace)) {
      const failure = await this.failureOf(work);
      if (failure === undefined) {
        this.findings.converted += 1;
        return true;
      }
      this.findings.blockers.push([path, failure]);
    }
    this.#partsLeftOut += 1;
    return false;
  }

  /** Records a blocker for which the converter has written a substitute. */
  close(finding: Finding, accessors: readonly string[] = []): void {
    this.findings.blockers.push(finding);
    this.substituted.set(finding, accessors);
  }

  isExcluded(path: string, namespace: string): boolean {
    const value = this.#deps.exclusions.find(path, namespace);
    if (value !== undefined) this.findings.excluded.push(value);
    return value !== undefined;
  }

  /** Returns the item's entry as JSON. Every field that is set must have been read when the current `failureOf` ends. */
  stored(value: Bytes): Stored {
    this.#stored ??= new Stored(jsonOf(value));
    return this.#stored;
  }

  read(entry: { value(): Bytes }): Bytes {
    try {
      return entry.value();
    } catch (error) {
      return this.#unreadable(error);
    }
  }

  /** Returns the source's storage below `prefix`. Its reads are recorded as inputs. */
  sourceAt(prefix: string): SourceStorage {
    return {
      get: (key) => {
        this.inputs?.add('source', prefix + key);
        this.keysRead.push(prefix + key);
        return this.#deps.source.get(prefix + key).catch(this.#unreadable);
      },
      list: (folder) => {
        this.inputs?.add('source', prefix + folder);
        return this.#deps.source.list(prefix + folder).catch(this.#unreadable);
      },
    };
  }

  readonly #abort = (error: unknown): never => {
    this.#aborted ??= { error };
    throw error;
  };

  readonly #unreadable = (error: unknown): never => {
    if (!(error instanceof Unconvertible)) this.#abort(error);
    // Convert it again in every run: key shares can make a sealed namespace readable without changing any entry.
    this.inputs?.addUntracked();
    throw error;
  };

  /** Returns the reason to report. Only expected errors keep their message, because others may quote stored values. */
  #reasonOf(error: unknown): string {
    if (error instanceof Unconvertible || error instanceof Refusal) return error.message;
    const { name, message, stack = '' } = error instanceof Error ? error : new Error();
    const frames = stack.slice(stack.indexOf(message) + message.length).trim();
    this.#deps.log.write('debug', 'an entry could not be converted', { error: name, frames });
    return `its entry has an unexpected form (${name})`;
  }
}

/**
 * Returns the entropy of the item at `rank`, its position in the run. It is HMAC-SHA-256 in counter mode, under a secret of the
 * new barrier. An item gets the same bytes in every run, so a salt or an ID that it generates is stable. They are not for nonces:
 * the output is encrypted with the server's own entropy.
 */
function entropyOf(seed: MacKey, rank: string): Entropy {
  let counter = 0;
  return {
    bytes(length) {
      const bytes = new Uint8Array(length);
      for (let at = 0; at < length;) {
        const block = seed.mac(utf8(`${counter++} ${rank}`));
        bytes.set(block.subarray(0, length - at), at);
        at += block.length;
      }
      return bytes;
    },
  };
}
