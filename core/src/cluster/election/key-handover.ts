/**
 * Gives a new root key to the unsealed nodes of the cluster, in the commit that installs it (docs/formats/key-handover.md). So
 * whichever node takes over afterwards can read the data. Each unsealed node publishes a ticket in its heartbeat: its X25519
 * public key and a secret, authenticated with the current root key.
 *
 * Invariants
 *   -   The key is encrypted to private keys that exist only in the memory of unsealed nodes. No disk and no former key opens it.
 *   -   A node gets it only while the cluster lists its heartbeat, and only with a ticket under the present root key. Whoever can
 *       write heartbeats, and has a retired key or none, gets nothing.
 *   -   A node takes a key only together with the secret in its ticket. Whoever can write the storage, and has no root key, cannot
 *       move it to a keyring of their own.
 */
import {
  type Bytes,
  concat,
  EMPTY,
  equalConstantTime,
  fromBase64,
  toBase64,
  utf8,
  wipe,
  xor,
} from '../../base/bytes.ts';
import type { Crypto } from '../../base/crypto.ts';
import type { Env } from '../../base/env.ts';
import { openBox, sealTo } from '../../base/sealed-box.ts';
import type { Member } from '../../model/ha/nodes.ts';
import { type BarrierControl, HANDOVER_KEY } from '../../storage/barrier/barrier.ts';
import type { Entry } from '../../storage/engine/engine.ts';

export type KeyHandoverDeps = {
  readonly env: Pick<Env, 'crypto' | 'log'>;
  /** The barrier of the node's current vault. */
  barrier(): BarrierControl;
  members(): Promise<readonly Member[]>;
};

type KeyPair = ReturnType<Crypto['x25519Generate']>;
type Recipient = { readonly publicKey: Bytes; readonly secret: Bytes };

const VERSION = 1;
/** The length of a root key, a public key, a secret and a tag, each. */
const PART_BYTES = 32;
const TICKET_BYTES = 3 * PART_BYTES;
/** A sealed box adds a version, a public key and a GCM tag to the root key and the secret. */
const RECORD_BYTES = TICKET_BYTES + 1 + 3 * PART_BYTES + 16;

export class KeyHandover {
  readonly #deps: KeyHandoverDeps;
  #pair: KeyPair | undefined;
  #ticket: string | undefined;

  constructor(deps: KeyHandoverDeps) {
    this.#deps = deps;
  }

  /** Returns the ticket for this node's heartbeat. A node that is between two vaults repeats its last one. */
  ticket(): string | undefined {
    const { crypto } = this.#deps.env;
    const barrier = this.#deps.barrier();
    if (barrier.sealed()) return this.#ticket;
    this.#pair ??= crypto.x25519Generate();
    const rootKey = barrier.rootKey();
    this.#ticket = toBase64(ticketOf(crypto, rootKey, recipientOf(crypto, this.#pair)));
    wipe(rootKey);
    return this.#ticket;
  }

  /** Whether the node was unsealed since its last heartbeat. */
  lacksTicket(): boolean {
    return this.#ticket === undefined && !this.#deps.barrier().sealed();
  }

  /** Wipes the key pair, so that the memory of a sealed node cannot decrypt the stored entry. */
  forget(): void {
    wipe(this.#pair?.privateKey ?? EMPTY);
    this.#pair = undefined;
    this.#ticket = undefined;
  }

  /**
   * Builds the storage entry that holds the root key `next` for each node, for the commit that installs it. It includes this
   * node, whose commit may succeed although it sees a failure.
   */
  async entryFor(next: Bytes): Promise<Entry> {
    const { crypto, log } = this.#deps.env;
    const barrier = this.#deps.barrier();
    const members = await this.#deps.members();
    const stored = await barrier.ledger.begin().get(HANDOVER_KEY);
    const rootKey = barrier.rootKey();
    const records = new Map<string, Bytes>();
    const admit = (shown: unknown): boolean => {
      const ticket = (typeof shown === 'string' && fromBase64(shown)) || EMPTY;
      // A partitioned node's last heartbeat has a ticket under a retired root key. The previous hand-over stored a renewed ticket
      // for it.
      const renewed = recordOf(stored, ticket.subarray(0, PART_BYTES))?.subarray(0, TICKET_BYTES);
      const recipient = openTicket(crypto, rootKey, ticket) ?? openTicket(crypto, rootKey, renewed ?? EMPTY);
      if (recipient !== undefined)
        records.set(toBase64(recipient.publicKey), recordFor(crypto, next, recipient));
      return recipient !== undefined;
    };
    try {
      admit(this.ticket());
      const nodes = members
        .filter(({ keyTicket }) => admit(keyTicket))
        .map(({ apiAddress, hostname }) => apiAddress || hostname);
      log
        .named('core')
        .write('info', 'handing a new root key to the unsealed nodes', { nodes: nodes.join(', ') });
      return { key: HANDOVER_KEY, value: concat(Uint8Array.of(VERSION), ...records.values()) };
    } finally {
      wipe(rootKey);
    }
  }

  /** The root key that the entry holds for this node, if any. Wipe it after use. */
  open(stored: Bytes): Bytes | undefined {
    const { crypto } = this.#deps.env;
    const pair = this.#pair;
    const record = pair && recordOf(stored, pair.publicKey);
    const content = record && contentOf(crypto, pair, record);
    if (pair === undefined || content === undefined) return undefined;
    const isAuthentic = equalConstantTime(content.subarray(PART_BYTES), recipientOf(crypto, pair).secret);
    const rootKey = isAuthentic ? concat(content.subarray(0, PART_BYTES)) : undefined;
    wipe(content);
    return rootKey;
  }
}

function recipientOf(crypto: Crypto, { publicKey, privateKey }: KeyPair): Recipient {
  return { publicKey, secret: derive(crypto, privateKey, publicKey, 'secret') };
}

/** Encrypt-then-MAC. A public key has only one secret, so its pad never covers two values. */
function ticketOf(crypto: Crypto, rootKey: Bytes, { publicKey, secret }: Recipient): Bytes {
  const body = concat(publicKey, xor(secret, derive(crypto, rootKey, publicKey, 'pad')));
  return concat(body, derive(crypto, rootKey, body, 'tag'));
}

function openTicket(crypto: Crypto, rootKey: Bytes, ticket: Bytes): Recipient | undefined {
  if (ticket.length !== TICKET_BYTES) return undefined;
  const publicKey = ticket.subarray(0, PART_BYTES);
  const secret = xor(ticket.subarray(PART_BYTES, 2 * PART_BYTES), derive(crypto, rootKey, publicKey, 'pad'));
  const recipient = { publicKey, secret };
  return equalConstantTime(ticket, ticketOf(crypto, rootKey, recipient)) ? recipient : undefined;
}

function recordFor(crypto: Crypto, rootKey: Bytes, recipient: Recipient): Bytes {
  const content = concat(rootKey, recipient.secret);
  try {
    return concat(
      ticketOf(crypto, rootKey, recipient),
      sealTo(crypto, recipient.publicKey, 'key handover', content),
    );
  } finally {
    wipe(content);
  }
}

/**
 * Returns the record for `publicKey` in the stored entry. An entry of another version holds nothing for this node, which then
 * needs an unseal.
 */
function recordOf(stored: Bytes | undefined, publicKey: Bytes): Bytes | undefined {
  if (stored?.[0] !== VERSION) return undefined;
  for (let at = 1; at + RECORD_BYTES <= stored.length; at += RECORD_BYTES)
    if (equalConstantTime(stored.subarray(at, at + PART_BYTES), publicKey))
      return stored.subarray(at, at + RECORD_BYTES);
  return undefined;
}

function contentOf(crypto: Crypto, pair: KeyPair, record: Bytes): Bytes | undefined {
  try {
    return openBox(crypto, pair, 'key handover', record.subarray(TICKET_BYTES));
  } catch {
    // X25519 reports a low-order public key in a damaged box only by throwing.
    return undefined;
  }
}

function derive(crypto: Crypto, key: Bytes, subject: Bytes, use: 'secret' | 'pad' | 'tag'): Bytes {
  return crypto.hkdf(key, EMPTY, concat(utf8(`holdfast key handover 1 ${use}`), subject), PART_BYTES);
}
