/** The mounts to which clients of this cluster have written since it diverged from a stranded set. */

import type { WalReader } from '../../../../backup/wal-since.ts';
import { Mutex } from '../../../../base/mutex.ts';
import { paceOf } from '../../../../base/pace.ts';
import { familyOf, type KeyClass } from '../../../../model/logical/key-table.ts';
import { type MountEntry, uuidStem } from '../../../../model/mounts/mount.ts';
import type { KeptSet } from '../../../../replication/operations/stranded-survey.ts';
import { walEntriesIn } from '../../../../replication/skeleton/stranded/rows.ts';
import type { LogRecord } from '../../../../storage/ledger/ledger.ts';
import type { Core } from '../../../kernel/core.ts';
import { keyTableOf } from '../../storage-keys.ts';
import { MARKS_PREFIX } from '../stranded/marks.ts';

/** The server writes these by itself, or they give nobody anything. */
const INCIDENTAL: readonly KeyClass[] = ['revocation', 'index', 'ephemeral'];

type Search = { readonly reader: WalReader | undefined; isFound: boolean };

export class WritesSince {
  readonly #core: Core;
  readonly #kept: KeptSet;
  readonly #reading = new Mutex();
  readonly #searches = new Map<string, Search>();

  constructor(core: Core, kept: KeptSet) {
    this.#core = core;
    this.#kept = kept;
  }

  /** Up to the present. True also when the WAL and the backups cannot tell. What put-back has written does not count. */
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
    const { set, rows } = this.#kept;
    const table = keyTableOf(this.#core.backends, mount);
    const pace = paceOf(this.#core.env);
    const isWrite = ({ key, value }: LogRecord['ops'][number]) => {
      const [, , uuid = '', ...below] = key.split('/');
      if (value === undefined || uuidStem(uuid) !== uuidStem(mount.uuid)) return false;
      const family = familyOf(table, below.join('/'));
      return family === undefined || !INCIDENTAL.includes(family.class);
    };
    // The first WAL entry of any other set does not continue this cluster's WAL.
    const first =
      set.complete && set.cause !== 'performance' ? await walEntriesIn(rows, set).next() : undefined;
    const search: Search = {
      isFound: false,
      reader:
        first?.done === false
          ? {
              position: { index: first.value.index - 1, hash: first.value.previousHash },
              async take({ ops }) {
                await pace();
                if (!ops.some(({ key }) => key.startsWith(`${MARKS_PREFIX}${set.id}/`)))
                  search.isFound ||= ops.some(isWrite);
              },
              useKeyring: () => undefined,
              rewind: () => undefined,
            }
          : undefined,
    };
    return search;
  }
}
