/** Wires DR and performance replication for one cluster. DESIGN.md explains how the parts fit. */

import { createScope, type Scope } from '../base/scope.ts';
import { Activations } from './activations.ts';
import type { DrMode, ReplicationControl, ReplicationLifecycle } from './control.ts';
import { authorizeDrRequest } from './dr/authorize.ts';
import { demote } from './dr/commands/demote.ts';
import { disable } from './dr/commands/disable.ts';
import { enablePrimary } from './dr/commands/enable-primary.ts';
import { enableSecondary } from './dr/commands/enable-secondary.ts';
import { recover } from './dr/commands/repair.ts';
import { replaceOriginal } from './dr/commands/replace-original.ts';
import { Restorer } from './dr/commands/restore.ts';
import { revokeSecondary } from './dr/commands/revoke-secondary.ts';
import { secondaryToken } from './dr/commands/secondary-token.ts';
import { configureSource, enableSource, sourceAccessOf, submitSourceKey } from './dr/commands/source.ts';
import { updatePrimary } from './dr/commands/update-primary.ts';
import type { ReplicationDeps as DrDeps } from './dr/deps.ts';
import { createDr } from './dr/dr.ts';
import { fencedText } from './dr/fencing/fence.ts';
import { createRekeyGuard } from './dr/keys/rekey-guard.ts';
import { createLostRekey } from './dr/keys/settle-rekey.ts';
import { deleteOperationToken, mayReadStatus, storeOperationToken } from './dr/operation-token.ts';
import { createDrProtection } from './dr/protection.ts';
import { mustAllow } from './dr/role.ts';
import { fenceIn, PUBLIC_KEY_KEY } from './dr/rows.ts';
import { stopsReads } from './dr/safety/stop-reads.ts';
import { ownEntries } from './dr/snapshot.ts';
import type { OperationsDeps } from './operations/deps.ts';
import { doctor } from './operations/doctor/doctor.ts';
import { examineNode } from './operations/doctor/node.ts';
import { absentFormerPrimary, selfOf } from './operations/facts/peers.ts';
import { drSnapshotOf } from './operations/facts/snapshot.ts';
import { sourceDetails } from './operations/facts/source.ts';
import { clusterNameOf } from './operations/facts/words.ts';
import { createOperations } from './operations/operations.ts';
import { drSecondariesOf } from './operations/status/topology.ts';
import { strandedNews, surveyStranded } from './operations/stranded-survey.ts';
import { promoteDirectly } from './operations/workflows/direct-promote.ts';
import { isFollowingPrimary } from './operations/workflows/steps.ts';
import { checkCluster } from './operations/workflows/workflows.ts';
import { secondaryToken as performanceToken } from './performance/commands/primary.ts';
import type { NodeDeps } from './performance/deps.ts';
import { disablingDr, enablingDr, promotingDr } from './performance/dr-commands.ts';
import { Performance } from './performance/performance.ts';
import { guardRekey } from './performance/rekey-guard.ts';
import { restoreHooks } from './performance/restore.ts';
import { purgeStrandedSets } from './performance/stranded/apply-filter.ts';
import { renewPasswordSalts } from './renewals.ts';
import { accepted, publicKeyResponse } from './skeleton/commands.ts';
import { exportStranded, readStranded } from './skeleton/stranded/export.ts';
import { dropStranded, listStranded } from './skeleton/stranded/set.ts';
import { WARNING } from './skeleton/texts.ts';
import { VersionGate, type VersionGateDeps } from './version-gate.ts';

export type ReplicationDeps = DrDeps & OperationsDeps & NodeDeps & Partial<Pick<VersionGateDeps, 'raft'>>;

/**
 * Builds the DR, performance and operations layers. Returns the interface that the node and the `sys/` endpoints call, whose
 * methods mostly delegate to those layers.
 */
export function createReplication(deps: ReplicationDeps): ReplicationControl & ReplicationLifecycle {
  const logReaders = async () => [...((await deps.logReaders?.()) ?? []), ...(await performance.followers())];
  let salting: { readonly scope: Scope; readonly wake: () => void } | undefined;
  const changeRole: DrDeps['changeRole'] = (reason, change) =>
    deps.changeRole(reason, () => operations.hooks.aroundRoleChange(change)).finally(() => salting?.wake());
  const dr = createDr({
    ...deps,
    changeRole,
    logReaders,
    versionGate: () => versionGate,
    purgeStranded: () => purgeStrandedSets(performance.roles.deps),
  });
  const versionGate: VersionGate = new VersionGate({
    dr,
    raft: deps.raft,
    performanceSession: (id) => performance.sessionOf(id),
  });
  const performance: Performance = new Performance({
    ...deps,
    changeRole,
    identity: (setId) => dr.self.identity(setId),
    dr: createDrProtection(dr),
    versionGate,
    drSecondaries: () => drSecondariesOf(drSnapshotOf(dr)),
    recordEvent: (...event) => operations.monitor.history.record(...event),
    treeStatus: () => operations.status.tree(),
  });
  const operations = createOperations(dr, performance, deps);
  dr.observer.attach(operations.observer);
  const { barrier, env } = deps;
  const { status, readiness, locator } = operations;
  const restorer = new Restorer(dr, restoreHooks(performance.roles.deps));
  const activations = new Activations(deps, {
    dr: (tx, options) => secondaryToken(dr, tx, options),
    performance: (tx, options) => performanceToken(performance.roles, tx, options),
  });
  return {
    activations,
    performance,
    versionGate,
    performanceMonitor: operations.monitor,
    history: operations.history,
    hooks: operations.hooks,
    guard: dr.guard,
    copyState: dr.copyState,
    witness: dr.witness,
    autoFailover: operations.autoFailover,
    forwarding: dr.forwarding,
    isOutOfService(ofStandbyNode) {
      const row = dr.state.row();
      return row.mode === 'primary' && (ofStandbyNode ? row.outOfService === true : stopsReads(dr.guard));
    },
    keys: dr.keys,
    lostRekey: createLostRekey(dr),
    source: {
      enable: (options) => enablingDr(performance.roles, 'secondary', () => enableSource(dr, options)),
      configure: (options) => configureSource(dr, options),
      details: () => sourceDetails(sourceAccessOf(dr), dr.source.view().source),
      submitKey: (share, from) => submitSourceKey(dr, share, from),
    },
    rekeyGuard: {
      ...guardRekey(performance.roles, createRekeyGuard(dr)),
      keepActivations: () => activations.keep(),
    },
    async observe() {
      await dr.store.load();
      await performance.roles.load();
    },
    async start(options) {
      await dr.roles.start(options?.continues ? 'takeover' : 'unseal');
      performance.roles.nodeStarting(!options?.continues && dr.state.row().mode !== 'secondary');
      const scope = createScope(dr.state.signal());
      salting = { scope, wake: renewPasswordSalts(deps, scope) };
    },
    settled() {
      const [first, second] = [dr.state.settled(), performance.settled()];
      return first === undefined ? second : first.then(() => second);
    },
    async stop() {
      // The swap of an initial sync reopens the barrier, so it must end before the seal closes that.
      await performance.roles.betweenCommands(async () => undefined);
      await dr.roles.stop();
      await salting?.scope.end();
    },
    drMode: (): DrMode => dr.state.row().mode,
    drSetId() {
      const row = dr.state.row();
      return row.mode === 'primary' || row.mode === 'secondary' ? row.setId : undefined;
    },
    fenced: () => dr.state.role() === 'fenced',
    fencedText: () => fencedText(fenceIn(dr.state.row())),
    status: () => status.read(),
    health: () => ({ ...status.health(), ...performance.health() }),
    async readiness() {
      await deps.pluginBinaries?.refresh();
      return readiness.refreshed();
    },
    locator,
    workflows: operations.workflows,
    reports: operations.reports,
    absentFormerPrimary() {
      const former = absentFormerPrimary(dr);
      return former && clusterNameOf(former);
    },
    enablePrimary: (options) => enablingDr(performance.roles, 'primary', () => enablePrimary(dr, options)),
    async demote(cluster = '') {
      if (cluster !== '') checkCluster(selfOf(dr), cluster);
      return demote(dr);
    },
    disable: (options) => disablingDr(performance.roles, () => disable(dr, options)),
    secondaryToken: (tx, options) => secondaryToken(dr, tx, options),
    revokeSecondary: (options) => revokeSecondary(dr, options),
    async generatePublicKey() {
      mustAllow(dr.state.role(), 'generate-public-key');
      return publicKeyResponse(deps, PUBLIC_KEY_KEY);
    },
    enableSecondary: (options) =>
      enablingDr(performance.roles, 'secondary', () => enableSecondary(dr, options)),
    promote: (options) => promotingDr(performance.roles, () => promoteDirectly(dr, readiness, options)),
    updatePrimary: (options) => updatePrimary(dr, options),
    examineNode: (membership) => examineNode({ dr, host: deps, readiness }, membership),
    doctor: (mode, options) => doctor({ dr, performance, prober: deps.prober }, mode, options),
    async recover() {
      if (performance.roles.running() === undefined) return recover(dr);
      await performance.roles.restart();
      return dr.state.role() === 'disabled' ? accepted(WARNING.recover) : recover(dr);
    },
    replaceOriginal: () => replaceOriginal(dr),
    reindex: (force) => operations.reindexer.reindex(force),
    merkleCheck: () => operations.merkle.check(),
    ownEntries: () => ownEntries(dr),
    restore: (options) => restorer.restore(options),
    restoreConverted: (options) => restorer.restoreConverted(options),
    authorizeDrOperation: (token, path, body, asked) =>
      authorizeDrRequest(dr, { token, path, body, ...asked }, () => isFollowingPrimary(dr)),
    mayReadStatus: (caller) => mayReadStatus(dr.deps, caller, dr.state.role() === 'primary'),
    strandedSets: () => barrier.read(listStranded),
    strandedChanges: (id, from, limit) => barrier.read((tx) => readStranded(tx, id, from, limit)),
    exportStranded: (id, page, wanted) => exportStranded(barrier, id, page, wanted),
    surveyStranded: (quarantinedId) => surveyStranded(dr, performance, quarantinedId),
    strandedNews: () => strandedNews(dr, performance),
    async dropStranded(id) {
      const dropped = await dropStranded(barrier, id);
      await dr.stranded.recount();
      return dropped;
    },
    storeOperationToken: (token) => storeOperationToken(barrier, env, token),
    deleteOperationToken: () => deleteOperationToken(barrier),
  };
}
