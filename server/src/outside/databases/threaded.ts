/**
 * Opens database sessions on a worker thread, so that loading drivers, TLS and the parsing of rows do not block requests. If that
 * thread fails during a query, the failure is `lost`: the statement may have taken effect.
 */
import { DatabaseFailure, type DatabaseTarget } from '@holdfast/core/base/databases';
import { Thread } from '../../threads/thread.ts';
import { type Link, textOf } from './driver.ts';
import type { linkOperations } from './links.ts';

/**
 * Each session has up to two calls in progress: a query, and the wait for its end. The idle time of two hours keeps the thread
 * alive between hourly leases.
 */
const thread = new Thread<typeof linkOperations>('databases', { callsMax: 65_536, idleMsMax: 7_200_000 });

let lastId = 0;

export async function connect(target: DatabaseTarget): Promise<Link> {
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
