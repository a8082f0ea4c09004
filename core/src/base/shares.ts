/**
 * Divides a node's limited resources among tenants (docs/decisions/0094-shares.md).
 *
 * A tenant may hold a fraction of what the other tenants leave free, and the same rule divides its share among its child
 * namespaces and mounts. So creating more of these does not enlarge a share, and an owner that reaches its limit still leaves
 * capacity for others.
 */
import type { Namespace } from './namespace.ts';
import { Refusal } from './refusal.ts';

/**
 * Who holds a resource, as a path from the outermost level: namespaces, a mount, then any subdivision of the mount. The first
 * level is the tenant.
 */
export type Owner = readonly string[];

/** The `resource` label of the metric. */
export type Resource =
  | 'requests'
  | 'request_bodies'
  | 'steps'
  | 'calls'
  | 'key_threads'
  | 'password_threads'
  | 'mount_table'
  | 'audit_log'
  | 'subscriptions'
  | 'prefix_revocations';

/** Releases what was taken. Call it once. */
export type Release = () => void;

/** The refusal of an owner that has exhausted its share. The request pipeline counts these in a metric. */
export class OverShare extends Refusal {
  readonly resource: Resource;
  constructor(resource: Resource, status: number, text: string) {
    super(status, text);
    this.resource = resource;
  }
}

const HALF = 1 / 2;
/** The fraction at each level below the tenant. A half at each level would leave little for a mount in a nested namespace. */
export const NESTED_FRACTION = 0.9;
/** Deeper namespaces count as their ancestor at this level. */
const LEVELS_MAX = 4;

/** The owner for `below` in a namespace. Each mount of the root namespace is a tenant of its own. */
export function ownerOf(namespace: Namespace | undefined, ...below: readonly string[]): Owner {
  return namespace === undefined ? below : [...ownerOfPath(namespace.path), ...below];
}

/** The owner for a path from the root namespace, such as a lease ID: its first segments. */
export function ownerOfPath(path: string): Owner {
  return path
    .split('/', LEVELS_MAX + 1)
    .slice(0, -1)
    .map((name) => `${name}/`);
}

/** How much of `free` an owner may still take, given what each of its levels holds. */
export function availableShare(free: number, held: readonly number[], tenantFraction = HALF): number {
  return held.reduce(
    (available, own, level) =>
      Math.max(0, Math.ceil((available + own) * (level === 0 ? tenantFraction : NESTED_FRACTION)) - own),
    free,
  );
}

/** A node of the ownership tree. It exists while it holds something. */
type Holder = { held: number; below: Map<string, Holder> | undefined };

export class Shares {
  readonly #capacity: number;
  readonly #tenantFraction: number;
  readonly #all: Holder = { held: 0, below: undefined };

  constructor(capacity = Number.POSITIVE_INFINITY, tenantFraction = HALF) {
    this.#capacity = capacity;
    this.#tenantFraction = tenantFraction;
  }

  /** The amount that `owner` holds, or the total without an owner. */
  held(owner?: Owner): number {
    return (owner && this.#levels(owner).at(-1)) ?? this.#all.held;
  }

  available(owner: Owner, capacity = this.#capacity): number {
    return availableShare(capacity - this.#all.held, this.#levels(owner), this.#tenantFraction);
  }

  /**
   * Takes `amount`, or returns undefined if it exceeds the share. An owner's only item may exceed it, or it could never be
   * served.
   */
  take(owner: Owner, amount = 1): Release | undefined {
    const available = this.available(owner);
    return amount <= available || (available > 0 && this.held(owner) === 0)
      ? this.add(owner, amount)
      : undefined;
  }

  /** Takes `amount` even beyond the share. */
  add(owner: Owner, amount = 1): Release {
    this.change(owner, amount);
    return () => this.change(owner, -amount);
  }

  /** Returns the largest owner: the tenant that holds the most, its largest child, and so on. */
  largest(): Owner {
    const owner: string[] = [];
    for (let { below } = this.#all; below !== undefined && below.size > 0;) {
      const [name, holder] = [...below].reduce((most, one) => (one[1].held > most[1].held ? one : most));
      owner.push(name);
      below = holder.below;
    }
    return owner;
  }

  /** Whether `owner` holds more than `other` and than `floor`, at the first level at which the two differ. */
  outweighs(owner: Owner, other: Owner, floor: number): boolean {
    let { below } = this.#all;
    for (const [level, name] of owner.entries()) {
      const holder = below?.get(name);
      if (holder === undefined || holder.held <= floor) return false;
      const rival = other[level] ?? name;
      if (rival !== name) return holder.held > (below?.get(rival)?.held ?? 0);
      below = holder.below;
    }
    return false;
  }

  #levels(owner: Owner): readonly number[] {
    let holder: Holder | undefined = this.#all;
    return owner.map((name) => {
      holder = holder?.below?.get(name);
      return holder?.held ?? 0;
    });
  }

  /** Adjusts the amount of `owner`, for a caller that tracks amounts itself. A negative one releases. */
  change(owner: Owner, amount: number): void {
    let above = this.#all;
    above.held += amount;
    for (const name of owner) {
      above.below ??= new Map();
      const holder = above.below.get(name) ?? { held: 0, below: undefined };
      holder.held += amount;
      if (holder.held === 0) above.below.delete(name);
      else if (holder.held === amount) above.below.set(name, holder);
      above = holder;
    }
  }
}
