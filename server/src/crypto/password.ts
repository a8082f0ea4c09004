/**
 * Runs bcrypt off the main thread. It shares libuv's few threads with file access, so only some of them may be busy with
 * passwords, and a flood is refused instead of queued without limit. Checks and new hashes alternate, so that creating many users
 * does not delay logins, nor the other way round.
 */

import type { Requester } from '@holdfast/core/base/crypto';
import type { Signal } from '@holdfast/core/base/env';
import { RoundRobinQueue } from '@holdfast/core/base/fair-queue';
import { Refusal } from '@holdfast/core/base/refusal';
import { OverShare, type Owner } from '@holdfast/core/base/shares';

/** Concurrent computations. libuv has four threads, and disk writes need some. */
const RUNNING_MAX = 2;

type Queue = {
  readonly waiting: RoundRobinQueue<() => void>;
  /**
   * The most waiting jobs, of which one tenant may use half. At about 60 ms each, a tenant's last job waits eight seconds, or
   * longer if other tenants wait too.
   */
  readonly lengthMax: number;
  /** The most waiting jobs of one caller. `isFullOfOwn` is the error message for this limit, and `isFull` for `lengthMax`. */
  readonly ownMax: number;
  readonly isFull: string;
  readonly isFullOfOwn: string;
};

const CHECKS: Queue = {
  waiting: new RoundRobinQueue(),
  lengthMax: 512,
  /**
   * The limit per client address. If more users than this log in at once from behind one proxy, the proxy has to send
   * X-Forwarded-For.
   */
  ownMax: 32,
  isFull: 'too many password checks are waiting',
  isFullOfOwn: 'too many password checks of this address are waiting',
};

const HASHES: Queue = {
  waiting: new RoundRobinQueue(),
  lengthMax: 512,
  /** The limit per mount. It is enough for a script that creates all users of a team at once. */
  ownMax: 128,
  isFull: 'too many new passwords are waiting; try again',
  isFullOfOwn: 'too many new passwords of this mount are waiting; try again',
};

/** Loads the native bcrypt package. */
export function bcrypt(): Promise<typeof import('@node-rs/bcrypt')> {
  return import('@node-rs/bcrypt');
}

let running = 0;
/** The queue that is served next when both have waiters. */
let nextQueue = CHECKS;

/**
 * Returns the bcrypt hash of `password` with `cost` (4..31). Throws Refusal 429 if the caller has too many waiting jobs, and 503
 * if the queue is full.
 */
export function passwordHash(
  password: string,
  cost: number,
  { queueKey, signal }: Requester,
  owner: Owner = [],
): Promise<string> {
  return limited(HASHES, async () => (await bcrypt()).hash(password, { cost }), [...owner, queueKey], signal);
}

/**
 * Whether `password` matches the bcrypt hash `encoded`. False for a malformed hash. Throws Refusal 429 if the address has too
 * many waiting jobs, and 503 if the queue is full.
 */
export function passwordMatches(
  password: string,
  encoded: string,
  remoteAddress: string,
  signal?: Signal,
  owner: Owner = [],
): Promise<boolean> {
  return limited(
    CHECKS,
    async () => (await bcrypt()).compare(password, encoded),
    [...owner, remoteAddress],
    signal,
  );
}

async function limited<T>(queue: Queue, work: () => Promise<T>, who: Owner, signal?: Signal): Promise<T> {
  if (running < RUNNING_MAX) running += 1;
  else await waitInQueue(queue, who, signal);
  try {
    return await work();
  } finally {
    // A finished computation hands its slot to the next one, so `running` does not change in between.
    const begin = next();
    if (begin === undefined) running -= 1;
    else begin();
  }
}

function next(): (() => void) | undefined {
  const other = nextQueue === CHECKS ? HASHES : CHECKS;
  const from = nextQueue.waiting.length > 0 ? nextQueue : other;
  nextQueue = from === CHECKS ? HASHES : CHECKS;
  return from.waiting.next();
}

function waitInQueue({ waiting, ...limits }: Queue, who: Owner, signal: Signal | undefined): Promise<void> {
  if (waiting.lengthOf(who) >= limits.ownMax)
    throw new OverShare('password_threads', 429, limits.isFullOfOwn);
  if (!waiting.hasCapacityFor(who, limits.lengthMax))
    throw new OverShare('password_threads', 503, limits.isFull);
  return new Promise((resolve, reject) => {
    waiting.add(who, resolve, signal, () => reject(new Refusal(503, 'the request was cancelled')));
  });
}

/**
 * How many of the libuv threads reserved for bcrypt are idle. Other work may borrow them, but only for milliseconds, because
 * bcrypt starts its jobs regardless.
 */
export function spareThreads(): number {
  return RUNNING_MAX - running;
}
