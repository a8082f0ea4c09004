/**
 * The steps of a first run of `operator deploy up`, and their dependencies. The last argument of `step` is the name and input
 * under which its completion is saved.
 */
import {
  ADMIN,
  ON_CALL,
  ON_CALL_FAILOVER,
  ON_CALL_FAILOVER_POLICY,
  ON_CALL_FAILOVER_ROLE,
} from '@holdfast/api/operator-policies';
import { backupFields } from '@holdfast/server/deploy/backup-block';
import { LAYOUT } from '@holdfast/server/deploy/layout';
import { createAdministrators, createOnCallToken, enableAudit } from './access.ts';
import type { Cluster } from './cluster.ts';
import { readGenerated, readOptional } from './files.ts';
import { finish } from './finish.ts';
import { awaitVoters, initialize } from './initialize.ts';
import { writeKeyShares } from './key-shares.ts';
import { checkSharedBackup, runDrill, scheduleBackup } from './rehearsals.ts';
import { awaitSecondary, checkReadiness, enablePrimary, enableSecondary, useWitness } from './replication.ts';
import { type Step, Steps } from './steps.ts';

/**
 * Builds the steps of a first run. Reads all inputs, so that a missing one stops the run before its first change. Throws Failure
 * or ConfigError.
 */
export function planOf(primary: Cluster, secondary: Cluster): readonly Step[] {
  const { run } = primary;
  const { description, folder, call } = run.options;
  const { publicAddr: issuer, auditFiles, administrators, backup } = description;
  const [a, b] = [primary.site.name, secondary.site.name];
  const steps = new Steps();
  const step = steps.add.bind(steps);
  const writeShares = (after: readonly Step[]) =>
    step(`Write ${description.keyShares} key shares`, after, () => writeKeyShares(primary, 'all'), [
      'shares',
      run.state.pgpKeys,
    ]);
  const last = () =>
    step('Revoke the root token, and delete its copy', steps.all(), () => finish(primary, secondary));
  if (run.state.phase === 'revoking') return [writeShares([]), last()];

  const caPem = readGenerated(folder, LAYOUT.ca);
  const policyTexts = [
    ...([ADMIN, ON_CALL] as const).map((name) => [name, readGenerated(folder, LAYOUT.policy(name))] as const),
    // A directory that 0.4.0 has generated lacks this file.
    [
      ON_CALL_FAILOVER,
      readOptional(folder, LAYOUT.policy(ON_CALL_FAILOVER)) ?? ON_CALL_FAILOVER_POLICY,
    ] as const,
  ];
  const backupBody = backupFields(description, call.host.env);
  const writePolicies = async () => {
    for (const [name, policy] of policyTexts) await primary.send(`sys/policies/acl/${name}`, { policy });
    await primary.send(`auth/token/roles/${ON_CALL_FAILOVER}`, ON_CALL_FAILOVER_ROLE);
  };
  const setIssuer = async () => {
    for (const path of ['config', 'provider/default'])
      await primary.send(`identity/oidc/${path}`, { issuer });
  };
  const voters = ({ site }: Cluster) => `Unseal ${site.name}, and wait for its ${site.voters} voters`;

  const initA = step(`Initialize ${a}`, [], () => initialize(primary), [`init ${a}`]);
  const shares = writeShares([initA]);
  // If two runs start from two copies of the directory, only the one that initializes the first site continues.
  const initB = step(`Initialize ${b}`, [initA], () => initialize(secondary), [`init ${b}`]);
  const votersA = step(voters(primary), [shares], () => awaitVoters(primary), [`voters ${a}`]);
  const votersB = step(voters(secondary), [initB], () => awaitVoters(secondary), [`voters ${b}`]);
  const audit = step(
    `Enable audit devices: ${auditFiles.join(', ')}`,
    [votersA],
    () => enableAudit(primary),
    ['audit', auditFiles],
  );
  const policies = step(
    `Write the policies ${ADMIN}, ${ON_CALL} and ${ON_CALL_FAILOVER}`,
    [audit],
    writePolicies,
    ['policies', policyTexts],
  );
  const access = [
    step(`Create and test the logins of the administrators: ${administrators.join(', ')}`, [policies], () =>
      createAdministrators(primary),
    ),
    step('Create the on-call role and token', [policies], () => createOnCallToken(primary)),
    step(`Set the OIDC issuer to ${issuer}`, [audit], setIssuer, ['issuer', issuer]),
  ];
  const primaryEnabled = step(`Make ${a} the DR primary`, access, () => enablePrimary(primary), ['primary']);
  const secondaryEnabled = step(
    `Make ${b} its DR secondary, if it holds no data`,
    [primaryEnabled, votersB],
    () => enableSecondary(primary, secondary, caPem),
    ['secondary'],
  );
  const synced = step(
    `Wait until ${b} has the data, and all its nodes are unsealed`,
    [secondaryEnabled],
    () => awaitSecondary(primary, secondary),
  );
  const backedUp = step(
    'Schedule backups, and verify the first one',
    [primaryEnabled],
    () => scheduleBackup(primary, backupBody),
    ['backup', backup.fields],
  );
  step('Check that every node finds the backup', [backedUp, synced], () =>
    checkSharedBackup(primary, secondary),
  );
  if (description.witness)
    step('Set automatic failover to "observe"', [synced], () => useWitness(primary, secondary), ['witness']);
  step(`Run a drill on ${b}`, [synced], () => runDrill(secondary, administrators.slice(0, 1)), ['drill']);
  step(`Check the readiness of ${b}`, steps.all(), () => checkReadiness(primary, secondary));
  last();
  return steps.all();
}
