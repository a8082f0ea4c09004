/** auth/<mount>/config/rotate-root, and the job that finishes a rotation. */
import { partitionOfRegion } from '@holdfast/api/aws-partitions';
import { awsAuthRotateRoot } from '@holdfast/api/endpoints/aws-auth';
import { awsClient } from '../../../model/logical/aws-client.ts';
import type { BackendJob } from '../../../model/logical/backend.ts';
import { route } from '../../../model/logical/context.ts';
import type { ExternalContext } from '../../../model/logical/external-call.ts';
import { maintainRootKey, type RotationSettings, rotatingRootKey } from '../../accounts/aws-root-rotation.ts';
import { upkeepJob } from '../../accounts/upkeep.ts';
import { accessOf, getClientConfig } from './client-config.ts';

export const rotateRootRoute = route(awsAuthRotateRoot, { update: rotatingRootKey(rotationSettings) });

export const rotationJob: BackendJob = upkeepJob({
  engine: 'aws',
  duties: { root: { prefix: 'root/', run: (external) => maintainRootKey(external, rotationSettings) } },
});

async function rotationSettings(external: ExternalContext): Promise<RotationSettings> {
  const config = await external.read(getClientConfig);
  // The STS region determines the partition. A configured endpoint is signed for IAM's own region.
  const region = config.stsRegion && partitionOfRegion(config.stsRegion).iamRegion;
  return { iamAs: (keys) => awsClient(external, { ...accessOf(config, 'iam', region), keys }) };
}
