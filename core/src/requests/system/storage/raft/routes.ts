/** Every endpoint below sys/storage/raft/. */

import type { Route } from '../../../../model/logical/context.ts';
import {
  storageRaftConfigurationRoute,
  storageRaftDemoteRoute,
  storageRaftPromoteRoute,
  storageRaftRemovePeerRoute,
} from '../raft.ts';
import { storageRaftAutopilotConfigurationRoute } from './autopilot/configuration.ts';
import { storageRaftAutopilotStateRoute } from './autopilot/state.ts';
import { storageRaftBootstrapAnswerRoute, storageRaftBootstrapChallengeRoute } from './bootstrap.ts';
import { storageRaftConversionRoute } from './conversion.ts';
import { storageRaftJoinRoute } from './join.ts';
import {
  snapshotLoadIdRoute,
  snapshotLoadRoute,
  storageRaftSnapshotConvertRoute,
  storageRaftSnapshotDryRunRoute,
  storageRaftSnapshotForceRoute,
  storageRaftSnapshotRoute,
} from './snapshot.ts';
import {
  snapshotAutoConfigRoute,
  snapshotAutoConfigsRoute,
  snapshotAutoLoadRoute,
  snapshotAutoStatusRoute,
} from './snapshot-auto.ts';

export const storageRaftRoutes: readonly Route[] = [
  snapshotAutoConfigsRoute,
  snapshotAutoConfigRoute,
  snapshotAutoStatusRoute,
  snapshotAutoLoadRoute,
  snapshotLoadRoute,
  snapshotLoadIdRoute,
  storageRaftAutopilotConfigurationRoute,
  storageRaftAutopilotStateRoute,
  storageRaftBootstrapAnswerRoute,
  storageRaftBootstrapChallengeRoute,
  storageRaftConfigurationRoute,
  storageRaftDemoteRoute,
  storageRaftJoinRoute,
  storageRaftPromoteRoute,
  storageRaftRemovePeerRoute,
  storageRaftSnapshotRoute,
  storageRaftSnapshotForceRoute,
  storageRaftSnapshotConvertRoute,
  storageRaftSnapshotDryRunRoute,
  storageRaftConversionRoute,
];
