/**
 * Derives the events of secret leases (revoked, expired, renewed) from the writes of their storage entries. The events belong to
 * no mount, because disabling a mount ends leases too.
 *
 * Anyone who knows a lease ID may renew it under the default policy. So only a policy rule below `sys/leases/` grants these
 * events, and no rule for the mount does.
 */
import type { Entropy } from '../../../base/env.ts';
import { uuid } from '../../../base/ids.ts';
import { type Namespace, namespacePath, namespaceSuffixOf, relativeTo } from '../../../base/namespace.ts';
import type { Event } from '../../../model/events/event.ts';
import type { SecretLease } from '../../../model/leases/lease.ts';
import { namespaceById } from '../../../model/namespaces/registry.ts';
import { ENDED_LEASE_PREFIX, LEASE_PREFIX, TOKEN_LEASE_ID_PATTERN } from '../../../model/tokens/keys.ts';
import type { Store } from '../../../storage/barrier/store.ts';
import type { EventOrigin } from './engine-event.ts';

/**
 * The `operation` of an event, by the last segment of the type. The Vault Secrets Operator ignores `renew`, and checks its lease
 * at any other.
 */
const OPERATIONS = { revoked: 'revoke', expired: 'expire', renewed: 'renew' } as const;

export type LeaseChange = {
  readonly kind: keyof typeof OPERATIONS;
  /** The lease ID as its holder knows it, relative to its own namespace. */
  readonly id: string;
  readonly namespace: Namespace | undefined;
};

export const LEASE_EVENT_TYPES: readonly string[] = Object.keys(OPERATIONS).map((kind) => `lease/${kind}`);

/** Size limit of `#unheld`. A lease beyond it gets a second event when its row is deleted. */
const UNHELD_MAX = 100_000;

/**
 * Whether a storage key is the row of a secret's lease (not a token's), or the marker that a lease which a failover lost has been
 * revoked.
 */
export function isSecretLeaseKey(key: string): boolean {
  return key.startsWith(LEASE_PREFIX)
    ? !TOKEN_LEASE_ID_PATTERN.test(key)
    : key.startsWith(ENDED_LEASE_PREFIX);
}

/**
 * Turns the writes of lease rows, in commit order, into lease changes. It reports the end of a lease once, however many writes
 * its revocation takes.
 */
export class LeaseWatch {
  readonly #store: Store;
  /** Rows of leases that have ended, or that no client has received yet. */
  readonly #unheld = new Set<string>();

  constructor(store: Store) {
    this.#store = store;
  }

  /** Returns the change that a write of a lease row represents, if any. `row` is undefined for a deletion. */
  async changeOf(key: string, row: SecretLease | undefined): Promise<LeaseChange | undefined> {
    const isLost = key.startsWith(ENDED_LEASE_PREFIX);
    const kind = isLost ? row && 'revoked' : this.#kindOf(key, row);
    if (kind === undefined) return undefined;
    const id = key.slice((isLost ? ENDED_LEASE_PREFIX : LEASE_PREFIX).length);
    const issuer = namespaceSuffixOf(id);
    if (issuer === undefined) return { kind, id, namespace: undefined };
    const namespace = await this.#store.read((tx) => namespaceById(tx, issuer));
    return namespace && { kind, id: relativeTo(namespace, id), namespace };
  }

  #kindOf(key: string, row: SecretLease | undefined): LeaseChange['kind'] | undefined {
    const wasHeld = !this.#unheld.delete(key);
    if (row === undefined) return wasHeld ? 'expired' : undefined;
    if (!row.unconfirmed && !row.revoked && !row.attempts)
      return row.lastRenewal !== undefined && row.renewingUntil === undefined ? 'renewed' : undefined;
    if (this.#unheld.size < UNHELD_MAX) this.#unheld.add(key);
    if (!wasHeld || row.unconfirmed) return undefined;
    return row.revoked ? 'revoked' : 'expired';
  }
}

/**
 * Returns the policy path for the events of a lease. No endpoint has this path, so a rule for `sys/leases/revoke/*` does not take
 * precedence over the one for events.
 */
export function leasePath({ id }: LeaseChange): string {
  return `sys/leases/${id}`;
}

export function leaseEvent(
  entropy: Entropy,
  change: LeaseChange,
  { source, time, index }: EventOrigin,
): Event {
  const path = leasePath(change);
  return {
    id: uuid(entropy),
    source,
    time,
    type: `lease/${change.kind}`,
    namespace: namespacePath(change.namespace),
    metadata: {
      modified: 'true',
      operation: OPERATIONS[change.kind],
      path,
      data_path: path,
      lease_id: change.id,
      ...(index !== undefined && { vault_index: index }),
    },
  };
}
