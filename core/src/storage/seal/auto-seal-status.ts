/**
 * Computes the auto seal status that sys/seal-status reports, including why a node is sealed. A slot is an enabled seal with its
 * stored copy of the root key. Strict recovery keys cannot decrypt the root key.
 */
import type { AutoSealStatus } from './control.ts';
import { problemOf } from './seal-calls.ts';
import type { SealEntries } from './seal-entries.ts';
import type { SealMemory } from './seal-memory.ts';
import { type SealPlan, typeOf } from './seal-plan.ts';
import { SEAL_TEXT } from './texts.ts';

export function autoSealStatus(
  entries: SealEntries | undefined,
  plan: SealPlan,
  memory: SealMemory,
  sealed: boolean,
): AutoSealStatus | undefined {
  if (plan.kind === 'shamir') return undefined;
  const strict = entries?.config.strict === true;
  return {
    type: typeOf(plan),
    migration: plan.kind === 'migration',
    strict,
    recovered: memory.recovered && !sealed,
    ...(sealed && entries && { why: whySealed(plan, memory, strict) }),
  };
}

/** Why no seal unwraps the root key. Undefined while one does, or has not been tried. */
export function unwrapProblem({ kind, slots }: SealPlan, { checks }: SealMemory): string | undefined {
  if (kind === 'shamir') return undefined;
  const problems: string[] = [];
  for (const slot of slots.filter(({ copy }) => copy !== undefined)) {
    const check = checks.of(slot);
    if (check?.error === undefined || check.opens) return undefined;
    problems.push(problemOf(slot.wrapper, check.error));
  }
  return problems.join('; ') || SEAL_TEXT.noCopy;
}

function whySealed(plan: SealPlan, memory: SealMemory, strict: boolean): NonNullable<AutoSealStatus['why']> {
  const ifLost = SEAL_TEXT.ifLost(strict);
  if (plan.kind === 'refused') return { state: 'misconfigured', reason: `${plan.reason}; ${ifLost}` };
  if (plan.kind === 'migration')
    return {
      state: 'migration',
      reason: SEAL_TEXT.migrationPending(plan.copies.length > 0 ? 'recovery' : 'unseal'),
    };
  if (memory.sealedByOperator) return { state: 'sealed-by-operator', reason: SEAL_TEXT.sealedByOperator };
  const problem = unwrapProblem(plan, memory);
  return {
    state: 'waiting',
    reason: problem ? `${SEAL_TEXT.waiting(problem)}; ${ifLost}` : SEAL_TEXT.unsealing,
  };
}
