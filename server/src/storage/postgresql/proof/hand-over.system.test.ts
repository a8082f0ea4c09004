/** The ledger over a database, while its writers depose each other. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { text, utf8 } from '@holdfast/core/base/bytes';
import { FencedError } from '@holdfast/core/storage/engine/engine';
import { Conflict } from '@holdfast/core/storage/ledger/ledger';
import { followLedger, openLedger } from '@holdfast/core/storage/ledger/open';
import type { StandbyLedger } from '@holdfast/core/storage/ledger/standby-ledger';
import { dice } from '@holdfast/core/storage/ledger/testing/world';
import { systemEnv } from '../../../testing/system-env.ts';
import { databaseConfig, PostgresqlServer } from '../../testing/postgresql-server.ts';
import { openPostgresqlEngine } from '../open.ts';

const WRITERS = 3;
const TAKEOVERS = 15;
const WRITES = 12;

test('writers that depose each other in the middle of their commits leave a whole index, and every write', async (t) => {
  await using server = await PostgresqlServer.start();
  const config = databaseConfig(server.url());
  const stored = new Map<string, string>();
  let deposed = 0;
  const random = dice(systemEnv());

  const write = async (ledger: StandbyLedger, name: string): Promise<void> => {
    try {
      await tryToWrite(ledger, name);
    } catch (error) {
      if (!(error instanceof Conflict)) throw error;
      await write(ledger, name);
    }
  };
  const tryToWrite = async (ledger: StandbyLedger, name: string): Promise<void> => {
    const tx = ledger.begin();
    // What another writer stored is read through the index of this one.
    await tx.get(`shared/${random(20)}`);
    tx.put(`shared/${name}`, utf8(name));
    tx.put(`shared/${random(20)}`, utf8(name));
    await ledger.commit(tx);
    stored.set(`shared/${name}`, name);
  };

  const runWriter = async (id: number): Promise<void> => {
    const engine = await openPostgresqlEngine(config);
    // After a failure an open engine would keep the process alive.
    t.after(() => engine.close());
    let ledger = await followLedger(engine, systemEnv(`writer ${id}`));
    for (let round = 0; round < TAKEOVERS; round++) {
      try {
        await ledger.write(await engine.acquire());
        await Promise.all(Array.from({ length: WRITES }, (_, at) => write(ledger, `${id}-${round}-${at}`)));
      } catch (error) {
        if (!(error instanceof FencedError)) throw error;
        deposed += 1;
      }
      engine.retreat();
      const seen = ledger.seen();
      await ledger.close();
      ledger = await followLedger(engine, systemEnv(`writer ${id} ${round}`), seen);
    }
    await ledger.close();
  };
  await Promise.all(Array.from({ length: WRITERS }, (_, id) => runWriter(id)));
  assert.ok(deposed > 0 && stored.size > 0, `${deposed} times deposed, ${stored.size} writes`);

  const engine = await openPostgresqlEngine(config);
  const ledger = await openLedger(engine, await engine.acquire(), systemEnv('after'));
  assert.deepEqual((await ledger.verify()).corrupted, []);
  const tx = ledger.begin();
  for (const [key, value] of stored) assert.equal(text((await tx.get(key)) ?? utf8('')), value);
  await ledger.close();
  await engine.close();
});
