/** Runs procedures on one deployment, and checks it after each. */
import assert from 'node:assert/strict';
import type { TestContext } from 'node:test';
import { INCIDENTS, RARE_PROCEDURES } from '../../tools/runbook.ts';
import type { OnCall } from './on-call.ts';
import type { Procedure } from './procedures.ts';

/** The command of each row of the runbook, by the name of its procedure. */
export const ROWS = new Map([...INCIDENTS, ...RARE_PROCEDURES].map(({ name, command }) => [name, command]));

/** Those that `PROCEDURES=REGEXP` selects by name. Undefined without that variable. */
export function asked(procedures: readonly Procedure[]): readonly Procedure[] | undefined {
  const wanted = process.env['PROCEDURES'];
  if (wanted === undefined) return undefined;
  const found = procedures.filter(({ name }) => new RegExp(wanted).test(name));
  assert.ok(found.length > 0, 'PROCEDURES matches no name');
  return found;
}

export async function runProcedures(
  t: TestContext,
  call: OnCall,
  procedures: readonly Procedure[],
): Promise<void> {
  for (const { name, run } of procedures) {
    let hasPassed = false;
    await t.test(name, async (step) => {
      call.history.length = 0;
      await run(call, step);
      const command = ROWS.get(name);
      assert.ok(
        command === undefined || call.history.some((line) => line.startsWith(command)),
        `"${command}" did not run`,
      );
      step.diagnostic(`${await call.assertProtected()} acknowledged writes were read back`);
      hasPassed = true;
    });
    // A failed procedure leaves the deployment in an unknown state.
    if (!hasPassed) return t.diagnostic(await call.deployment.logs());
  }
}
