/**
 * Chooses the guards for `operator import`. A guard checks each change, and refuses one that would lock the operators out of the
 * target cluster. Generated deployments and self-initialized clusters have no root token, so nobody could repair a lockout there.
 * Other clusters get no guards, so an import into them sends no extra requests.
 */
import { mapOf, type TreeMap } from '../../../output/tree.ts';
import { type Operators, operatorsGuard, operatorsOf } from './operators.ts';
import { OwnAccess } from './own-access.ts';
import { requestsGuard } from './requests-guard.ts';
import type { Guard, Servers } from './section.ts';

/**
 * Returns the guards for a run. `operators` describes the policies and logins of a generated deployment's administrators and
 * on-call operators. `setup` is how the target says that it was set up: `generated` by `operator deploy`, and '' after a plain
 * initialization.
 */
export async function guardsOf(
  run: Servers,
  setup: string,
): Promise<{ readonly guards: readonly Guard[]; readonly operators: Operators | undefined }> {
  if (setup === '') return { guards: [], operators: undefined };
  const { source, target } = run;
  const mounts = mapOf(await target.read('sys/auth'));
  const theirs = [...(await source.visible('sys/auth')).values()].map((row) => mapOf(row).get('accessor'));
  const enabledHere: TreeMap = new Map(
    [...mounts].filter(([path, row]) => path !== 'token/' && !theirs.includes(mapOf(row).get('accessor'))),
  );
  const operators =
    setup === 'generated' && target.namespace === '' ? await operatorsOf(run, enabledHere) : undefined;
  const guards = [
    operators && operatorsGuard(operators),
    await OwnAccess.of(run, mounts, enabledHere),
  ].filter((guard) => guard !== undefined);
  const logins = guards.flatMap((guard) => guard.logins);
  return { operators, guards: guards.length === 0 ? [] : [...guards, requestsGuard(run, logins)] };
}
