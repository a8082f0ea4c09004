import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Epoch } from '../storage/ledger/ledger.ts';
import type { BackupFile } from './file-name.ts';
import { type Ancestry, currentBranch, deletable, ownFiles } from './history.ts';

const lineage = '7a470de8';
const FIRST: Epoch = { counter: 1, id: '1'.repeat(32), clusterId: 'a', fromIndex: 1, fromHash: '', time: 0 };
const A: Ancestry = { lineage, epochs: [FIRST] };

/** A cluster that begins a branch after the WAL entry 20 of `A`. */
function successor(branch: NonNullable<Epoch['branch']>, clusterId: string, time: number): Ancestry {
  return {
    lineage,
    epochs: [
      FIRST,
      { ...FIRST, counter: 2, id: clusterId.repeat(32), clusterId, fromIndex: 21, time, branch },
    ],
  };
}

function file(writer: Ancestry, name: string, time: number, to: string, from?: string): BackupFile {
  return { name, bytes: 1, lineage, branch: currentBranch(writer), time, from, to };
}

const COMMON = [file(A, 'old', 10, '10.a'), file(A, 'step', 20, '20.a', '10.a'), file(A, 'full', 20, '20.a')];
const names = (files: readonly BackupFile[]) => files.map(({ name }) => name);

/** What `cluster` deletes at `now` if all of its history has expired but the last file. */
function deleted(
  cluster: Ancestry,
  files: readonly BackupFile[],
  now: number,
  members: readonly string[] = [],
) {
  const expired = ownFiles(files, cluster).slice(0, -1);
  return names(
    deletable(files, expired, { ...cluster, settings: { retain: 1, interval: 100 }, now, members }),
  );
}

test('the files of a former primary stay with all they need, later with the least, and go when it has rejoined', () => {
  const b = successor('failover', 'b', 30);
  const files = [...COMMON, file(A, 'rival', 40, '25.a', '20.a'), file(b, 'own', 50, '30.b')];
  assert.deepEqual(deleted(b, files, 60), []);
  assert.deepEqual(deleted(b, files, 1000), ['old', 'step']);
  assert.deepEqual(deleted(b, files, 60, ['b', 'a']), ['old', 'step', 'full', 'rival']);
});

test('a copy leaves the files of its original for their whole retention time, and a departed cluster for ever', () => {
  const [copy, departed] = [successor('copy', 'c', 30), successor('departure', 'd', 30)];
  const files = (cluster: Ancestry) => [...COMMON, file(cluster, 'own', 50, '30.c')];
  assert.deepEqual(deleted(copy, files(copy), 60), []);
  assert.deepEqual(deleted(copy, files(copy), 1000), ['old', 'step', 'full']);
  assert.deepEqual(deleted(departed, files(departed), 1000, ['d', 'a']), []);
});

test('a copy of a time before a failover has the later files too, unless two clusters served then', () => {
  const copy = successor('copy', 'c', 90);
  const promoted = file(successor('failover', 'b', 30), 'promoted', 50, '30.b', '20.a');
  assert.equal(names(ownFiles([...COMMON, promoted], copy)).at(-1), 'promoted');
  const rival = file(A, 'rival', 40, '25.a', '20.a');
  assert.equal(names(ownFiles([...COMMON, rival, promoted], copy)).at(-1), 'rival');
});
