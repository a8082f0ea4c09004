/** The seal's messages to operators about auto-unseal. Each refusal says how to resolve it. */

const RECOVER = '"holdfast operator unseal -recover" (sys/unseal with recover=true)';

export const SEAL_TEXT = {
  // Vault's texts.
  migrateMissing: 'migrate option not provided and seal migration is pending',
  nothingToMigrate: "can't perform a seal migration, no migration seal found",
  wrongKeys:
    'unable to retrieve stored keys: invalid key: failed to decrypt keys from storage: cipher: message authentication failed',
  wrongRecoveryKeys:
    'invalid key: failed to verify recovery key: recovery key does not match submitted values',

  rightOnesKept: 'at least one of the keys is wrong; right ones are kept and count',
  sealedByOperator: 'an operator sealed this node; unseal it with recovery keys, or restart it',
  migrationPending: (keys: 'unseal' | 'recovery') =>
    `a seal migration is pending; submit the ${keys} keys with "holdfast operator unseal -migrate" (sys/unseal with migrate=true)`,
  waiting: (problem: string) => `waiting for the key service: ${problem}`,
  ifLost: (strict: boolean) =>
    strict
      ? 'the recovery keys of this cluster are strict and cannot decrypt its data: restore access to the key service'
      : `if the key service is lost, submit the recovery keys with ${RECOVER}`,
  strictStanza:
    'the seal stanza sets recovery_strict, so this node does not decrypt with recovery keys: remove the setting to unseal with them',
  notStrict:
    'the seal stanza sets recovery_strict, but the recovery keys of this cluster were not created strict: a quorum of them can decrypt its storage and its backups',
  nothingToRecover: 'this cluster has a Shamir seal: submit its unseal keys without the recover option',
  otherRootKey: 'the wrapped root key does not open the keyring',
  unsealing: 'this node is about to unseal by itself',
  noCopy: 'no configured seal has a copy of the root key',
  recovered:
    'this node was unsealed with recovery keys, and needs them again after a restart: repair the key service, or configure another seal',
  cannotWrap: (problems: readonly string[]) => `failed to wrap the root key: ${problems.join('; ')}`,
  cannotMigrate: (problem: string) => `cannot migrate to a seal that does not work: ${problem}`,
  rewrapDuringMigration: 'cannot rewrap while a seal migration is pending',
  rotationDuringMigration:
    'cannot replace the root key while a seal migration is pending: finish the migration first',
  changingRole: 'this node is changing its role or its data, so no key was replaced; try again',
  activationsEnded:
    'Unused activation tokens may no longer be valid. Revoke their IDs, and create new tokens.',
  unknownReach: 'The root key was replaced. It is not known whether the secondaries have the new one.',
  slowKeyService: 'the key service did not respond in time',
  needsQuorum:
    'an earlier version created the key shares, so the first rotation of the root key needs a quorum of them: run "holdfast operator rekey", under an auto seal with -target=recovery',
  revokedKeepsRootKey: (reason: string) =>
    `The secondary is revoked, but it still has the current root key. Run "holdfast operator rotate-root" on the primary once this is resolved: ${reason}.`,
  notRotated: (reason: string) =>
    `The root key was not replaced, so an attacker with that key, or with earlier key shares and a backup of their time, can still decrypt new data. Run "holdfast operator rotate-root" once this is resolved: ${reason}.`,
  rekeyedSinceApproval:
    'the recovery keys have changed since the seal migration was approved: restart this node and unseal it with -migrate again',
  damaged: 'the wrapped root key is damaged',
  sealMissing: (stored: string, configured: string) =>
    `cannot seal migrate from "${stored}" to ${configured}, no disabled seal in configuration: if another node has migrated the cluster, restart this node with the new seal; otherwise restore the old seal stanza, and to migrate, add disabled = "true" to it and unseal with -migrate`,
  needsMultiseal: 'several seals are enabled: set enable_multiseal = true, or disable all but one',
  severalAtMigration: 'cannot migrate to several seals at once: migrate to one, then add the others',
  severalAtInit: 'cannot initialize with several seals: initialize with one, then add the others',
  severalChanges:
    'cannot add or remove more than one seal at a time: make one change, wait until sys/seal-backend-status reports fully_wrapped, then make the next (VAULT_SEAL_REWRAP_SAFETY=disable overrides this)',
  strictOnSecondary:
    'a DR or performance secondary with strict recovery keys cannot migrate to a Shamir seal: migrate its primary first, or restore the seal stanza',
} as const;
