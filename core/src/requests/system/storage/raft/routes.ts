/** Every endpoint below sys/storage/raft/. */

import type { Route } from '../../../../model/logical/context.ts';
import { storageRaftAutopilotConfigurationRoute } from './autopilot/configuration.ts';
import { storageRaftAutopilotStateRoute } from './autopilot/state.ts';
import { storageRaftBootstrapAnswerRoute } from './bootstrap/answer.ts';
import { storageRaftBootstrapChallengeRoute } from './bootstrap/challenge.ts';
import { storageRaftConfigurationRoute } from './configuration.ts';
import { storageRaftConversionRoute } from './conversion.ts';
import { storageRaftDemoteRoute } from './demote.ts';
import { storageRaftJoinRoute } from './join.ts';
import { storageRaftPromoteRoute } from './promote.ts';
import { storageRaftRemovePeerRoute } from './remove-peer.ts';
import { storageRaftSnapshotRoute } from './snapshot.ts';
import { snapshotAutoConfigRoute, snapshotAutoConfigsRoute } from './snapshot-auto/config.ts';
import { snapshotAutoLoadRoute } from './snapshot-auto/snapshot-load.ts';
import { snapshotAutoStatusRoute } from './snapshot-auto/status.ts';
import { storageRaftSnapshotConvertRoute } from './snapshot-convert.ts';
import { storageRaftSnapshotDryRunRoute } from './snapshot-dry-run.ts';
import { storageRaftSnapshotForceRoute } from './snapshot-force.ts';
import { snapshotLoadIdRoute, snapshotLoadRoute } from './snapshot-load.ts';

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
