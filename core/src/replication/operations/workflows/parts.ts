/**
 * The dependencies of the DR workflows (failover, switchover, failback and follow): the low-level DR commands, and the components
 * that inform their decisions.
 */

import type { Dr } from '../../dr/dr.ts';
import type { PeerRegistry } from '../facts/peer-registry.ts';
import type { ClusterHistory } from '../history/history.ts';
import type { Hooks } from '../hooks/hooks.ts';
import type { ReadinessChecker } from '../readiness/checker.ts';
import type { PrimaryLocator } from '../status/locator.ts';
import type { RoleChanges } from './role-changes.ts';

export type WorkflowParts = {
  readonly dr: Dr;
  readonly history: ClusterHistory;
  readonly hooks: Hooks;
  readonly peers: PeerRegistry;
  readonly readiness: ReadinessChecker;
  /** Is told when a run has ended, to sign its report. */
  readonly reports: { changed(): void };
  readonly roleChanges: RoleChanges;
  readonly locator: PrimaryLocator;
};
