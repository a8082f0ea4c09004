/** The `recover` command, and the repair of a secondary whose stored data is damaged. Both restart the current role. */
import { SHIP_BYTES_MAX } from '../../../base/limits.ts';
import { orAborted } from '../../../base/scope.ts';
import type { Response } from '../../../model/logical/request.ts';
import { DamagedData } from '../../../storage/engine/engine.ts';
import type { Ledger } from '../../../storage/ledger/ledger.ts';
import { accepted } from '../../skeleton/commands.ts';
import { WARNING } from '../../skeleton/texts.ts';
import type { Dr } from '../dr.ts';

/** Closes every connection, clears errors and starts the role again. */
export async function recover(dr: Dr): Promise<Response> {
  await dr.roles.restart();
  return accepted(WARNING.recover);
}

/**
 * Rebuilds the Merkle index from the data as it is, so that the next sync finds every damaged, missing or surplus entry. Until
 * that sync has ended the data counts as a partial sync. Returns false if there is no primary to repair from, or the index could
 * not be built.
 */
export async function repairFromPrimary(dr: Dr): Promise<boolean> {
  const { ledger } = dr.deps.barrier;
  if (!(await isReadable(ledger))) return false;
  return dr.roles.command(async (change) => {
    const row = dr.state.row();
    if (row.mode !== 'secondary' || row.link === undefined) return false;
    await change({
      transition: 'merkle-check',
      async commit() {
        await ledger.beginRepair();
        await orAborted(
          ledger.reindex(() => undefined),
          dr.state.signal(),
        );
      },
    });
    return true;
  });
}

async function isReadable(ledger: Ledger): Promise<boolean> {
  try {
    for (let after: string | undefined = ''; after !== undefined;)
      after = (await ledger.scan(after, SHIP_BYTES_MAX)).at(-1)?.key;
    return true;
  } catch (error) {
    if (error instanceof DamagedData) return false;
    throw error;
  }
}
