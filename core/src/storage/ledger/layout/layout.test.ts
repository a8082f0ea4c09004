import assert from 'node:assert/strict';
import { test } from 'node:test';
import { testEnv } from '../../../base/testing/env.ts';
import type { EmbeddedEngine, RowEngine, StorageEngine } from '../../engine/engine.ts';
import { memoryEngine } from '../../engine/memory.ts';
import { VolumeDisk } from '../../engine/testing/memory-volume.ts';
import type { StorageFollower } from '../apply/from-shared-storage.ts';
import type { Content } from '../content.ts';
import type { FolderEngine } from '../folder/engine.ts';
import { openFolderEngine } from '../folder/testing/store.ts';
import type { IndexRows } from '../merkle/index-rows.ts';
import type { Generation } from '../merkle/index-store.ts';
import type { storedTrie } from '../merkle/trie.ts';
import { type followLedger, openLedger } from '../open.ts';
import type { IndexPages } from '../pages/index-pages.ts';
import type { LastKnownState } from '../standby-ledger.ts';
import type { StateMachine } from '../state-machine.ts';
import { write } from '../testing/world.ts';
import { RowKeys } from './rows.ts';

type Fits<Given, Wanted> = [Given] extends [Wanted] ? true : false;
type Accepted<Result extends true> = Result;
type Refused<Result extends false> = Result;

type Followed = Parameters<typeof followLedger>[0];
type Read = ConstructorParameters<typeof StorageFollower>[0];
type PagedContent = StateMachine<IndexPages>['content'];

/** The compiler runs this test: neither pages nor a trie that has any reach a store of rows. */
export type PagesStayInTheirStore = [
  Accepted<Fits<RowEngine, Followed>>,
  Refused<Fits<FolderEngine, Followed>>,
  Refused<Fits<StorageEngine, Followed>>,
  Refused<Fits<RowEngine, EmbeddedEngine>>,
  Accepted<Fits<StateMachine<IndexRows>, Read>>,
  Refused<Fits<StateMachine<IndexPages>, Read>>,
  Refused<Fits<StateMachine, Read>>,
  Accepted<Fits<StateMachine<IndexRows>['content'], LastKnownState['content']>>,
  Refused<Fits<PagedContent, LastKnownState['content']>>,
  Refused<Fits<Content, LastKnownState['content']>>,
  Refused<Fits<ReturnType<typeof storedTrie>, LastKnownState['content']['shared']>>,
  Refused<Fits<{ content: PagedContent; index: IndexRows }, Generation<IndexRows>>>,
  Refused<
    Fits<ReturnType<StateMachine<IndexPages>['draft']>, Parameters<StateMachine<IndexRows>['write']>[0]>
  >,
];

test('the engine decides between index rows and pages', async () => {
  const env = testEnv();
  const found = [];
  for (const engine of [memoryEngine(), await openFolderEngine(new VolumeDisk(), env)]) {
    const ledger = await openLedger(engine, await engine.acquire(), env);
    await write(ledger, { 'local/a': '1' });
    await ledger.compact();
    const rows = new RowKeys(1);
    const indexRows = await engine.range({ from: rows.index('local'), to: rows.index('shared'), limit: 9 });
    found.push([indexRows.length, ledger.trie('local').backing, ledger.fileCopies() !== undefined]);
  }
  assert.deepEqual(found, [
    [1, 'memory', false],
    [0, 'pages', true],
  ]);
});
