/** The frames that open a connection: a hello and its response, the transfer of the root key, or a peer RPC. */

import { EMPTY } from '../../../base/bytes.ts';
import { EPOCHS_MAX, SECONDARY_ADDRESSES_MAX } from '../../../base/limits.ts';
import {
  appended,
  bytes,
  defaulted,
  type Field,
  flag,
  frame,
  list,
  mapped,
  number,
  type Of,
  oneOf,
  optional,
  shown,
  struct,
  text,
} from '../../link/frames/fields.ts';
import { EPOCH, HEAD, NAMES } from '../../link/frames/ledger-fields.ts';
import type { Abilities } from '../../link/program.ts';
import { KEY_PROOFS } from '../../link/rotation.ts';
import { ROOT_KEY_IDS } from '../../skeleton/root-key/frames.ts';
import type { Peer } from '../rows.ts';

const NAME_LENGTH_MAX = 128;

export const ADDRESSES = { apiAddress: text, clusterAddresses: list(SECONDARY_ADDRESSES_MAX, text) };
export const EPOCHS = list(EPOCHS_MAX, EPOCH);
const CLUSTER_NAME = appended(shown(NAME_LENGTH_MAX), '');
/** The Vault version that the sender's clients see. */
const API_LEVEL = appended(shown(NAME_LENGTH_MAX), '');
/**
 * Whether large frames may be sent in parts between small ones, and a file copy may be resumed. Every session does both.
 * A peer of 0.5.0 reads the flag, so a hello that begins a session sets it, and the welcome repeats it.
 */
const INTERLEAVES = appended(flag, false);
const ABILITIES: Field<Abilities> = struct({ format: number, types: NAMES, features: defaulted(NAMES, []) });

/** The last fields of a hello and of a welcome: the state of the sender's data, and its addresses. */
const SENDER_STATE = {
  epochs: EPOCHS,
  head: HEAD,
  /** Unix time in ms. */
  time: number,
  ...ADDRESSES,
  /**
   * The lineage proof: a MAC that shows that the sender has the replication set's keys (`lineage-proof.ts`). Absent while the
   * sender has no keyring.
   */
  proof: appended(bytes, EMPTY, (proof) => proof.length === 0),
  clusterName: CLUSTER_NAME,
  /** Version 0.1.0 sends none. Its frames are read, so that it can be fenced, and told why it is refused. */
  abilities: defaulted(ABILITIES, { format: 0, types: [], features: [] }),
  rootKeyIds: ROOT_KEY_IDS,
  /** MACs that show which root keys the sender has. */
  keyProofs: KEY_PROOFS,
};

const PEER = mapped<Peer, Peer>(
  struct({ clusterId: text, ...ADDRESSES, clusterName: CLUSTER_NAME }),
  (peer) => ({ ...peer, clusterAddresses: peer.clusterAddresses.slice(0, SECONDARY_ADDRESSES_MAX) }),
  (peer) => peer,
);

/** The successor of a fenced primary, if it knows one. */
export const SUCCESSOR = appended(optional(struct({ epoch: EPOCH, peer: PEER })), undefined);
export type ReportedSuccessor = NonNullable<Of<typeof SUCCESSOR>>;

const HELLO = frame(1, 'hello', {
  /** The newest protocol version of the sender. */
  version: number,
  /** Build of the program, for status and readiness. */
  software: text,
  purpose: oneOf('purpose', [
    'follow', // A secondary wants WAL entries.
    'bootstrap', // A cluster is about to become a secondary, and requests the root key.
    'announce', // A promoted cluster announces its epoch to its former primary (R8).
  ]),
  setId: text,
  clusterId: text,
  /** Random per start of the process: two clones of one cluster differ in it. */
  instanceId: text,
  secondaryId: text,
  ...SENDER_STATE,
  /** Its X25519 public key in base64, for a primary that has not bound one yet. */
  packageKey: appended(text, ''),
  apiLevel: API_LEVEL,
  interleaves: INTERLEAVES,
});
export type Hello = Of<typeof HELLO>;
export type Purpose = Hello['purpose'];

/** Both sides use the protocol `version` from here on. */
const WELCOME = frame(2, 'welcome', {
  version: number,
  software: text,
  clusterId: text,
  ...SENDER_STATE,
  apiLevel: API_LEVEL,
  interleaves: INTERLEAVES,
  /** Whether the sender supports size-request frames. */
  measures: appended(flag, false),
});
export type Welcome = Of<typeof WELCOME>;

const REFUSE = frame(3, 'refuse', {
  code: oneOf('refusal', [
    'revoked', // The certificate is of this replication set, but no secondary holds it (any more).
    'expired', // The activation token was not used in time.
    'used', // Another cluster has already used the activation token.
    'identity', // The certificate belongs to another secondary ID.
    'set', // Another replication set.
    'version', // No common protocol version, or a release older than the primary's format.
    'fenced', // The sender is no longer the primary.
    'busy', // Temporary: another process of this secondary is connected, or an entry is damaged.
    'unproven', // A lineage proof is required and missing.
  ]),
  text,
  successor: SUCCESSOR,
});
export type Refuse = Of<typeof REFUSE>;
export type RefuseCode = Refuse['code'];

/** X25519, 32 bytes. The primary accepts only the key that is bound to this secondary. */
const BOOTSTRAP_REQUEST = frame(4, 'bootstrap-request', { publicKey: bytes });

const BOOTSTRAP_PACKAGE = frame(5, 'bootstrap-package', {
  /** The root key in a box of `enroll/sealed-box.ts`. */
  sealed: bytes,
  /** The recovery keys cannot open the data. */
  strict: appended(flag, false),
});

/** The request of a peer RPC, sent in place of a hello, or its response. `dr/peer-rpc.ts` encrypts both. */
const RPC = frame(32, 'rpc', { salt: bytes, sealed: bytes });
export type RpcFrame = Of<typeof RPC>;

export const HANDSHAKE_FRAMES = [HELLO, WELCOME, REFUSE, BOOTSTRAP_REQUEST, BOOTSTRAP_PACKAGE, RPC] as const;
