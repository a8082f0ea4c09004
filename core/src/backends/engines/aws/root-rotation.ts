/** config/rotate-root, and the schedule of the root access key. */
import { awsRotateRoot } from '@holdfast/api/endpoints/aws';
import { route } from '../../../model/logical/context.ts';
import type { ExternalContext } from '../../../model/logical/external-call.ts';
import { maintainRootKey, type RotationSettings, rotatingRootKey } from '../../accounts/aws-root-rotation.ts';
import { nextRotation } from '../../accounts/schedule.ts';
import { getAccount, type Settings } from './account.ts';
import { iamAs } from './clients.ts';

export function isScheduled({ schedule, isScheduleDisabled }: Settings): boolean {
  return !isScheduleDisabled && (schedule.periodMs > 0 || schedule.cron !== '');
}

export function maintainRoot(external: ExternalContext): Promise<number | undefined> {
  return maintainRootKey(external, rotationSettings);
}

export const rotateRootRoute = route(awsRotateRoot, { update: rotatingRootKey(rotationSettings) });

async function rotationSettings(external: ExternalContext): Promise<RotationSettings> {
  const account = await external.read(getAccount);
  const { settings } = account;
  return {
    iamAs: (keys) => iamAs(external, account, keys),
    rotationTime: async ({ time }) =>
      isScheduled(settings) ? nextRotation(external, settings.schedule, time) : undefined,
  };
}
