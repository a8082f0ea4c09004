/**
 * Implements core's `Databases`. Requests are grouped into lanes by a name that the caller gives. A lane runs one request at a
 * time, and keeps its session for a few seconds. Core's per-tenant shares limit how many wait. A failure of kind `unreached`
 * means that no session could be opened.
 */
import {
  DatabaseFailure,
  type Databases,
  type DatabaseTarget,
  type Query,
} from '@holdfast/core/base/databases';
import type { Signal } from '@holdfast/core/base/env';
import { Mutex } from '@holdfast/core/base/mutex';
import { orAborted } from '@holdfast/core/base/scope';
import { Thread } from '../../threads/thread.ts';
import { type Link, textOf } from './driver.ts';
import type { linkOperations } from './links.ts';

/** Short, so that a sealed or demoted node soon holds no session, and no firewall forgets an idle one. */
const IDLE_MS_MAX = 3000;
/** A connection attempt that takes this long to fail also fails the requests that were waiting when it began. */
const SLOW_FAILURE_MS = 900;

type Lane = {
  readonly mutex: Mutex;
  waiting: number;
  unreached?: { readonly target: string; readonly begun: number; readonly failure: DatabaseFailure };
  idle?: NodeJS.Timeout;
  kept?: { readonly link: Link; readonly target: string; readonly until: number };
};

export function createDatabases(): Databases {
  const lanes = new Map<string, Lane>();
  return {
    async session(name, target, signal, work) {
      const lane = lanes.getOrInsertComputed(name, () => ({ mutex: new Mutex(), waiting: 0 }));
      clearTimeout(lane.idle);
      lane.waiting += 1;
      const queued = performance.now();
      try {
        return await orAborted(
          lane.mutex.run(() => run(lane, target, signal, work, queued)),
          signal,
        );
      } finally {
        lane.waiting -= 1;
        if (lane.waiting === 0) {
          lane.idle = setTimeout(() => {
            close(lane);
            lanes.delete(name);
          }, IDLE_MS_MAX).unref();
        }
      }
    },
  };
}

async function run<T>(
  lane: Lane,
  target: DatabaseTarget,
  signal: Signal,
  work: (query: Query) => Promise<T>,
  queued: number,
): Promise<T> {
  if (signal.aborted) throw signal.reason;
  const { unreached } = lane;
  if (unreached && queued < unreached.begun && unreached.target === JSON.stringify(target))
    throw unreached.failure;
  try {
    const link = await linkOf(lane, target, signal);
    const result = await orAborted(work(link.query), signal);
    if (target.lifetimeMs === 0) close(lane);
    return result;
  } catch (error) {
    close(lane);
    throw error;
  }
}

async function linkOf(lane: Lane, target: DatabaseTarget, signal: Signal): Promise<Link> {
  const { kept } = lane;
  const text = JSON.stringify(target);
  if (kept?.target === text && performance.now() < kept.until) return kept.link;
  close(lane);
  const begun = performance.now();
  const opening = connect(target);
  try {
    const link = await orAborted(opening, signal);
    lane.kept = { link, target: text, until: performance.now() + target.lifetimeMs };
    void link.ended.then(() => lane.kept?.link === link && close(lane));
    return link;
  } catch (error) {
    opening.then(
      (late) => late.close(),
      () => undefined,
    );
    const failure =
      error instanceof DatabaseFailure ? error : new DatabaseFailure('unreached', textOf(error));
    if (failure.kind === 'unreached' && !signal.aborted && performance.now() - begun >= SLOW_FAILURE_MS)
      lane.unreached = { target: text, begun, failure };
    throw failure;
  }
}

function close(lane: Lane): void {
  lane.kept?.link.close();
  delete lane.kept;
}

/**
 * Each session has up to two calls in progress: a query, and the wait for its end. The idle time of two hours keeps the thread
 * alive between hourly leases.
 */
const thread = new Thread<typeof linkOperations>('databases', { callsMax: 65_536, idleMsMax: 7_200_000 });

let lastId = 0;

/**
 * Opens database sessions on a worker thread, so that loading drivers, TLS and the parsing of rows do not block requests. If that
 * thread fails during a query, the failure is `lost`: the statement may have taken effect.
 */
async function connect(target: DatabaseTarget): Promise<Link> {
  const id = ++lastId;
  await thread.call('connect', id, target);
  // If the thread fails, its sockets are closed with it.
  const gone = () => undefined;
  return {
    query: (text, values) =>
      thread.call('query', id, text, values).catch((error) => {
        throw error instanceof DatabaseFailure ? error : new DatabaseFailure('lost', textOf(error));
      }),
    ended: thread.call('ended', id).catch(gone),
    close: () => void thread.call('close', id).catch(gone),
  };
}
