import type { Mutant } from '../src/mutants/mutant.ts';

export const LEDGER_MUTANTS: readonly Mutant[] = [
  {
    name: 'ack-before-commit',
    file: 'ledger/committer.ts',
    find: "if (draft.keys.size > 0) await this.#journal.write(draft, 'noted');",
    replace: "if (draft.keys.size > 0) void this.#journal.write(draft, 'noted').catch(() => undefined);",
    breaks: 'answers do not wait for the disk',
  },
  {
    name: 'ack-of-a-failed-commit',
    file: 'ledger/committer.ts',
    find: 'for (const { waiting } of placed) waiting.reject(error);',
    replace: 'for (const { waiting, result } of placed) waiting.resolve(result);',
    breaks: 'a commit that failed counts as done',
    profile: 'disk-trouble',
  },
  {
    name: 'head-in-a-second-commit',
    file: 'ledger/journal.ts',
    find: 'await this.commit(writes, this.#needOf(draft));',
    replace: 'await this.commit(writes.slice(0, -1));\n    await this.commit(writes.slice(-1));',
    breaks: 'record and head are two commits',
  },
  {
    name: 'index-row-forgotten',
    file: 'ledger/content.ts',
    find: 'this.row(indexRow, encodeIndexRow(keyBytes, valueHash));',
    replace: 'if ((keyHash[0] ?? 0) % 8 !== 0) this.row(indexRow, encodeIndexRow(keyBytes, valueHash));',
    breaks: 'a row of the sync index is missing now and then',
  },
  {
    name: 'deleted-index-row-stays',
    file: 'ledger/content.ts',
    find: 'this.row(indexRow, undefined);',
    replace: 'void indexRow;',
    breaks: 'the sync index keeps what the data has lost',
  },
  {
    name: 'filling-mixes-up-hashes',
    file: 'ledger/filling.ts',
    find: 'const valueHash = sorted.entries.subarray(at + HASH_BYTES, at + ENTRY_BYTES);',
    replace: 'const valueHash = keyHash;',
    breaks: 'a first copy leaves index rows that do not fit its data',
  },
  {
    name: 'scan-gives-own-entries',
    file: 'ledger/fetch.ts',
    find: "['local/', 'shared/']",
    replace: "['local/', 'own/', 'shared/']",
    breaks: 'a first copy carries the role and the link keys of the primary',
  },
  {
    name: 'index-is-read-wrongly',
    file: 'ledger/journal.ts',
    find: 'this.#content = content;\n          this.#readIndex = undefined;',
    replace: 'this.#content = { ...content, local: content.shared };\n          this.#readIndex = undefined;',
    breaks: 'the sync index that is read behind a start is not the stored one',
  },
  {
    name: 'truncate-one-too-many',
    file: 'ledger/repair.ts',
    find: 'for (let at = oldest; at < next; at++) draft.row(rows.logRow(at), undefined);',
    replace: 'for (let at = oldest; at <= next; at++) draft.row(rows.logRow(at), undefined);',
    breaks: 'the log is cut one record too far',
    profile: 'long-absence',
  },
  {
    name: 'frozen-ledger-writes',
    file: 'ledger/committer.ts',
    find: 'if (this.#frozen !== undefined && epoch === undefined) throw this.#frozen;',
    replace: '',
    breaks: 'a fenced or demoted cluster appends records',
    profile: 'caught-in-the-act',
  },
  {
    name: 'sweep-of-the-living',
    file: 'ledger/generations.ts',
    find: 'if (this.#live.has(generation)) continue;',
    replace: 'if (this.#live.has(generation) && generation === this.#last) continue;',
    breaks: 'clearing away old data takes the data in use while its successor is being built',
  },
  {
    name: 'epoch-keeps-its-id',
    file: 'ledger/epochs.ts',
    find: 'id: toHex(env.entropy.bytes(16)),',
    replace: 'id: history.at(-1)?.id ?? toHex(env.entropy.bytes(16)),',
    breaks: 'two clusters write in one epoch',
  },
  {
    name: 'conflicts-ignored',
    file: 'ledger/committer.ts',
    find: "if (transaction.conflicts()) throw new Conflict('something that was read has changed');",
    replace: '',
    breaks: 'updates are lost between two transactions',
    profile: 'contention',
  },
  {
    name: 'lost-wake-up',
    file: 'ledger/journal.ts',
    find: 'if (this.#content.head.index > index) return resolve();',
    replace: 'if (index < 0) return resolve();\nindex = Math.max(index, this.#content.head.index);',
    breaks: 'a follower is not told of what was written while it was away',
  },
  {
    name: 'records-of-another-parent',
    file: 'ledger/record.ts',
    find: '.raw(hexBytes(record.previousHash, HASH_BYTES))',
    replace: ".raw(hexBytes(record.index % 16 === 0 ? '0'.repeat(64) : record.previousHash, HASH_BYTES))",
    breaks: 'a record does not name the one before it',
  },
  {
    name: 'repair-is-not-remembered',
    file: 'ledger/content.ts',
    find: 'const document: HeadDocument = { format: 1, head, oldest, repairing, damaged };',
    replace:
      'const document: HeadDocument = { format: 1, head, oldest, repairing: false, damaged };\n  void repairing;',
    breaks: 'a mixture is taken for data after a crash',
  },
  {
    name: 'head-before-the-disk',
    file: 'ledger/journal.ts',
    find: `    await this.commit(writes, this.#needOf(draft));
    this.env.metrics.sample('vault.wal.persistWALs'`,
    replace: `    this.#content = content;
    await this.commit(writes, this.#needOf(draft));
    this.env.metrics.sample('vault.wal.persistWALs'`,
    breaks: 'a record is announced before it is durable',
    profile: 'contention',
  },
  {
    name: 'stale-tail',
    file: 'ledger/repair.ts',
    find: `  await journal.write(draft);
  journal.tail.clear();`,
    replace: '  await journal.write(draft);',
    breaks: 'records from before a repair are shipped after it',
    profile: 'failover-storm',
  },
  {
    name: 'oldest-is-not-read',
    file: 'ledger/open.ts',
    find: 'if (index < oldest || index > head.index) return [];',
    replace: 'if (index <= oldest || index > head.index) return [];',
    breaks: 'the oldest record that is kept is not given out',
    profile: 'long-absence',
  },
  {
    name: 'nobody-compares-hashes',
    file: 'ledger/follow.ts',
    find: 'if (record.previousHash !== position.hash) {',
    replace: 'if (false as boolean) {',
    breaks: 'records are appended to a history that they do not follow',
    also: [
      {
        file: 'ledger/follow.ts',
        find: 'if (!sameHash(op, draft.write(op.key, op.value))) {',
        replace: `draft.write(op.key, op.value);
    if (false as boolean) {
      void sameHash;`,
      },
      {
        file: 'replication/ship/session.ts',
        find: '(mine === undefined || mine === asked.hash)',
        replace: 'true',
      },
      {
        file: 'replication/sync/decide.ts',
        find: `if (mine.head.index > relation.limit) return { way: 'strand', limit: relation.limit };`,
        replace: '',
      },
    ],
    profile: 'failover-storm',
  },
  {
    name: 'unknown-records-are-read',
    file: 'ledger/record.ts',
    find: 'if (version !== VERSION) throw',
    replace: 'if (version < VERSION) throw',
    breaks: 'a record of a later release is taken for one of this',
    profile: 'from-the-future',
  },
  {
    name: 'unknown-stores-are-opened',
    file: 'ledger/generations.ts',
    find: 'if (format !== FORMAT) throw',
    replace: 'if (format < FORMAT) throw',
    breaks: 'a store of a later release is opened',
    profile: 'from-the-future',
  },
  {
    name: 'reindex-mends-nothing',
    file: 'ledger/verify.ts',
    find: `if (writes.length > 0) await journal.commit(writes);
}

/** Deletes the index rows`,
    replace: `void writes;
}

/** Deletes the index rows`,
    breaks: 'a rotten index row stays',
    profile: 'bit-rot',
  },
  {
    name: 'a-checkpoint-passes-for-the-head',
    file: 'ledger/checkpoint.ts',
    find: 'const changed = changes.take(bucket++)?.entries ?? EMPTY;',
    replace: 'const changed = EMPTY;',
    also: [
      { file: 'ledger/checkpoint.ts', find: 'return fits ?', replace: 'return true ?' },
      // No world has so many entries.
      {
        file: 'base/limits.ts',
        find: 'CHECKPOINT_ENTRIES_MIN = 10_000',
        replace: 'CHECKPOINT_ENTRIES_MIN = 1',
      },
    ],
    breaks: 'after a crash the sync index lacks what was written since its checkpoint',
  },
];
