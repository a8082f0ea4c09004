/**
 * Fair queues: round-robin among tenants, and within a tenant among its namespaces and mounts. An owner is such a path of names,
 * with the tenant first. An owner with many items delays each of the others by only one item.
 */
import type { Signal } from './env.ts';
import { type Owner, Shares } from './shares.ts';

type Entry<T> = { readonly item: T; readonly leave: () => void };

/** One level of the queue, in round-robin order. An item is keyed by its own entry, and no level is empty. */
type Level<T> = Map<string | Entry<T>, Level<T> | Entry<T>>;

export class RoundRobinQueue<T> {
  readonly #root: Level<T> = new Map();
  readonly #shares = new Shares();

  get length(): number {
    return this.#shares.held();
  }

  lengthOf(owner: Owner): number {
    return this.#shares.held(owner);
  }

  /** Whether `owner` is within its share of a queue of `capacity` items. */
  hasCapacityFor(owner: Owner, capacity: number): boolean {
    return this.#shares.available(owner, capacity) > 0;
  }

  /** Adds an item. If `signal` is aborted before it is dequeued, it is removed and `onAbort` is called. */
  add(owner: Owner, item: T, signal?: Signal, onAbort?: () => void): void {
    const release = this.#shares.add(owner);
    const abort = () => {
      entry.leave();
      onAbort?.();
    };
    const entry: Entry<T> = {
      item,
      leave: () => {
        signal?.removeEventListener('abort', abort);
        remove(this.#root, owner, entry);
        release();
      },
    };
    signal?.addEventListener('abort', abort, { once: true });
    owner.reduce(childLevel, this.#root).set(entry, entry);
  }

  /** Removes and returns the next item of the owner that has waited longest. */
  next(): T | undefined {
    for (let level = this.#root; ;) {
      const [first] = level;
      if (first === undefined) return undefined;
      const [name, waiting] = first;
      if (!(waiting instanceof Map)) {
        waiting.leave();
        return waiting.item;
      }
      level.delete(name);
      level.set(name, waiting);
      level = waiting;
    }
  }
}

/**
 * Runs up to `runningMax` tasks at a time, and queues the others fairly. It rejects none, so use it only for requests, whose
 * number is bounded.
 */
export class FairQueue {
  readonly #waiting = new RoundRobinQueue<() => void>();
  #free: number;

  constructor(runningMax: number) {
    this.#free = runningMax;
  }

  /** Whether the next task would have to wait. */
  get isFull(): boolean {
    return this.#free === 0;
  }

  /** Runs `task` when a slot is free. The task may call `stepAside` to release its slot early. */
  async run<T>(owner: Owner, task: (stepAside: () => void) => Promise<T>): Promise<T> {
    if (this.#free > 0) this.#free -= 1;
    else await new Promise<void>((begin) => this.#waiting.add(owner, begin));
    let hasSlot = true;
    const stepAside = () => {
      if (!hasSlot) return;
      hasSlot = false;
      const begin = this.#waiting.next();
      if (begin === undefined) this.#free += 1;
      else begin();
    };
    try {
      return await task(stepAside);
    } finally {
      stepAside();
    }
  }
}

function childLevel<T>(above: Level<T>, name: string): Level<T> {
  const known = above.get(name);
  const level: Level<T> = known instanceof Map ? known : new Map();
  above.set(name, level);
  return level;
}

function remove<T>(level: Level<T>, [name, ...rest]: Owner, entry: Entry<T>): void {
  if (name === undefined) {
    level.delete(entry);
    return;
  }
  const below = childLevel(level, name);
  remove(below, rest, entry);
  if (below.size === 0) level.delete(name);
}
