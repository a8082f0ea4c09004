/**
 * Wrappers around the DR commands enable, disable and promote, which add the checks and warnings that concern this cluster's
 * performance replication role.
 */

import { badRequest } from '../../base/refusal.ts';
import type { Response } from '../../model/logical/request.ts';
import type { PerformanceRoleMachine } from './role-machine.ts';
import type { RoleRow } from './rows.ts';
import { PERFORMANCE_TEXT } from './texts.ts';

/**
 * Runs the DR command `enable`, which gives this cluster the DR role `as`. No performance command runs meanwhile, because
 * `enable` may wait between its check and its commit.
 */
export function enablingDr(
  roles: PerformanceRoleMachine,
  as: 'primary' | 'secondary',
  enable: () => Promise<Response>,
): Promise<Response> {
  return roles.betweenCommands(async () => {
    const { mode } = roles.row();
    if (mode === 'bootstrapping') throw badRequest(PERFORMANCE_TEXT.drWhileJoining);
    const response = await enable();
    return as === 'primary' || mode === 'disabled'
      ? response
      : withWarning(response, PERFORMANCE_TEXT.drReplacesRole(mode));
  });
}

/**
 * Runs the DR command `disable`. Warns if this cluster thereby becomes a duplicate of its DR primary, which still runs (see
 * `restore.ts`).
 */
export async function disablingDr(
  roles: PerformanceRoleMachine,
  disable: () => Promise<Response>,
): Promise<Response> {
  const wasCopy = isCopy(roles);
  const response = await disable();
  return isCopy(roles) && !wasCopy ? withWarning(response, PERFORMANCE_TEXT.copy) : response;
}

/** Runs the DR command `promote`. Warns that an unplanned failover may have lost changes of paths filters. */
export async function promotingDr(
  roles: PerformanceRoleMachine,
  promote: () => Promise<Response>,
): Promise<Response> {
  const response = await promote();
  const { mode } = roles.row();
  if (mode === 'disabled') return response;
  const promotion = await roles.deps.barrier.read(roles.deps.dr.lastPromotion);
  return promotion?.planned ? response : withWarning(response, failoverWarning(mode));
}

/** The warning for the DR failover of a cluster with this performance role. */
export function failoverWarning(mode: Exclude<RoleRow['mode'], 'disabled'>): string {
  return mode === 'primary' ? PERFORMANCE_TEXT.filtersMayBeLost : PERFORMANCE_TEXT.filterMayBeOutdated;
}

function isCopy(roles: PerformanceRoleMachine): boolean {
  const row = roles.row();
  return row.mode === 'secondary' && row.isCopy === true;
}

function withWarning(response: Response, warning: string): Response {
  return { ...response, warnings: [...(response.warnings ?? []), warning] };
}
