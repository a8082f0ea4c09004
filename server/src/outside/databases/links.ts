/**
 * The code of the database worker thread. It holds the open database sessions (links) by number, and loads each driver at its
 * first use.
 */
import {
  DatabaseFailure,
  type DatabaseKind,
  type DatabaseTarget,
  type Rows,
} from '@holdfast/core/base/databases';
import type { Driver, Link } from './driver.ts';

const DRIVERS: Readonly<Record<DatabaseKind, () => Promise<Driver>>> = {
  postgresql: () => import('./postgresql.ts'),
  mysql: () => import('./mysql.ts'),
  redis: () => import('./redis.ts'),
};

const links = new Map<number, Link & { readonly end: PromiseWithResolvers<void> }>();

/** The operations that the main thread calls on this thread. */
export const linkOperations = {
  async connect(id: number, target: DatabaseTarget): Promise<void> {
    const link = await (await DRIVERS[target.kind]()).connect(target);
    const end = Promise.withResolvers<void>();
    void link.ended.then(end.resolve);
    links.set(id, { ...link, end });
  },
  async query(id: number, text: string, values: readonly string[] | undefined): Promise<Rows> {
    const link = links.get(id);
    if (link === undefined) throw new DatabaseFailure('lost', 'the session has ended');
    // Convert Buffers to strings here, because they would arrive on the other thread as plain byte arrays.
    return (await link.query(text, values)).map((row) =>
      Array.isArray(row) ? row.map((value) => (Buffer.isBuffer(value) ? String(value) : value)) : [],
    );
  },
  /** Resolves when either side has closed the link. */
  async ended(id: number): Promise<void> {
    await links.get(id)?.end.promise;
  },
  async close(id: number): Promise<void> {
    const link = links.get(id);
    links.delete(id);
    link?.end.resolve();
    link?.close();
  },
};
