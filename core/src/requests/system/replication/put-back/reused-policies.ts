/**
 * Policies that this cluster has created since a point in its history. A user, role or group names its policies, so one that returns
 * from before that point would get a policy that was never meant for it. A policy that was only edited is still the same.
 */

import { matchesAny } from '@holdfast/api/glob';
import type { WalReader } from '../../../../backup/wal-since.ts';
import { Mutex } from '../../../../base/mutex.ts';
import { type Pace, paceOf } from '../../../../base/pace.ts';
import { Refusal } from '../../../../base/refusal.ts';
import { mayAllowMore } from '../../../../model/policy/grants.ts';
import {
  getPolicy,
  listPolicies,
  POLICY_PREFIX,
  type PolicyEntry,
  sameSettings,
} from '../../../../model/policy/policies.ts';
import type { WalPoint } from '../../../../replication/dr/restores.ts';
import { logicalKey, storedKey } from '../../../../storage/barrier/namespace-view.ts';
import type { ReadTx } from '../../../../storage/barrier/store.ts';
import type { LogRecord } from '../../../../storage/ledger/ledger.ts';
import type { Core } from '../../../kernel/core.ts';

/** Where the history of the returning logins leaves that of this cluster. */
export type Divergence = {
  /** Undefined when this cluster's WAL does not continue it. */
  readonly position: () => Promise<WalPoint | undefined>;
  /** ms since 1970. Without the WAL, each policy that was written since then counts as created. */
  readonly time: number;
  /** Whether a WAL entry brings back a write of that history. */
  readonly isReturn?: (record: LogRecord) => boolean;
};

/** The policy that a name meant in that history, as far as it is known. */
type Meant = (name: string) => Promise<PolicyEntry | undefined>;

export class ReusedPolicies {
  readonly #core: Core;
  readonly #divergence: Divergence;
  readonly #pace: Pace;
  readonly #reading = new Mutex();
  /** The storage keys of the created policies. */
  readonly #created = new Set<string>();
  #reader: WalReader | undefined;
  #isKnown = true;

  constructor(core: Core, divergence: Divergence) {
    this.#core = core;
    this.#divergence = divergence;
    this.#pace = paceOf(core.env);
  }

  /**
   * Names a policy among `names`, in the namespace of `tx`, that was created since the divergence and allows more than the name
   * meant before. See `ReturningData.lacks`.
   */
  async among(tx: ReadTx, names: Iterable<string>, meant: Meant): Promise<string | undefined> {
    for (const given of await expanded(tx, names)) {
      await this.#pace();
      const here = await getPolicy(tx, given);
      // Nobody can delete or create `default`.
      if (here === undefined || here.name === 'default') continue;
      const { name, text, modified = '' } = here;
      const isKnown = await this.#read();
      const isCreated = isKnown
        ? this.#created.has(storedKey(tx.namespace, POLICY_PREFIX + name))
        : Date.parse(modified) >= this.#divergence.time;
      if (!isCreated) continue;
      const then = await meant(name);
      const allowed = then && sameSettings(here, then) ? then.policy : '';
      if (text !== allowed && (await mayAllowMore(text, allowed, this.#pace)).length > 0)
        return `it would get the policy "${name}", which this cluster ${isKnown ? 'has' : 'may have'} created since${then ? ' with other rules' : ''}`;
    }
    return undefined;
  }

  /** Reads the history up to the present. False if the WAL and the backups are incomplete. */
  #read(): Promise<boolean> {
    return this.#reading.run(async () => {
      if (!this.#isKnown) return false;
      this.#reader ??= this.#readerAt(await this.#divergence.position());
      const isRead =
        this.#reader &&
        (await this.#core.backups.walSince(this.#reader).catch((error: unknown) => {
          if (!(error instanceof Refusal)) throw error;
        }));
      this.#isKnown &&= isRead === true;
      return this.#isKnown;
    });
  }

  #readerAt(position: WalPoint | undefined): WalReader | undefined {
    const take = async (record: LogRecord) => {
      await this.#pace();
      const written = record.ops.filter(
        ({ key, value }) => value !== undefined && (logicalKey(key)?.key ?? key).startsWith(POLICY_PREFIX),
      );
      const isReturn = written.length > 0 && this.#divergence.isReturn?.(record);
      for (const { key, was } of written) {
        if (isReturn) this.#created.delete(key);
        else if (was === undefined) this.#created.add(key);
      }
    };
    const rewind = () => {
      this.#isKnown = false;
    };
    return position && { position, take, useKeyring: () => undefined, rewind };
  }
}

/** A token role also names policies by a glob. */
async function expanded(tx: ReadTx, given: Iterable<string>): Promise<ReadonlySet<string>> {
  const names = [...given];
  const globs = names.filter((name) => name.includes('*'));
  const matching = globs.length > 0 ? (await listPolicies(tx)).filter((name) => matchesAny(globs, name)) : [];
  return new Set([...names, ...matching]);
}
