/**
 * Queues in which tenants take turns, and within a tenant its namespaces and mounts. What one brings in great numbers delays
 * each of the others by one item.
 */
import type { Signal } from './env.ts';
import { type Owner, Shares } from './shares.ts';

type Entry<T> = { readonly item: T; readonly leave: () => void };

/** In the order of turns. An item waits under its own entry, and no line is empty. */
type Line<T> = Map<string | Entry<T>, Line<T> | Entry<T>>;

export class RoundRobinQueue<T> {
  readonly #line: Line<T> = new Map();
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

  /** An abort of `signal` takes the item out and calls `gone`, unless its turn came before. */
  add(owner: Owner, item: T, signal?: Signal, gone?: () => void): void {
    const release = this.#shares.add(owner);
    const abort = () => {
      entry.leave();
      gone?.();
    };
    const entry: Entry<T> = {
      item,
      leave: () => {
        signal?.removeEventListener('abort', abort);
        remove(this.#line, owner, entry);
        release();
      },
    };
    signal?.addEventListener('abort', abort, { once: true });
    owner.reduce(lineIn, this.#line).set(entry, entry);
  }

  /** The next item of whoever waited longest for a turn. */
  next(): T | undefined {
    for (let line = this.#line; ; ) {
      const [first] = line;
      if (first === undefined) return undefined;
      const [name, waiting] = first;
      if (!(waiting instanceof Map)) {
        waiting.leave();
        return waiting.item;
      }
      line.delete(name);
      line.set(name, waiting);
      line = waiting;
    }
  }
}

/** Runs so many tasks at a time, and the others in turns. It refuses none: use it for requests, whose number is bounded. */
export class FairQueue {
  readonly #waiting = new RoundRobinQueue<() => void>();
  #free: number;

  constructor(runningMax: number) {
    this.#free = runningMax;
  }

  /** `task` may call `stepAside` to let the next one begin before it ends. */
  async run<T>(owner: Owner, task: (stepAside: () => void) => Promise<T>): Promise<T> {
    if (this.#free > 0) this.#free -= 1;
    else await new Promise<void>((begin) => this.#waiting.add(owner, begin));
    let hasPlace = true;
    const stepAside = () => {
      if (!hasPlace) return;
      hasPlace = false;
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

function lineIn<T>(above: Line<T>, name: string): Line<T> {
  const known = above.get(name);
  const line: Line<T> = known instanceof Map ? known : new Map();
  above.set(name, line);
  return line;
}

function remove<T>(line: Line<T>, [name, ...rest]: Owner, entry: Entry<T>): void {
  if (name === undefined) {
    line.delete(entry);
    return;
  }
  const below = lineIn(line, name);
  remove(below, rest, entry);
  if (below.size === 0) line.delete(name);
}
