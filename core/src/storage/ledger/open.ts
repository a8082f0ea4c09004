/** Opens the ledger of a storage engine: as its only writer, or as one of the nodes that share it. */

import type { FencingToken, RowEngine, StorageEngine } from '../engine/engine.ts';
import { emptyContent } from './content.ts';
import { EngineLedger } from './engine-ledger.ts';
import type { LedgerEnv } from './env.ts';
import { Generations } from './layout/generations.ts';
import { layoutOf } from './layout/layout-of.ts';
import { RowLayout } from './layout/row-layout.ts';
import type { Ledger } from './ledger.ts';
import { SharedLedger } from './shared-ledger.ts';
import type { LastKnownState, StandbyLedger } from './standby-ledger.ts';
import { StateMachine } from './state-machine.ts';

/**
 * Opens the ledger that `engine` holds, or a new one when it is empty. `fence` comes from the engine's `acquire`. Throws Fault
 * when what is stored cannot be trusted: a row that points to the others is damaged or of an unknown format. Damaged data alone
 * does not stop it: the log says so, reads of damaged entries fail, and `verify` names them. WAL entries that a secondary had
 * received but not yet applied are applied first.
 */
export async function openLedger(
  engine: StorageEngine,
  fence: FencingToken,
  env: LedgerEnv,
): Promise<Ledger> {
  const generations = new Generations(layoutOf(engine), fence, env);
  const current = await generations.open();
  const ledger = new EngineLedger(new StateMachine(engine, fence, env, current), generations);
  await ledger.recover(current);
  return ledger.parts;
}

/**
 * Opens the ledger of `engine` while another node may be writing it. `seen` is this node's state when it closed its last ledger
 * over the same store. It avoids reading the whole index, and lets the node put back what the store has lost since.
 */
export async function followLedger(
  engine: RowEngine,
  env: LedgerEnv,
  seen?: LastKnownState,
): Promise<StandbyLedger> {
  const content = seen?.content ?? emptyContent(0, env.crypto.sha256);
  const layout = new RowLayout(engine);
  const machine = new StateMachine(engine, undefined, env, {
    content,
    index: layout.indexOf(content.rows, env),
  });
  for (const record of seen?.tail.all() ?? []) machine.tail.push(record);
  const ledger = new SharedLedger(machine, new Generations(layout, undefined, env), seen);
  await ledger.follow();
  return ledger.forVault();
}
