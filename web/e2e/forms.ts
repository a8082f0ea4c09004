/** Every file of the interface that holds fields to type into, and the screens on which hostile texts are typed there. */
import { globSync, readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

export type FormsOfFile = {
  /** Names of `screens.ts`. */
  readonly screens: readonly string[];
  /** By the name of a field: what to send in place of a text that the form itself refuses. */
  readonly valid?: Readonly<Record<string, string>>;
  /** Buttons that send something although they end no form. */
  readonly buttons?: readonly string[];
  /** What is typed here is not sent as a change: it leads to a page, or is read by the browser or the server alone. */
  readonly sendsNothing?: true;
  /** Why nothing is asked before what is typed here is left; `sendsNothing` is a reason, too. */
  readonly unguarded?: string;
};

export const FORMS: Readonly<Record<string, FormsOfFile>> = {
  'audit/enable.tsx': { screens: ['audit-enable'], valid: { Path: 'other' } },
  'auth/configuration.tsx': { screens: ['auth-config-edit'] },
  'auth/create-entry.tsx': {
    screens: ['user-create', 'role-create'],
    valid: { Username: 'other', Name: 'other' },
  },
  'auth/enable.tsx': { screens: ['auth-enable'] },
  'auth/entry.tsx': { screens: ['user-edit', 'role-edit'] },
  'auth/lockout.tsx': { screens: ['auth-lockout-edit'] },
  'auth/method-settings.tsx': { screens: ['auth-settings-edit'] },
  // The tour has no AWS mount: aws-auth.test.ts fills it in.
  'auth/role-tags.tsx': { screens: [] },
  'auth/secret-ids.tsx': { screens: ['secret-id-form'] },
  'accounts/new-entry.tsx': {
    screens: ['database-create', 'aws-create', 'ldap-create'],
    valid: { Name: 'other' },
  },
  'aws/configuration.tsx': { screens: ['aws-configuration-edit'] },
  'aws/credentials.tsx': { screens: ['aws-role'] },
  'aws/role-form.tsx': { screens: ['aws-role-edit'] },
  'ldap/configuration.tsx': { screens: ['ldap-configuration-edit'] },
  'ldap/entry-form.tsx': { screens: ['ldap-role-edit'] },
  'database/entry-form.tsx': { screens: ['database-role-edit'] },
  'backups/create.tsx': { screens: ['backup-create'], valid: { Name: 'other' } },
  'backups/restore.tsx': {
    screens: ['backup-restore'],
    valid: { 'Point in time': '03:12' },
    unguarded: 'a dry run',
  },
  'backups/settings.tsx': { screens: ['backup-settings'] },
  'recover/changes.tsx': { screens: ['recover-changes'], sendsNothing: true, unguarded: 'a filter' },
  'recover/plan.tsx': {
    screens: ['recover-changes'],
    valid: { 'Path in the backup': 'other' },
    unguarded: 'a dry run',
  },
  'recover/point-in-time.tsx': {
    screens: ['recover'],
    valid: { 'Point in time': '03:12' },
    unguarded: 'a time to look at',
  },
  // The tour has no Vault: from-vault.test.ts visits these.
  'restore/pending.tsx': { screens: [] },
  'restore/restore.tsx': { screens: [] },
  'source/enable.tsx': { screens: [] },
  'source/source.tsx': { screens: [] },
  'dr/admission.tsx': { screens: ['failback'], sendsNothing: true },
  'dr/authorise.tsx': { screens: ['failback'], sendsNothing: true },
  // The tour has no witness: auto-failover.test.ts fills these in.
  'dr/auto-failover/auto-failover.tsx': { screens: [] },
  'dr/auto-failover/settings.tsx': { screens: [] },
  'dr/doctor.tsx': { screens: ['doctor-form'] },
  'dr/drills.tsx': {
    screens: ['drill-form'],
    valid: { 'Your checks': 'other', 'Token for the checks': 'other' },
    unguarded: 'a trial',
  },
  'dr/key-form.tsx': { screens: ['key-link'], unguarded: 'a key that somebody holds' },
  'namespaces/create.tsx': { screens: ['namespace-create'], valid: { Name: 'other' } },
  'namespaces/namespace.tsx': { screens: ['namespace'] },
  'namespaces/unlock.tsx': { screens: ['namespace-unlock-dialog'], unguarded: 'a key that somebody holds' },
  'oidc/create.tsx': { screens: ['oidc-scope-create'], valid: { Name: 'other' } },
  'oidc/form.tsx': { screens: ['oidc-client-edit', 'oidc-provider-edit'] },
  'identity/aliases.tsx': { screens: ['entity-alias'] },
  'identity/create.tsx': { screens: ['group-create'], valid: { Name: 'other' } },
  'identity/group-members.tsx': { screens: ['namespace-group-create'], valid: { Name: 'other' } },
  'identity/member.tsx': { screens: ['entity-edit', 'group-edit'] },
  'leases/lease-actions.tsx': { screens: ['lease-renew-dialog'], unguarded: 'a dialog' },
  'leases/lease.tsx': { screens: ['lease-renew-dialog'], unguarded: 'a dialog' },
  'leases/leases.tsx': { screens: ['leases'], sendsNothing: true },
  'mfa/enforcement.tsx': { screens: ['mfa-enforcement-create'], valid: { Name: 'other' } },
  'mfa/method.tsx': { screens: ['mfa-method-create'] },
  'mfa/setup.tsx': { screens: ['mfa-setup'] },
  'performance/add-secondary.tsx': { screens: ['performance-secondary-add'] },
  'performance/manage.tsx': { screens: ['performance-promote-dialog'], unguarded: 'a dialog' },
  'performance/update-primary.tsx': {
    screens: ['performance-secondary-manage'],
    valid: { 'Secondary activation token': 'other' },
  },
  'pki/changes.tsx': { screens: ['pki-issuer-edit'] },
  'pki/order.tsx': { screens: ['pki-import'] },
  'policies/create.tsx': { screens: ['policy-create'], valid: { Name: 'other' } },
  // The editor is no native field: policy.test.ts types into it.
  'policies/edit.tsx': { screens: [] },
  'policies/path-check.tsx': { screens: ['policy'], unguarded: 'a question' },
  'policies/policy-form.tsx': { screens: ['policy-create'] },
  'quotas/create.tsx': { screens: ['quota-create'], valid: { Name: 'other', Rate: '10' } },
  'replication/activation.tsx': { screens: ['secondary-token'], sendsNothing: true },
  'quotas/quota-form.tsx': { screens: ['quota-edit'] },
  'replication/add-secondary.tsx': { screens: ['secondary-add'] },
  'replication/enable-form.tsx': { screens: ['enable-primary', 'enable-secondary'] },
  'replication/leave-primary.tsx': {
    screens: ['primary-demote-dialog', 'fenced-demote-dialog'],
    // Of some texts nothing is left that could be a token.
    valid: { Token: 'other' },
    unguarded: 'a dialog',
  },
  'replication/public-key.tsx': { screens: ['enable-secondary'], buttons: ['Generate public key'] },
  'seal/encryption-key.tsx': {
    screens: ['seal-encryption-key-edit'],
    valid: { 'Maximum age': '24h', 'Maximum encryptions': '2000000' },
  },
  'seal/rekey.tsx': { screens: ['seal-rekey'] },
  'tools/console.tsx': { screens: ['console'], sendsNothing: true },
  'tools/token-form.tsx': {
    screens: ['tools-unwrap'],
    valid: { 'Wrapping token': 'other' },
    unguarded: 'a token that somebody holds',
  },
  'tools/wrap.tsx': { screens: ['tools-wrap'], valid: { 'Key 1': 'other' } },
  'secondary/decode.tsx': {
    screens: ['dr-operation-token-made', 'dr-operation-token-decrypt'],
    buttons: ['Decode here'],
    sendsNothing: true,
  },
  'secondary/manage-secondary.tsx': {
    screens: ['dr-manage'],
    buttons: ['Recover', 'Reindex', 'Check the index'],
    unguarded: 'a token that somebody holds',
  },
  'secondary/operation-token-field.tsx': { screens: ['dr-promote'], buttons: ['Promote cluster'] },
  // It shows only after a failover has lost a rekey, which the tour has not: lost-rekey.test.ts fills it in.
  'dr/lost-rekey.tsx': { screens: [] },
  'secondary/operation-token.tsx': {
    screens: ['dr-operation-token-pgp', 'dr-operation-token-running'],
    valid: { 'PGP key': 'mQENBFv=' },
    buttons: ['Generate Operation Token'],
  },
  'secondary/promote.tsx': { screens: ['dr-promote'], buttons: ['Promote cluster'] },
  'secondary/stranded.tsx': { screens: ['dr-stranded'], sendsNothing: true },
  'secondary/update-primary.tsx': { screens: ['dr-update-primary'], buttons: ['Leave the primary'] },
  'secrets/collection-list.tsx': { screens: ['aws-unlisted'], valid: { Name: 'other' }, sendsNothing: true },
  'secrets/create.tsx': { screens: ['secret-create'], valid: { Path: 'other' } },
  'secrets/edit.tsx': {
    screens: ['secret-edit', 'secret-edit-json'],
    valid: { 'Secret as JSON': '{"a":"b"}' },
  },
  'secrets/enable.tsx': { screens: ['secrets-enable'], valid: { Path: 'other' } },
  'secrets/folder.tsx': { screens: ['secrets-unlisted'], valid: { Path: 'other' }, sendsNothing: true },
  'secrets/metadata.tsx': { screens: ['secret-metadata-edit'] },
  'secrets/mount.tsx': { screens: ['secrets-mount-edit'] },
  'secrets/search.tsx': { screens: ['secrets-search'], sendsNothing: true },
  'secrets/settings-card.tsx': { screens: ['secrets-mount-edit', 'auth-settings-edit'] },
  'secrets/secret-form.tsx': {
    screens: ['secret-create-folder'],
    valid: { Path: 'other', 'Key 2': 'other' },
  },
  'start/init.tsx': {
    screens: ['init', 'init-pgp'],
    valid: { 'Key shares': '2', 'Key threshold': '2', 'PGP key 1': 'mQENBFv=', 'PGP key 2': 'mQENBFv=' },
  },
  'start/join.tsx': { screens: ['init-join'] },
  'start/login-namespace.tsx': { screens: ['login-userpass'], unguarded: 'a login' },
  'start/login.tsx': {
    screens: ['login-userpass', 'login-oidc', 'login-approle', 'login-kubernetes'],
    unguarded: 'a login',
  },
  // It shows only during a login with MFA, which the tour has not: mfa.test.ts fills it in.
  'start/second-factor.tsx': { screens: [] },
  'start/unseal.tsx': { screens: ['unseal'], unguarded: 'a key that somebody holds' },
  'tasks/application.tsx': {
    screens: ['task-application'],
    valid: { 'Application name': 'other', Folder: 'other', 'First secret': 'other', 'AppRole path': 'other' },
  },
  'tasks/certificate.tsx': {
    screens: ['task-certificate'],
    valid: { Domain: 'example.com', 'Host name': 'example.com', 'Mount path': 'other', 'Role name': 'other' },
  },
  'tasks/database.tsx': {
    screens: ['task-database'],
    valid: {
      Host: 'other',
      Username: 'other',
      Password: 'other',
      'Mount path': 'other',
      'Connection name': 'other',
      'Role name': 'other',
    },
  },
  'tokens/create-role.tsx': { screens: ['token-role-create'], valid: { Name: 'other' } },
  'tokens/create.tsx': { screens: ['token-create'] },
  'tokens/lookup.tsx': {
    screens: ['token-lookup-token', 'token-lookup-accessor'],
    unguarded: 'a look-up',
  },
  'tokens/role.tsx': { screens: ['token-role-edit'] },
  'tokens/token-facts.tsx': { screens: ['token-renew-dialog'], unguarded: 'a dialog' },
  'ssh/authority.tsx': { screens: ['ssh-authority'] },
  'ssh/create.tsx': { screens: ['ssh-create'], valid: { Name: 'other' } },
  'ssh/credentials.tsx': { screens: ['ssh-credentials'] },
  'ssh/role.tsx': { screens: ['ssh-role-edit'] },
  'totp/create.tsx': { screens: ['totp-create'], valid: { Name: 'other' } },
  'totp/key.tsx': { screens: ['totp-key'] },
  'transit/action-form.tsx': {
    screens: ['transit-sign', 'transit-hash'],
    valid: { 'Key version': '1' },
    unguarded: 'an order to a key',
  },
  'transit/create.tsx': {
    screens: ['transit-create', 'transit-restore'],
    valid: { Name: 'other', Backup: 'other' },
  },
  'transit/key.tsx': { screens: ['transit-key-edit'] },
};

/** What a person can type into, and the parts of pages that consist of it. */
const FIELDS =
  /<(?:TextField|SecretField|TextArea|PairRows|OpenByName|PgpKeyField|FormFields|EndpointForm|EndpointCard|LeaseActions|PastedToken|CheckedForm|SecretArea|CodeEditor|SecretForm|SettingsCard|PolicyForm|OperationTokenField|TokenField|input|textarea)\b/;

/** Files below `src/pages` that hold fields. */
export function filesWithFields(): readonly string[] {
  const pages = fileURLToPath(new URL('../src/pages/', import.meta.url));
  return globSync('**/*.tsx', { cwd: pages })
    .filter((path) => FIELDS.test(readFileSync(`${pages}${path}`, 'utf8')))
    .sort();
}
