/** config/rotate-root, and the schedule of the root access key. */
import { awsRotateRoot } from '@holdfast/api/endpoints/aws';
import { route } from '../../../model/logical/context.ts';
import type { ExternalContext } from '../../../model/logical/external-call.ts';
import { attendRootKey, type RotationSettings, rotatingRootKey } from '../../accounts/aws-root-rotation.ts';
import { nextRotation } from '../../accounts/schedule.ts';
import { getAccount, type Settings } from './account.ts';
import { iamAs } from './clients.ts';

export function isScheduled({ schedule, isScheduleDisabled }: Settings): boolean {
  return !isScheduleDisabled && (schedule.periodMs > 0 || schedule.cron !== '');
}

export function attendRoot(world: ExternalContext): Promise<number | undefined> {
  return attendRootKey(world, rotationSettings);
}

export const rotateRootRoute = route(awsRotateRoot, { update: rotatingRootKey(rotationSettings) });

async function rotationSettings(world: ExternalContext): Promise<RotationSettings> {
  const account = await world.read(getAccount);
  const { settings } = account;
  return {
    iamAs: (keys) => iamAs(world, account, keys),
    rotationTime: async ({ time }) =>
      isScheduled(settings) ? nextRotation(world, settings.schedule, time) : undefined,
  };
}
