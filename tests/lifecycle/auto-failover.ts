/** The settings of automatic failover in a run, and what must hold for it after every step. */
import type { AutoFailoverStatus } from '@holdfast/api/auto-failover';
import type { AnyJson } from '../../tools/cluster/api.ts';
import { DR } from '../../tools/cluster/builder.ts';
import { eventually } from '../../tools/cluster/eventually.ts';
import type { Deployment } from './deployment.ts';
import type { Situation } from './step.ts';

export const AUTO_FAILOVER = `${DR}/auto-failover`;
/** In seconds. A busy machine restarts a whole cluster within this delay. */
export const TIMING = { ttl: 6, delay: 60 };

export function obstacleUnlessArmed({ isAutomatic, hasSecondary }: Situation): string | false {
  return hasSecondary ? !isAutomatic && 'automatic failover is off' : 'there is no DR secondary';
}

export async function configure(
  deployment: Deployment,
  settings: Partial<AutoFailoverStatus>,
): Promise<void> {
  await deployment.primary.operate('POST', AUTO_FAILOVER, settings);
  deployment.autoFailover = { ...deployment.autoFailover, ...settings };
}

/** Waits until each running cluster of the DR pair reports these fields. */
export async function untilReported({ primary, secondary }: Deployment, fields: object): Promise<void> {
  for (const cluster of secondary ? [primary, secondary] : [primary]) {
    await eventually(
      () => cluster.operate('GET', AUTO_FAILOVER),
      ({ data }) => includes(data, fields),
    );
  }
}

function includes(actual: AnyJson, expected: unknown): boolean {
  if (typeof expected !== 'object' || expected === null) return actual === expected;
  return Object.entries(expected).every(([name, value]) => includes(actual?.[name], value));
}

/** No step changes the settings unasked, or leaves a complete pair disarmed. */
export async function checkArmed(deployment: Deployment): Promise<void> {
  const { autoFailover, secondary } = deployment;
  if (autoFailover !== undefined)
    await untilReported(deployment, { ...autoFailover, armed: secondary !== undefined });
}
