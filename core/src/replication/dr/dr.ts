/** Wires the DR layer. Commands take the result; code that only reads takes its `DrContext`. */

import { PauseDetector } from '../skeleton/process-pause.ts';
import { CopyState } from './copy-state.ts';
import type { ReplicationDeps } from './deps.ts';
import { Forwarding } from './forwarding.ts';
import { KeyGuard } from './keys/key-guard.ts';
import { LocalCluster } from './local-cluster.ts';
import { ObserverSlot } from './observer-slot.ts';
import type { DrParts } from './parts.ts';
import { DrRoleMachine } from './role-machine.ts';
import { RoleStore } from './role-store.ts';
import { failoverIn } from './rows.ts';
import { LeaseGrantor } from './safety/lease-grantor.ts';
import { SAFETY_DEFAULTS } from './safety/settings.ts';
import { WriteGuard, type WriteGuardDeps } from './safety/write-guard.ts';
import { UnverifiedCopy } from './secondary/unverified-copy.ts';
import { SourceLink } from './source/link.ts';
import { StrandedTally } from './stranded/tally.ts';
import { AutoFailover } from './witness/auto-failover.ts';
import { defaultSettings } from './witness/settings.ts';

/**
 * All components of DR replication on one node. `roles` runs the current role and the commands that change it. `report` writes to
 * the log and to the replication history.
 */
export type Dr = DrParts & {
  readonly roles: DrRoleMachine;
  readonly observer: ObserverSlot;
  readonly report: WriteGuardDeps['report'];
};

/** Builds the DR layer. Attach an observer to `observer` before the first start. */
export function createDr(deps: ReplicationDeps): Dr {
  const observer = new ObserverSlot();
  const { env, barrier, backends = () => [] } = deps;
  const log = env.log.named('replication');
  const settings = deps.config.safety ?? SAFETY_DEFAULTS;
  const store = new RoleStore(barrier);
  const copyState = new CopyState(deps, store);
  const sessions = () => roles.sessions();
  const self = new LocalCluster(deps, store);
  const report: WriteGuardDeps['report'] = (kind, level, text) => {
    log.write(level, text);
    observer.event(kind, level, text);
  };
  const guard = new WriteGuard({
    env,
    barrier,
    settings,
    store,
    sessions,
    report,
    hasWitness: deps.witness !== undefined,
    witness: () => witness.forLease(),
  });
  const defaults = defaultSettings(settings.writeLease?.ttlMs);
  const witness: AutoFailover = new AutoFailover({
    deps,
    log,
    observer,
    store,
    copyState,
    guard,
    report,
    sessions,
    clusterId: () => self.identity('').clusterId,
    settings: () => failoverIn(store.row()) ?? defaults,
    command: (work) => roles.command(work),
  });
  const parts = {
    deps,
    log,
    observer,
    store,
    copyState,
    guard,
    witness,
    self,
    keys: new KeyGuard({ env, barrier, guard, row: () => store.row(), sessions, backends }),
    grantor: new LeaseGrantor(env, store),
    forwarding: new Forwarding({ env, barrier, settings, store, view: () => roles.view() }),
    pause: new PauseDetector(env.clock),
    stranded: new StrandedTally(barrier),
    copy: new UnverifiedCopy(barrier),
    source: new SourceLink(deps, store, observer),
  };
  const roles: DrRoleMachine = new DrRoleMachine(parts);
  return { ...parts, state: roles, roles, report };
}
