/** A source with one secrets engine, which is mounted at the name of its type. */
import { createHash } from 'node:crypto';
import type { TestContext } from 'node:test';
import { isolationOf } from '../../backup/isolation.ts';
import type { Outside } from '../../base/outside.ts';
import { testEnv } from '../../base/testing/env.ts';
import { converted } from './converted.ts';
import { TestSource } from './source.ts';

/** One hour as a stored duration, in nanoseconds. */
export const HOUR = 3600e9;

export function sha256Hex(message: string): string {
  return createHash('sha256').update(message).digest('hex');
}

export function engineSource(t: TestContext, type: string) {
  const [env, source] = [testEnv(), new TestSource()];
  const { put } = source.mount(`${type}/`, type);
  const start = env.clock.now();
  const at = (hours: number) => new Date(start + hours * 3_600_000).toISOString();
  source.put('sys/token/salt', 'salt');
  source.put(`sys/token/id/${createHash('sha1').update('saltholder').digest('hex')}`, {
    id: 'holder',
    accessor: 'accessor',
    policies: ['root'],
    path: 'auth/token/root',
  });
  let keepsClosed = false;
  return {
    keepClosed() {
      keepsClosed = true;
    },
    env,
    source,
    put,
    /** A stored time, in hours from the snapshot. */
    at,
    intent: (id: string, kind: string, data: object, hours = 0) =>
      put(`wal/${id}`, { type: kind, data, created_at: Math.floor(Date.parse(at(hours)) / 1000) }),
    /** Stores a lease that ends an hour after the snapshot. */
    lease: (path: string, internal_data: object, client_token = 'holder') =>
      source.put(`sys/expire/id/${type}/${path}/one`, {
        client_token,
        path: `${type}/${path}`,
        issue_time: at(0),
        expire_time: at(1),
        secret: { lease: HOUR, renewable: true, internal_data },
      }),
    convert: (outside: Partial<Outside> = {}, ...exclude: readonly string[]) =>
      converted(t, source, {
        keepsClosed,
        env,
        exclude,
        outside: { ...isolationOf(env, () => undefined).outside, ...outside },
      }),
    /** Jumps to `hours` after the snapshot, and lets the jobs run. */
    async reach(hours: number): Promise<void> {
      env.clock.setNow(Date.parse(at(hours)));
      await env.clock.advance(12_000);
    },
  };
}
