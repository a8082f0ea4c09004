/** Every command by name, and how it is loaded. Nothing is loaded before it is needed: that keeps the start fast. */
import type { Command } from '../command.ts';

type Loader = () => Promise<Command>;

const loaders: Readonly<Record<string, Loader>> = {
  audit: () => import('./audit.ts').then((m) => m.audit),
  'audit disable': () => import('./audit.ts').then((m) => m.auditDisable),
  'audit enable': () => import('./audit.ts').then((m) => m.auditEnable),
  'audit list': () => import('./audit.ts').then((m) => m.auditList),
  auth: () => import('./auth.ts').then((m) => m.auth),
  'auth disable': () => import('./auth.ts').then((m) => m.authDisable),
  'auth enable': () => import('./auth.ts').then((m) => m.authEnable),
  'auth help': () => import('./auth.ts').then((m) => m.authHelp),
  'auth list': () => import('./auth.ts').then((m) => m.authList),
  'auth move': () => import('./auth.ts').then((m) => m.authMove),
  'auth tune': () => import('./auth.ts').then((m) => m.authTune),
  completion: () => import('./completion.ts').then((m) => m.completion),
  delete: () => import('./delete.ts').then((m) => m.deletion),
  events: () => import('./events.ts').then((m) => m.events),
  'events subscribe': () => import('./events/subscribe.ts').then((m) => m.eventsSubscribe),
  kv: () => import('./kv.ts').then((m) => m.kv),
  'kv delete': () => import('./kv/versions.ts').then((m) => m.kvDelete),
  'kv destroy': () => import('./kv/versions.ts').then((m) => m.kvDestroy),
  'kv enable-versioning': () => import('./kv/enable-versioning.ts').then((m) => m.kvEnableVersioning),
  'kv get': () => import('./kv/get.ts').then((m) => m.kvGet),
  'kv list': () => import('./kv/list.ts').then((m) => m.kvList),
  'kv metadata': () => import('./kv/metadata.ts').then((m) => m.kvMetadata),
  'kv metadata delete': () => import('./kv/metadata.ts').then((m) => m.kvMetadataDelete),
  'kv metadata get': () => import('./kv/metadata.ts').then((m) => m.kvMetadataGet),
  'kv metadata patch': () => import('./kv/metadata.ts').then((m) => m.kvMetadataPatch),
  'kv metadata put': () => import('./kv/metadata.ts').then((m) => m.kvMetadataPut),
  'kv patch': () => import('./kv/write.ts').then((m) => m.kvPatch),
  'kv put': () => import('./kv/write.ts').then((m) => m.kvPut),
  'kv rollback': () => import('./kv/write.ts').then((m) => m.kvRollback),
  'kv scan': () => import('./kv/list.ts').then((m) => m.kvScan),
  'kv search': () => import('./kv/search.ts').then((m) => m.kvSearch),
  'kv undelete': () => import('./kv/versions.ts').then((m) => m.kvUndelete),
  lease: () => import('./lease.ts').then((m) => m.lease),
  'lease lookup': () => import('./lease.ts').then((m) => m.leaseLookup),
  'lease renew': () => import('./lease.ts').then((m) => m.leaseRenew),
  'lease revoke': () => import('./lease.ts').then((m) => m.leaseRevoke),
  list: () => import('./list.ts').then((m) => m.list),
  login: () => import('./login.ts').then((m) => m.login),
  namespace: () => import('./namespace.ts').then((m) => m.namespace),
  'namespace create': () => import('./namespace.ts').then((m) => m.namespaceCreate),
  'namespace delete': () => import('./namespace.ts').then((m) => m.namespaceDelete),
  'namespace list': () => import('./namespace.ts').then((m) => m.namespaceList),
  'namespace lock': () => import('./namespace.ts').then((m) => m.namespaceLock),
  'namespace lookup': () => import('./namespace.ts').then((m) => m.namespaceLookup),
  'namespace patch': () => import('./namespace.ts').then((m) => m.namespacePatch),
  'namespace scan': () => import('./namespace.ts').then((m) => m.namespaceScan),
  'namespace unlock': () => import('./namespace.ts').then((m) => m.namespaceUnlock),
  operator: () => import('./operator.ts').then((m) => m.operator),
  'operator deploy generate': () => import('./operator/deploy/generate.ts').then((m) => m.deployGenerate),
  'operator deploy': () => import('./operator/deploy.ts').then((m) => m.deploy),
  'operator deploy up': () => import('./operator/deploy/up.ts').then((m) => m.deployUp),
  'operator diagnose': () => import('./operator/diagnose.ts').then((m) => m.diagnose),
  'operator dr': () => import('./operator/dr.ts').then((m) => m.dr),
  'operator dr events': () => import('./operator/dr/history.ts').then((m) => m.drEvents),
  'operator dr lag': () => import('./operator/dr/history.ts').then((m) => m.drLag),
  'operator dr auto-failover': () => import('./operator/dr/auto-failover.ts').then((m) => m.autoFailover),
  'operator dr auto-failover configure': () =>
    import('./operator/dr/auto-failover.ts').then((m) => m.autoFailoverConfigure),
  'operator dr auto-failover pause': () =>
    import('./operator/dr/auto-failover.ts').then((m) => m.autoFailoverPause),
  'operator dr auto-failover resume': () =>
    import('./operator/dr/auto-failover.ts').then((m) => m.autoFailoverResume),
  'operator dr auto-failover status': () =>
    import('./operator/dr/auto-failover.ts').then((m) => m.autoFailoverStatus),
  'operator dr backup': () => import('./operator/dr/backup.ts').then((m) => m.backup),
  'operator dr backup changes': () => import('./operator/dr/backup/changes.ts').then((m) => m.backupChanges),
  'operator dr backup configure': () => import('./operator/dr/backup.ts').then((m) => m.backupConfigure),
  'operator dr backup delete': () => import('./operator/dr/backup.ts').then((m) => m.backupDelete),
  'operator dr backup list': () => import('./operator/dr/backup.ts').then((m) => m.backupList),
  'operator dr backup restore': () => import('./operator/dr/backup/restore.ts').then((m) => m.backupRestore),
  'operator dr backup run': () => import('./operator/dr/backup.ts').then((m) => m.backupRun),
  'operator dr backup status': () => import('./operator/dr/backup.ts').then((m) => m.backupStatus),
  'operator dr backup verify': () => import('./operator/dr/backup.ts').then((m) => m.backupVerify),
  'operator dr deleted': () => import('./operator/dr/deleted.ts').then((m) => m.drDeleted),
  'operator dr drill': () => import('./operator/dr/drill.ts').then((m) => m.drill),
  'operator dr drill list': () => import('./operator/dr/drill/records.ts').then((m) => m.drillList),
  'operator dr drill verify': () => import('./operator/dr/drill/records.ts').then((m) => m.drillVerify),
  'operator dr demote': () => import('./operator/dr/demote.ts').then((m) => m.drDemote),
  'operator dr doctor': () => import('./operator/dr/doctor.ts').then((m) => m.drDoctor),
  'operator dr failback': () => import('./operator/dr/guided.ts').then((m) => m.drFailback),
  'operator dr failover': () => import('./operator/dr/guided.ts').then((m) => m.drFailover),
  'operator dr follow': () => import('./operator/dr/guided.ts').then((m) => m.drFollow),
  'operator dr grace': () => import('./operator/dr/grace.ts').then((m) => m.drGrace),
  'operator dr hooks': () => import('./operator/dr/hooks.ts').then((m) => m.hooks),
  'operator dr hooks status': () => import('./operator/dr/hooks.ts').then((m) => m.hooksStatus),
  'operator dr hooks test': () => import('./operator/dr/hooks.ts').then((m) => m.hooksTest),
  'operator dr lost-rekey': () => import('./operator/dr/lost-rekey.ts').then((m) => m.drLostRekey),
  'operator dr promote': () => import('./operator/dr/promote.ts').then((m) => m.drPromote),
  'operator dr put-back': () => import('./operator/dr/put-back.ts').then((m) => m.drPutBack),
  'operator dr readiness': () => import('./operator/dr/readiness.ts').then((m) => m.drReadiness),
  'operator dr report': () => import('./operator/dr/report.ts').then((m) => m.drReport),
  'operator dr replace-original': () =>
    import('./operator/dr/replace-original.ts').then((m) => m.drReplaceOriginal),
  'operator dr safety': () => import('./operator/dr/safety.ts').then((m) => m.drSafety),
  'operator dr serving': () => import('./operator/dr/serving.ts').then((m) => m.drServing),
  'operator dr source': () => import('./operator/dr/source.ts').then((m) => m.source),
  'operator dr source configure': () => import('./operator/dr/source.ts').then((m) => m.sourceConfigure),
  'operator dr source enable': () => import('./operator/dr/source.ts').then((m) => m.sourceEnable),
  'operator dr source key': () => import('./operator/dr/source.ts').then((m) => m.sourceKey),
  'operator dr source status': () => import('./operator/dr/source.ts').then((m) => m.sourceStatus),
  'operator dr status': () => import('./operator/dr/status.ts').then((m) => m.drStatus),
  'operator dr stranded': () => import('./operator/dr/stranded.ts').then((m) => m.drStranded),
  'operator dr stranded export': () =>
    import('./operator/dr/stranded/export.ts').then((m) => m.drStrandedExport),
  'operator dr switchover': () => import('./operator/dr/guided.ts').then((m) => m.drSwitchover),
  'operator dr token': () => import('./operator/dr/token.ts').then((m) => m.drToken),
  'operator dr topology': () => import('./operator/dr/history.ts').then((m) => m.drTopology),
  'operator export': () => import('./operator/export.ts').then((m) => m.operatorExport),
  'operator generate-root': () => import('./operator/generate-root.ts').then((m) => m.generateRoot),
  'operator import': () => import('./operator/import.ts').then((m) => m.operatorImport),
  'operator init': () => import('./operator/init.ts').then((m) => m.operatorInit),
  'operator key-status': () => import('./operator/rotate.ts').then((m) => m.keyStatus),
  'operator members': () => import('./operator/members.ts').then((m) => m.members),
  'operator migrate': () => import('./operator/migrate.ts').then((m) => m.migrate),
  'operator performance': () => import('./operator/performance.ts').then((m) => m.performance),
  'operator performance doctor': () => import('./operator/performance.ts').then((m) => m.performanceDoctor),
  'operator performance filter': () => import('./operator/performance/filter.ts').then((m) => m.filter),
  'operator performance filter delete': () =>
    import('./operator/performance/filter.ts').then((m) => m.filterDelete),
  'operator performance filter set': () =>
    import('./operator/performance/filter.ts').then((m) => m.filterSet),
  'operator performance filter show': () =>
    import('./operator/performance/filter.ts').then((m) => m.filterShow),
  'operator performance put-back': () =>
    import('./operator/performance.ts').then((m) => m.performancePutBack),
  'operator performance readiness': () =>
    import('./operator/performance.ts').then((m) => m.performanceReadiness),
  'operator performance status': () =>
    import('./operator/performance/status.ts').then((m) => m.performanceStatus),
  'operator performance topology': () =>
    import('./operator/performance.ts').then((m) => m.performanceTopology),
  'operator raft': () => import('./operator/raft.ts').then((m) => m.raft),
  'operator raft autopilot': () => import('./operator/raft/autopilot.ts').then((m) => m.autopilot),
  'operator raft autopilot get-config': () => import('./operator/raft/autopilot.ts').then((m) => m.getConfig),
  'operator raft autopilot set-config': () => import('./operator/raft/autopilot.ts').then((m) => m.setConfig),
  'operator raft autopilot state': () => import('./operator/raft/autopilot/state.ts').then((m) => m.state),
  'operator raft demote': () => import('./operator/raft.ts').then((m) => m.demote),
  'operator raft join': () => import('./operator/raft.ts').then((m) => m.join),
  'operator raft list-peers': () => import('./operator/raft.ts').then((m) => m.listPeers),
  'operator raft promote': () => import('./operator/raft.ts').then((m) => m.promote),
  'operator raft remove-peer': () => import('./operator/raft.ts').then((m) => m.removePeer),
  'operator raft snapshot': () => import('./operator/raft/snapshot.ts').then((m) => m.snapshot),
  'operator raft snapshot inspect': () =>
    import('./operator/raft/snapshot.ts').then((m) => m.snapshotInspect),
  'operator raft snapshot load': () => import('./operator/raft/snapshot/load.ts').then((m) => m.snapshotLoad),
  'operator raft snapshot restore': () =>
    import('./operator/raft/snapshot/restore.ts').then((m) => m.snapshotRestore),
  'operator raft snapshot save': () => import('./operator/raft/snapshot.ts').then((m) => m.snapshotSave),
  'operator raft snapshot unload': () =>
    import('./operator/raft/snapshot/load.ts').then((m) => m.snapshotUnload),
  'operator rekey': () => import('./operator/rekey.ts').then((m) => m.rekey),
  'operator rotate': () => import('./operator/rotate.ts').then((m) => m.rotate),
  'operator rotate-root': () => import('./operator/rotate.ts').then((m) => m.rotateRoot),
  'operator seal': () => import('./operator/seal.ts').then((m) => m.seal),
  'operator step-down': () => import('./operator/step-down.ts').then((m) => m.stepDown),
  'operator unseal': () => import('./operator/seal.ts').then((m) => m.unseal),
  patch: () => import('./write.ts').then((m) => m.patch),
  'path-help': () => import('./path-help.ts').then((m) => m.pathHelp),
  pki: () => import('./pki.ts').then((m) => m.pki),
  'pki health-check': () => import('./pki/health-check.ts').then((m) => m.pkiHealthCheck),
  'pki issue': () => import('./pki/issue.ts').then((m) => m.pkiIssue),
  'pki list-intermediates': () => import('./pki/signers.ts').then((m) => m.pkiListIntermediates),
  'pki reissue': () => import('./pki/issue.ts').then((m) => m.pkiReissue),
  'pki verify-sign': () => import('./pki/signers.ts').then((m) => m.pkiVerifySign),
  plugin: () => import('./plugin.ts').then((m) => m.plugin),
  'plugin deregister': () => import('./plugin.ts').then((m) => m.pluginDeregister),
  'plugin info': () => import('./plugin.ts').then((m) => m.pluginInfo),
  'plugin list': () => import('./plugin.ts').then((m) => m.pluginList),
  'plugin register': () => import('./plugin.ts').then((m) => m.pluginRegister),
  'plugin reload': () => import('./plugin.ts').then((m) => m.pluginReload),
  'plugin reload-status': () => import('./plugin.ts').then((m) => m.pluginReloadStatus),
  policy: () => import('./policy.ts').then((m) => m.policy),
  'policy delete': () => import('./policy.ts').then((m) => m.policyDelete),
  'policy fmt': () => import('./policy.ts').then((m) => m.policyFmt),
  'policy list': () => import('./policy.ts').then((m) => m.policyList),
  'policy read': () => import('./policy.ts').then((m) => m.policyRead),
  'policy write': () => import('./policy.ts').then((m) => m.policyWrite),
  print: () => import('./print.ts').then((m) => m.print),
  'print token': () => import('./print.ts').then((m) => m.printToken),
  read: () => import('./read.ts').then((m) => m.read),
  recover: () => import('./recover.ts').then((m) => m.recover),
  scan: () => import('./list.ts').then((m) => m.scan),
  secrets: () => import('./secrets.ts').then((m) => m.secrets),
  'secrets disable': () => import('./secrets.ts').then((m) => m.secretsDisable),
  'secrets enable': () => import('./secrets.ts').then((m) => m.secretsEnable),
  'secrets list': () => import('./secrets.ts').then((m) => m.secretsList),
  'secrets move': () => import('./secrets.ts').then((m) => m.secretsMove),
  'secrets tune': () => import('./secrets.ts').then((m) => m.secretsTune),
  server: () => import('./server.ts').then((m) => m.server),
  ssh: () => import('./ssh.ts').then((m) => m.ssh),
  'ssh-helper': () => import('./ssh-helper.ts').then((m) => m.sshHelper),
  status: () => import('./status.ts').then((m) => m.status),
  token: () => import('./token.ts').then((m) => m.token),
  'token capabilities': () => import('./token.ts').then((m) => m.tokenCapabilities),
  'token create': () => import('./token.ts').then((m) => m.tokenCreate),
  'token lookup': () => import('./token.ts').then((m) => m.tokenLookup),
  'token renew': () => import('./token.ts').then((m) => m.tokenRenew),
  'token revoke': () => import('./token.ts').then((m) => m.tokenRevoke),
  transit: () => import('./transit.ts').then((m) => m.transit),
  'transit import': () => import('./transit/import.ts').then((m) => m.transitImport),
  'transit import-version': () => import('./transit/import.ts').then((m) => m.transitImportVersion),
  unwrap: () => import('./unwrap.ts').then((m) => m.unwrap),
  version: () => import('./version.ts').then((m) => m.version),
  'version-history': () => import('./version.ts').then((m) => m.versionHistory),
  write: () => import('./write.ts').then((m) => m.write),
};

export function commandNames(): readonly string[] {
  return Object.keys(loaders);
}

/** The longest command name that `words` begin with; undefined when there is none. */
export function find(words: readonly string[]): string | undefined {
  for (let length = Math.min(words.length, 4); length > 0; length -= 1) {
    const name = words.slice(0, length).join(' ');
    if (Object.hasOwn(loaders, name)) return name;
  }
  return undefined;
}

/** Loads a listed command. */
export async function load(name: string): Promise<Command> {
  const loader = loaders[name];
  if (loader === undefined) throw new Error(`no command ${name}`);
  return loader();
}

export function topLevel(): readonly string[] {
  return commandNames().filter((name) => !name.includes(' '));
}

/** Commands one level below a command, sorted. */
export function childrenOf(name: string): readonly string[] {
  return commandNames().filter(
    (other) => other.startsWith(`${name} `) && !other.slice(name.length + 1).includes(' '),
  );
}
