/**
 * sys/rekey/*: generating new key shares with a quorum of the current ones. OpenBao does the same at sys/rotate/root/*, always
 * with a token and with responses in the usual envelope. Recovery keys have the same pair: sys/rekey-recovery-key/* and
 * sys/rotate/recovery/*.
 */
import { declareSys, type Field, type NodeState } from '../endpoint.ts';
import { KEY_SHARE } from '../key-share-field.ts';
import { CONTROL } from './sys-states.ts';

/** Not on a DR secondary, which uses its primary's key shares. */
const STATES: readonly NodeState[] = ['uninitialized', 'sealed', 'active'];

const UNAUTHENTICATED = {
  access: 'unauthenticated',
  states: STATES,
  unaudited: true,
  outsideTransaction: true,
} as const;

const SHARE_FIELDS = {
  key: KEY_SHARE,
  nonce: {
    type: 'string',
    uuid: true,
    pasted: true,
    default: '',
    description: 'Nonce of the operation the share is meant for.',
  },
} as const satisfies Record<string, Field>;

const REKEY_INIT = {
  synopsis: 'Starts, shows or cancels a replacement of the key shares.',
  description: `A rekey generates new key shares and invalidates the current ones. A threshold of the current
holders submit their shares at sys/rekey/update; the last response contains the new shares. The root key and the
encryption key are replaced too, unless the response warns. DR secondaries of this cluster use the new shares from then on.

With an auto seal it is refused: rekey the recovery keys instead.`,
  fields: {
    secret_shares: { type: 'int', default: 0, description: 'Number of new key shares, 1 to 255.' },
    secret_threshold: { type: 'int', default: 0, description: 'Number of new shares required to unseal.' },
    pgp_keys: {
      type: 'list',
      public: true,
      description: 'OpenPGP public keys, base64 of their binary form, one per new share.',
    },
    backup: {
      type: 'bool',
      default: false,
      description: 'Keep a copy of the encrypted shares at sys/rekey/backup. Needs pgp_keys.',
    },
    nonce: {
      type: 'string',
      uuid: true,
      pasted: true,
      default: '',
      description:
        'For a cancellation: nonce of the rekey to cancel. Cancellations with a nonce are not rate-limited.',
    },
    require_verification: {
      type: 'bool',
      default: false,
      description:
        'Activate the new shares only after a threshold of them was submitted at sys/rekey/verify.',
    },
  },
} as const;

export const sysRekeyInit = declareSys({
  path: 'rekey/init',
  ...REKEY_INIT,
  operations: {
    read: { summary: 'Show the rekey.', ...UNAUTHENTICATED },
    update: { summary: 'Start a rekey.', ...UNAUTHENTICATED },
    delete: { summary: 'Cancel the rekey.', status: 204, ...UNAUTHENTICATED },
  },
});

export const sysRotateRootInit = declareSys({
  path: 'rotate/root/init',
  ...REKEY_INIT,
  operations: {
    read: { summary: 'Show the rekey.', ...CONTROL },
    update: { summary: 'Start a rekey.', ...CONTROL },
    delete: { summary: 'Cancel the rekey.', status: 204, ...CONTROL },
  },
});

const REKEY_UPDATE = {
  synopsis: 'Accepts one current key share for a rekey.',
  description: `The response to the last share contains the new shares. They are shown once. If a share is wrong,
the progress is reset to 0, and the valid ones stay accepted.`,
  fields: SHARE_FIELDS,
} as const;

export const sysRekeyUpdate = declareSys({
  path: 'rekey/update',
  ...REKEY_UPDATE,
  operations: {
    update: { summary: 'Submit a current key share.', ...UNAUTHENTICATED },
  },
});

export const sysRotateRootUpdate = declareSys({
  path: 'rotate/root/update',
  ...REKEY_UPDATE,
  operations: {
    update: { summary: 'Submit a current key share.', ...CONTROL },
  },
});

const REKEY_VERIFY = {
  synopsis: 'Accepts one new key share, to verify that its holder has it.',
  description: `Only for a rekey with require_verification. The response to the last share says that the new shares
are in use. Until then the current ones stay valid.`,
  fields: SHARE_FIELDS,
} as const;

export const sysRekeyVerify = declareSys({
  path: 'rekey/verify',
  ...REKEY_VERIFY,
  operations: {
    read: { summary: 'Show the verification.', ...UNAUTHENTICATED },
    update: { summary: 'Submit a new key share.', ...UNAUTHENTICATED },
    delete: { summary: 'Restart the verification.', ...UNAUTHENTICATED },
  },
});

export const sysRotateRootVerify = declareSys({
  path: 'rotate/root/verify',
  ...REKEY_VERIFY,
  operations: {
    read: { summary: 'Show the verification.', ...CONTROL },
    update: { summary: 'Submit a new key share.', ...CONTROL },
    delete: { summary: 'Restart the verification.', ...CONTROL },
  },
});

const REKEY_BACKUP = {
  synopsis: 'Shows or deletes the copy of encrypted key shares.',
  description: `The shares of the last rekey with backup, as they were encrypted to their holders' OpenPGP keys,
by the fingerprint of the key.`,
  fields: {},
} as const;

export const sysRekeyBackup = declareSys({
  path: 'rekey/backup',
  ...REKEY_BACKUP,
  operations: {
    read: { summary: 'Show the copy.', access: 'token' },
    delete: { summary: 'Delete the copy.', access: 'token', status: 204, onPerformanceSecondary: 'refuse' },
  },
});

export const sysRotateRootBackup = declareSys({
  path: 'rotate/root/backup',
  ...REKEY_BACKUP,
  operations: {
    read: { summary: 'Show the copy.', access: 'token' },
    delete: { summary: 'Delete the copy.', access: 'token', status: 204, onPerformanceSecondary: 'refuse' },
  },
});

const RECOVERY_INIT = {
  synopsis: 'Starts, shows or cancels a replacement of the recovery keys.',
  description: `Only with an auto seal. A threshold of the current holders submit their recovery keys at
sys/rekey-recovery-key/update; the last response contains the new ones. The root key is replaced too, unless the
response warns, as it does while the key service is down. DR secondaries of this cluster use the new keys from then on.`,
  fields: {
    ...REKEY_INIT.fields,
    secret_threshold: {
      type: 'int',
      default: 0,
      description: 'Number of new recovery keys that make a quorum.',
    },
    backup: {
      type: 'bool',
      default: false,
      description: 'Keep a copy of the encrypted keys at sys/rekey/recovery-key-backup. Needs pgp_keys.',
    },
  },
} as const;

export const sysRekeyRecoveryKeyInit = declareSys({
  path: 'rekey-recovery-key/init',
  ...RECOVERY_INIT,
  operations: {
    read: { summary: 'Show the rekey.', ...UNAUTHENTICATED },
    update: { summary: 'Start a rekey.', ...UNAUTHENTICATED },
    delete: { summary: 'Cancel the rekey.', status: 204, ...UNAUTHENTICATED },
  },
});

export const sysRotateRecoveryInit = declareSys({
  path: 'rotate/recovery/init',
  ...RECOVERY_INIT,
  operations: {
    read: { summary: 'Show the rekey.', ...CONTROL },
    update: { summary: 'Start a rekey.', ...CONTROL },
    delete: { summary: 'Cancel the rekey.', status: 204, ...CONTROL },
  },
});

export const sysRekeyRecoveryKeyUpdate = declareSys({
  path: 'rekey-recovery-key/update',
  ...REKEY_UPDATE,
  operations: {
    update: { summary: 'Submit a current key share.', ...UNAUTHENTICATED },
  },
});

export const sysRotateRecoveryUpdate = declareSys({
  path: 'rotate/recovery/update',
  ...REKEY_UPDATE,
  operations: {
    update: { summary: 'Submit a current key share.', ...CONTROL },
  },
});

export const sysRekeyRecoveryKeyVerify = declareSys({
  path: 'rekey-recovery-key/verify',
  ...REKEY_VERIFY,
  operations: {
    read: { summary: 'Show the verification.', ...UNAUTHENTICATED },
    update: { summary: 'Submit a new key share.', ...UNAUTHENTICATED },
    delete: { summary: 'Restart the verification.', ...UNAUTHENTICATED },
  },
});

export const sysRotateRecoveryVerify = declareSys({
  path: 'rotate/recovery/verify',
  ...REKEY_VERIFY,
  operations: {
    read: { summary: 'Show the verification.', ...CONTROL },
    update: { summary: 'Submit a new key share.', ...CONTROL },
    delete: { summary: 'Restart the verification.', ...CONTROL },
  },
});

export const sysRekeyRecoveryKeyBackup = declareSys({
  path: 'rekey/recovery-key-backup',
  ...REKEY_BACKUP,
  operations: {
    read: { summary: 'Show the copy.', access: 'token' },
    delete: { summary: 'Delete the copy.', access: 'token', status: 204, onPerformanceSecondary: 'refuse' },
  },
});

export const sysRotateRecoveryBackup = declareSys({
  path: 'rotate/recovery/backup',
  ...REKEY_BACKUP,
  operations: {
    read: { summary: 'Show the copy.', access: 'token' },
    delete: { summary: 'Delete the copy.', access: 'token', status: 204, onPerformanceSecondary: 'refuse' },
  },
});
