/** Helpers for the backup and drill commands: typed responses, and polling for long-running work on the server. */
import { setTimeout as pause } from 'node:timers/promises';
import type { Client, Query } from '../../../client/client.ts';
import { Failure, orFail } from '../../../failure.ts';
import type { Host } from '../../../host.ts';
import type { Tree } from '../../../output/tree.ts';

/** Each poll writes a line to the audit log, so the pauses grow. */
const PAUSE_MS_MIN = 50;
const PAUSE_MS_MAX = 2000;

/**
 * Returns the `data` of a path below sys/replication/dr/. With a body, the request is a POST. `what` prefixes the message of a
 * Failure.
 */
export function requestDrData<T>(client: Client, what: string, path: string, body?: Tree): Promise<T> {
  return requestData(client, what, `sys/replication/dr/${path}`, body);
}

/** Like `requestDrData`, for any API path. */
export async function requestData<T>(
  client: Client,
  what: string,
  path: string,
  body?: Tree,
  query: Query = {},
): Promise<T> {
  const [method, options] = body === undefined ? ['GET', { query }] : ['POST', { body }];
  const answer = await orFail(what, client.with({ wrapTtl: '' }).request(method, path, options));
  try {
    return JSON.parse(answer.body || '{}').data;
  } catch {
    throw new Failure(2, `${what}: the response is not JSON`);
  }
}

/** Calls `poll` until it returns undefined. Meanwhile a terminal shows the progress text that it returns. */
export async function watch(host: Host, poll: () => Promise<string | undefined>): Promise<void> {
  try {
    for (let ms = PAUSE_MS_MIN; ; ms = Math.min(PAUSE_MS_MAX, 1.3 * ms)) {
      const line = await poll();
      if (line === undefined) return;
      showProgress(host, line);
      await pause(ms);
    }
  } finally {
    showProgress(host, '');
  }
}

/** Replaces the line of progress on a terminal; '' removes it. */
export function showProgress({ stderr }: Host, line: string): void {
  if (stderr.isTerminal) stderr.write(`\r${line}\x1b[K`);
}
