/**
 * Detects policy names that this cluster has reused since a point in its history. Users, roles and groups refer to policies by
 * name. So one that is put back or recovered from before that point could get a new policy that was never meant for it. Editing a
 * policy does not count as reuse.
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

/** The point at which the history of the restored users, roles or groups diverges from this cluster's. */
export type Divergence = {
  /** Undefined if this cluster's WAL does not continue from that point. */
  readonly position: () => Promise<WalPoint | undefined>;
  /** ms since 1970. Without the WAL, each policy that was written since then counts as created. */
  readonly time: number;
  /** Whether a WAL entry puts back a write of the other history. */
  readonly isReturn?: (record: LogRecord) => boolean;
};

/** Returns the policy that had this name in the other history, if it is known. */
type FormerPolicyLookup = (name: string) => Promise<PolicyEntry | undefined>;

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
   * Looks among `names`, in the namespace of `tx`, for a policy that was created since the divergence and allows more than the
   * former policy of that name. Returns a message about the first one, or undefined.
   */
  async among(
    tx: ReadTx,
    names: Iterable<string>,
    formerPolicy: FormerPolicyLookup,
  ): Promise<string | undefined> {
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
      const then = await formerPolicy(name);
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

/** Adds the policies that match any glob among the names. A token role can list globs. */
async function expanded(tx: ReadTx, given: Iterable<string>): Promise<ReadonlySet<string>> {
  const names = [...given];
  const globs = names.filter((name) => name.includes('*'));
  const matching = globs.length > 0 ? (await listPolicies(tx)).filter((name) => matchesAny(globs, name)) : [];
  return new Set([...names, ...matching]);
}
