/** Mutants of the rule that a revocation only moves forward, and of what a restore and a stranded set must keep. */
import { HISTORIES, type Mutant } from '../src/mutants/mutant.ts';

const REPLICATION = 'requests/system/replication';
const REVIEW = `${REPLICATION}/stranded/review.ts`;
const KEEP = `${REPLICATION}/restore/keep.ts`;
const OVERSIGHT = `${REPLICATION}/restore/oversight.ts`;
const USERPASS = 'backends/auth/userpass/put-back.ts';

const EDITS: readonly Mutant[] = [
  {
    name: 'a-rejoin-applies-nothing',
    file: REVIEW,
    find: 'narrows ? await applyRestrictions(',
    replace: 'false ? await applyRestrictions(',
    breaks: 'a lost revocation waits for an operator',
    profile: 'lost-revocations',
  },
  {
    name: 'a-restore-revives-tokens',
    file: KEEP,
    find: 'if (!revivesCredentials) await keepRevocations(restoring);',
    replace: '',
    breaks: 'a token that was revoked after the restore point works again',
    profile: 'restored-revocations',
  },
  {
    name: 'a-rejoin-applies-what-grants',
    file: `${REPLICATION}/put-back/restrictions.ts`,
    find: "narrow === 'whole' && plan.state",
    replace: "(narrow === 'whole' || ['policy', 'group'].includes(how.kind)) && plan.state",
    breaks: 'a lost change that both restricts and grants is applied without an operator',
  },
  {
    name: 'a-removed-member-stays',
    file: `${REPLICATION}/put-back/of-identity.ts`,
    find: 'grantsNothing ? await restriction() : RESTRICTS',
    replace: 'RESTRICTS',
    breaks: 'a member who was removed from a group keeps its policies after the rejoin',
  },
  {
    name: 'a-deleted-role-keeps-secret-ids',
    file: 'backends/auth/approle/put-back.ts',
    find: '...(await orphanedSecretIds(at, rows)),',
    replace: '',
    breaks: 'the secret IDs of a role that was deleted and created again work after the rejoin',
  },
  {
    name: 'a-sole-key-is-dropped',
    file: REVIEW,
    find: '(mayHoldKey && (await addsKey(',
    replace: '(false && (await addsKey(',
    breaks: 'a stranded set with the only copy of a key can be dropped',
  },
  {
    name: 'a-changed-policy-is-dropped',
    file: REVIEW,
    find: "plan.state === 'same' ||",
    replace: "plan.state === 'same' || (write.how.kind === 'policy' && write.changes[0]?.was) ||",
    breaks: 'a stranded set with the only copy of a changed policy is dropped by itself',
    profile: 'lost-policy',
  },
  {
    name: 'a-rejoin-keeps-old-passwords',
    file: USERPASS,
    find: 'if (isRevived) {',
    replace: 'if (false) {',
    breaks: 'a password that a lost write has replaced works after the rejoin',
    profile: 'lost-revocations',
  },
  {
    name: 'a-password-follows-its-mount',
    file: USERPASS,
    find: 'isDisplaced || (wasDeleted && !isWider)',
    replace: 'wasDeleted && !isWider',
    breaks: "a rejoin sets a lost password in an auth method that has become another tenant's",
  },
  {
    name: 'a-restore-returns-members',
    file: 'backends/engines/identity/storage-keys.ts',
    find: ', restore: restoreGroup }',
    replace: ' }',
    breaks: 'a member who was removed after the restore point is in the group again',
    profile: 'restored-revocations',
  },
  {
    name: 'a-restore-revives-logins',
    file: `${REPLICATION}/restore/mounts.ts`,
    find: 'if (!restoring.revives)',
    replace: 'if (false)',
    breaks: 'a replaced password, a destroyed secret ID or a removed member works again after a restore',
  },
  {
    name: 'a-restore-takes-key-versions',
    file: `${REPLICATION}/restore/mounts.ts`,
    find: 'await keepKeys(restoring, pair, writes);',
    replace: '',
    breaks: 'what was encrypted after the restore point cannot be decrypted',
  },
  {
    name: 'a-restore-ends-auditing',
    file: OVERSIGHT,
    find: 'await keepAuditDevices(tx, live);',
    replace: '',
    breaks: 'an audit device that was enabled after the restore point is gone',
  },
  {
    name: 'a-restore-ends-backups',
    file: OVERSIGHT,
    find: 'await keepBackups(tx, live);',
    replace: '',
    breaks: 'a backup that was configured after the restore point is gone',
  },
  {
    name: 'a-recovery-ignores-lost-passwords',
    file: 'backends/auth/userpass/recovery.ts',
    find: 'if (!isReplaced) return;',
    replace: 'return;',
    breaks: 'a recovered user has the password that a stranded write has replaced',
  },
];

export const REVOCATION_MUTANTS: readonly Mutant[] = EDITS.map((mutant) => ({
  profile: HISTORIES,
  ...mutant,
}));
