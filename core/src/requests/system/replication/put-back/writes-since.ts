/**
 * Determines whether clients of this cluster have written to a mount since the cluster's history diverged from that of a stranded
 * set.
 */

import type { WalReader } from '../../../../backup/wal-since.ts';
import { Mutex } from '../../../../base/mutex.ts';
import { paceOf } from '../../../../base/pace.ts';
import { familyOf, type KeyClass } from '../../../../model/logical/key-table.ts';
import { type MountEntry, uuidStem } from '../../../../model/mounts/mount.ts';
import type { LocatedStrandedSet } from '../../../../replication/operations/stranded-survey.ts';
import { walEntriesIn } from '../../../../replication/skeleton/stranded/rows.ts';
import type { LogRecord } from '../../../../storage/ledger/ledger.ts';
import type { Core } from '../../../kernel/core.ts';
import { keyTableOf } from '../../storage-keys.ts';
import { MARKS_PREFIX } from '../stranded/marks.ts';
import type { Divergence } from './reused-policies.ts';

/** Key classes that the server writes by itself, or that grant nothing. */
const INCIDENTAL: readonly KeyClass[] = ['revocation', 'index', 'ephemeral'];

type Search = { readonly reader: WalReader | undefined; isFound: boolean };

export class WritesSince {
  readonly #core: Core;
  readonly #stranded: LocatedStrandedSet;
  readonly #reading = new Mutex();
  readonly #searches = new Map<string, Search>();

  constructor(core: Core, stranded: LocatedStrandedSet) {
    this.#core = core;
    this.#stranded = stranded;
  }

  /**
   * Whether clients may have written to the mount, up to the present. True also if the WAL and the backups are incomplete. What
   * put-back has written does not count.
   */
  mayInclude(mount: MountEntry): Promise<boolean> {
    return this.#reading.run(async () => {
      const search = this.#searches.get(mount.uuid) ?? (await this.#begin(mount));
      this.#searches.set(mount.uuid, search);
      if (search.reader === undefined || search.isFound) return true;
      const isKnown = await this.#core.backups.walSince(search.reader);
      search.isFound ||= !isKnown;
      return search.isFound;
    });
  }

  async #begin(mount: MountEntry): Promise<Search> {
    const table = keyTableOf(this.#core.backends, mount);
    const pace = paceOf(this.#core.env);
    const isWrite = ({ key, value }: LogRecord['ops'][number]) => {
      const [, , uuid = '', ...below] = key.split('/');
      if (value === undefined || uuidStem(uuid) !== uuidStem(mount.uuid)) return false;
      const family = familyOf(table, below.join('/'));
      return family === undefined || !INCIDENTAL.includes(family.class);
    };
    const divergence = divergenceOf(this.#core, this.#stranded);
    const position = await divergence.position();
    const search: Search = {
      isFound: false,
      reader: position && {
        position,
        async take(record) {
          await pace();
          if (!divergence.isReturn(record)) search.isFound ||= record.ops.some(isWrite);
        },
        useKeyring: () => undefined,
        rewind: () => undefined,
      },
    };
    return search;
  }
}

/**
 * Returns the WAL position and the time at which a stranded set diverged from this cluster, and a test for the WAL entries that
 * put its writes back.
 */
export function divergenceOf({ barrier }: Core, { set, rows }: LocatedStrandedSet): Required<Divergence> {
  // The former primary may have made its first lost write after the promotion.
  const promotion = barrier.ledger.epochs().find(({ counter }) => counter > set.head.epoch.counter);
  return {
    async position() {
      // The first WAL entry of any other set does not continue this cluster's WAL.
      if (!set.complete || set.cause === 'performance') return undefined;
      const { done, value: first } = await walEntriesIn(rows, set).next();
      return done ? undefined : { index: first.index - 1, hash: first.previousHash };
    },
    time: Math.min(set.records > 0 ? set.firstTime : set.kept, promotion?.time ?? set.kept),
    isReturn: ({ ops }) => ops.some(({ key }) => key.startsWith(`${MARKS_PREFIX}${set.id}/`)),
  };
}
