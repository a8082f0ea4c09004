/**
 * How tenants divide what a node has only so much of (docs/decisions/0094-shares.md).
 *
 * A tenant may hold a fraction of what the other tenants leave, and the same rule divides its share among its child namespaces
 * and mounts. So more of these do not enlarge a share, and whoever reaches a limit has left room beside it.
 */
import type { Namespace } from './namespace.ts';
import { Refusal } from './refusal.ts';

/** From the outermost level: namespaces, a mount, then what the resource tells apart in a mount. The first is the tenant. */
export type Owner = readonly string[];

/** The `resource` label of the metric. */
export type Resource =
  | 'requests'
  | 'request_bodies'
  | 'calls'
  | 'key_threads'
  | 'password_threads'
  | 'mount_table'
  | 'subscriptions'
  | 'prefix_revocations';

/** Gives back what was taken. Call it once. */
export type Release = () => void;

/** The kernel counts these refusals. */
export class OverShare extends Refusal {
  readonly resource: Resource;
  constructor(resource: Resource, status: number, text: string) {
    super(status, text);
    this.resource = resource;
  }
}

const HALF = 1 / 2;
/** Below a tenant. A half at each level would leave little to a mount in a nested namespace. */
export const NESTED_FRACTION = 0.9;
/** Deeper namespaces count as their ancestor at this level. */
const LEVELS_MAX = 4;

/** Each mount of the root namespace is a tenant of its own. */
export function ownerOf(namespace: Namespace | undefined, ...below: readonly string[]): Owner {
  return namespace === undefined ? below : [...ownerOfPath(namespace.path), ...below];
}

/** For a path from the root namespace, such as a lease ID: its first folders. */
export function ownerOfPath(path: string): Owner {
  return path
    .split('/', LEVELS_MAX + 1)
    .slice(0, -1)
    .map((name) => `${name}/`);
}

/** How much more an owner may take of `free`, when its levels hold `held`. */
export function availableShare(free: number, held: readonly number[], tenantFraction = HALF): number {
  return held.reduce(
    (room, own, level) =>
      Math.max(0, Math.ceil((room + own) * (level === 0 ? tenantFraction : NESTED_FRACTION)) - own),
    free,
  );
}

/** It exists while it holds something. */
type Holder = { held: number; below: Map<string, Holder> | undefined };

export class Shares {
  readonly #capacity: number;
  readonly #tenantFraction: number;
  readonly #all: Holder = { held: 0, below: undefined };

  constructor(capacity = Number.POSITIVE_INFINITY, tenantFraction = HALF) {
    this.#capacity = capacity;
    this.#tenantFraction = tenantFraction;
  }

  /** By all, without an owner. */
  held(owner?: Owner): number {
    return (owner && this.#levels(owner).at(-1)) ?? this.#all.held;
  }

  available(owner: Owner, capacity = this.#capacity): number {
    return availableShare(capacity - this.#all.held, this.#levels(owner), this.#tenantFraction);
  }

  /** Undefined beyond the share. An owner's only item may be larger than its room, or it could never be served. */
  take(owner: Owner, amount = 1): Release | undefined {
    const room = this.available(owner);
    return amount <= room || (room > 0 && this.held(owner) === 0) ? this.add(owner, amount) : undefined;
  }

  /** Takes `amount` even beyond the share. */
  add(owner: Owner, amount = 1): Release {
    this.change(owner, amount);
    return () => this.change(owner, -amount);
  }

  /** The tenant that holds most, the largest part of that, and so on. */
  largest(): Owner {
    const owner: string[] = [];
    for (let { below } = this.#all; below !== undefined && below.size > 0; ) {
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

  /** For a caller that remembers the amounts itself. A negative one gives back. */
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
