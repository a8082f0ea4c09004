/** The settings of automatic failover in a run, and what must hold for it after every step. */
import assert from 'node:assert/strict';
import type { AutoFailoverStatus } from '@holdfast/api/auto-failover';
import { type Deployment, DR } from './deployment.ts';
import { eventually } from './server.ts';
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
    await eventually(async () => {
      const { data } = await cluster.operate('GET', AUTO_FAILOVER);
      assert.partialDeepStrictEqual(
        data,
        fields,
        `${cluster.name} does not report ${JSON.stringify(fields)}: ${JSON.stringify(data)}`,
      );
    });
  }
}

/** No step changes the settings unasked, or leaves a complete pair disarmed. */
export async function checkArmed(deployment: Deployment): Promise<void> {
  const { autoFailover, secondary } = deployment;
  if (autoFailover !== undefined)
    await untilReported(deployment, { ...autoFailover, armed: secondary !== undefined });
}
