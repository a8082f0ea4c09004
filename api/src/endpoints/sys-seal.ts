/** sys/*: init, unseal, seal, step-down and key rotation. */
import { declareSys } from '../endpoint.ts';
import { KEY_SHARE } from '../key-share-field.ts';
import { DR_OPERATION_TOKEN } from './dr-operation-token.ts';
import { ON_EACH_NODE, UNSEALED } from './sys-states.ts';

export const sysInit = declareSys({
  path: 'init',
  synopsis: 'Initializes a new cluster, or shows whether it is initialized.',
  description: `A new cluster has no keys. Initialization generates a root key that protects all stored data, key shares of which a
threshold unseals it, and the initial root token. They appear only in the response, so store them apart from each
other and from this cluster.

With a Shamir seal the node stays sealed: submit the shares at sys/unseal. With an auto seal it unseals by itself, and
the shares are recovery keys. Unless they are strict, a threshold of them can decrypt the data without the key service.`,
  fields: {
    secret_shares: { type: 'int', default: 0, description: 'Number of key shares to generate, 1 to 255.' },
    secret_threshold: {
      type: 'int',
      default: 0,
      description: 'Number of shares required to unseal, at most the number of shares.',
    },
    pgp_keys: {
      type: 'list',
      public: true,
      description:
        'OpenPGP public keys, base64 of their binary form, one per share. Each share is encrypted to its key.',
    },
    root_token_pgp_key: {
      type: 'string',
      public: true,
      default: '',
      description: 'OpenPGP public key, base64 of its binary form, to which the root token is encrypted.',
    },
    stored_shares: {
      type: 'int',
      default: 0,
      deprecated: true,
      description: 'Accepted for older clients and ignored.',
    },
    recovery_shares: {
      type: 'int',
      default: 0,
      description: 'With an auto seal: number of recovery keys to generate, 1 to 255.',
    },
    recovery_threshold: {
      type: 'int',
      default: 0,
      description: 'With an auto seal: number of recovery keys that make a quorum.',
    },
    recovery_pgp_keys: {
      type: 'list',
      public: true,
      description:
        'With an auto seal: OpenPGP public keys, base64 of their binary form, one per recovery key.',
    },
    recovery_strict: {
      type: 'bool',
      default: false,
      description:
        'With an auto seal: the recovery keys cannot decrypt the data, as in Vault. Losing the service key then loses the data and all backups.',
    },
    generated_deployment: {
      type: 'bool',
      default: false,
      description:
        'Marks the cluster as a generated deployment, whose operators keep their access in an import.',
    },
    awaiting_data: {
      type: 'bool',
      default: false,
      description:
        'The health check fails until the cluster has restored the backup of another one, or has become a DR secondary.',
    },
    prepared_shares: {
      type: 'list',
      sensitive: true,
      description:
        'Key shares to use instead of new ones, hex or base64: all shares of a random 32-byte key. A client that stores them first loses nothing with the response.',
    },
    prepared_root_token: {
      type: 'string',
      sensitive: true,
      description: 'Root token to use instead of a new one: 24 to 128 random letters and digits.',
    },
  },
  operations: {
    read: {
      summary: 'Show whether the cluster is initialized.',
      access: 'unauthenticated',
      states: ON_EACH_NODE,
      unaudited: true,
      outsideTransaction: true,
    },
    update: {
      summary: 'Initialize the cluster.',
      access: 'unauthenticated',
      states: ['uninitialized', 'sealed', 'standby', 'active', 'fenced'],
      unaudited: true,
      outsideTransaction: true,
    },
  },
});

export const sysUnseal = declareSys({
  path: 'unseal',
  synopsis: 'Accepts one key share for unsealing this node.',
  description: `Each key holder submits one share. The node unseals once it has a threshold of shares. A duplicate
share is ignored. A wrong share is detected at the threshold: the progress is reset to 0, and the valid shares stay
accepted.

With an auto seal the shares are recovery keys. They authorize the unseal and the key service decrypts the root key,
unless every share is submitted with recover=true.`,
  fields: {
    key: KEY_SHARE,
    reset: { type: 'bool', default: false, description: 'Discard the shares submitted so far.' },
    reject_wrong_key: {
      type: 'bool',
      description:
        'Refuse a wrong share immediately, and do not count it. Otherwise it is detected at the threshold.',
    },
    migrate: {
      type: 'bool',
      default: false,
      description: 'Approve the migration to the configured seal. Refused when none is pending.',
    },
    recover: {
      type: 'bool',
      default: false,
      description: 'Decrypt the root key with the recovery keys, because the key service is lost.',
    },
  },
  operations: {
    update: {
      summary: 'Submit a key share.',
      access: 'unauthenticated',
      states: ['uninitialized', 'sealed', 'standby', 'active', 'fenced'],
      unaudited: true,
      outsideTransaction: true,
    },
  },
});

export const sysSeal = declareSys({
  path: 'seal',
  synopsis: 'Seals this node.',
  description: `Stops all operations and discards all keys from memory. The node serves only its status until it is
unsealed at sys/unseal. A DR secondary requires a DR operation token.`,
  fields: DR_OPERATION_TOKEN,
  operations: {
    update: {
      summary: 'Seal the node.',
      access: 'sudo',
      onDrSecondary: 'dr-operation',
      states: ['standby', ...UNSEALED],
      status: 204,
      outsideTransaction: true,
    },
  },
});

export const sysSealStatus = declareSys({
  path: 'seal-status',
  inNamespaces: true,
  synopsis: 'Shows whether this node is sealed, and the unseal progress.',
  description: `Shows whether the node is initialized and sealed, the number of shares (n), the threshold (t), and
the number submitted (progress). With an auto seal, n and t count recovery keys, and seal_state and seal_reason say why
the node is sealed. No token is required.`,
  operations: {
    read: {
      summary: 'Show the state of the seal.',
      access: 'unauthenticated',
      states: ON_EACH_NODE,
      unaudited: true,
      outsideTransaction: true,
    },
  },
});

export const sysSealBackendStatus = declareSys({
  path: 'seal-backend-status',
  synopsis: 'Shows whether the seals of this node work.',
  description: `Every node checks its auto seals regularly: it encrypts a value and decrypts the stored root key. This
shows the result for each seal, and whether the root key is stored under the current key of all of them (fully_wrapped).
No token is required.`,
  operations: {
    read: {
      summary: 'Show the health of the seals.',
      access: 'unauthenticated',
      states: ON_EACH_NODE,
      unaudited: true,
      outsideTransaction: true,
    },
  },
});

export const sysStepDown = declareSys({
  path: 'step-down',
  synopsis: 'Makes the active node step down.',
  description: `The node steps down for a while, so that a standby node can take over. A single node stays active. A
DR secondary requires a DR operation token.`,
  fields: DR_OPERATION_TOKEN,
  operations: {
    update: {
      summary: 'Step down.',
      access: 'sudo',
      onDrSecondary: 'dr-operation',
      states: ['active', 'dr-secondary'],
      status: 204,
      outsideTransaction: true,
    },
  },
});

export const sysKeyStatus = declareSys({
  path: 'key-status',
  synopsis: 'Shows which encryption key is in use.',
  description: `Shows the term of the key that encrypts new data, its install time, and its approximate number of
encryptions. The root key has a public ID, a generation and the time of its last rotation. After a rotation,
"credentials_pending" lists the credentials that are not replaced yet.`,
  operations: { read: { summary: 'Show the encryption key in use.', access: 'token' } },
});

const ROTATE = {
  synopsis: 'Rotates the encryption key.',
  description: `Adds a key to the keyring and encrypts everything written from now on with it. Older keys stay
to read older data. Key shares are not changed, and nothing is interrupted.`,
  fields: {},
  operations: {
    update: {
      summary: 'Rotate the encryption key.',
      access: 'sudo',
      status: 204,
      onPerformanceSecondary: 'refuse',
    },
  },
} as const;

export const sysRotate = declareSys({ path: 'rotate', ...ROTATE });

/** The path that OpenBao's CLI uses. */
export const sysRotateKeyring = declareSys({ path: 'rotate/keyring', ...ROTATE });

export const sysRotateRoot = declareSys({
  path: 'rotate/root',
  synopsis: 'Rotates the root key.',
  description: `Replaces the root key and the encryption key, so that the former ones decrypt nothing that is written from
now on. Standby nodes and secondaries follow, and nothing is interrupted. The key shares stay valid: if they have leaked,
rekey instead. The response has a warning while a secondary lacks the new key.`,
  fields: {
    revoke_batch_tokens: {
      type: 'bool',
      default: false,
      description:
        'Reject all earlier batch tokens and OIDC access tokens. Use it after a leak: the former keys can forge them.',
    },
  },
  operations: {
    update: {
      summary: 'Rotate the root key.',
      access: 'sudo',
      status: 204,
      outsideTransaction: true,
    },
  },
});

export const sysRotateConfig = declareSys({
  path: 'rotate/config',
  synopsis: 'Sets when the encryption key is rotated automatically.',
  description: `The key is rotated after it was used a number of times (AES-GCM with random nonces is safe for about
four billion uses), and after an interval when one is set.`,
  fields: {
    max_operations: { type: 'int', description: 'Number of encryptions after which the key is rotated.' },
    interval: {
      type: 'duration',
      description: 'Age at which a key is rotated, at least 24h; 0 disables time-based rotation.',
    },
    enabled: { type: 'bool', description: 'Whether keys are rotated automatically.' },
  },
  operations: {
    read: { summary: 'Show when keys are rotated.', access: 'token' },
    update: {
      summary: 'Set when keys are rotated.',
      access: 'token',
      status: 204,
      onPerformanceSecondary: 'refuse',
    },
  },
});
