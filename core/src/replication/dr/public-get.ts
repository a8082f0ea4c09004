/** Reads the public endpoints of another node. */
import { withoutTrailingSlashes } from '@holdfast/api/text';
import type { PublicGet } from '@holdfast/api/who-serves';
import { text } from '../../base/bytes.ts';
import type { Signal } from '../../base/env.ts';
import { Fault } from '../../base/refusal.ts';
import { orAborted } from '../../base/scope.ts';
import type { ReplicationDeps } from './deps.ts';

/**
 * Returns a reader for the node at `address`. TLS is not verified, because a sealed node has no CA for a private certificate. The
 * requests carry no secret, and the caller must not trust or pass on any text of a response.
 */
export function publicGet(outside: ReplicationDeps['outside'], address: string, signal: Signal): PublicGet {
  return async (path) => {
    if (outside === undefined) throw new Fault('this server has no network');
    const url = `${withoutTrailingSlashes(address)}/v1/sys/${path}`;
    const { status, body } = await orAborted(
      outside.http({ method: 'GET', url, unverified: true }, signal),
      signal,
    );
    return { status, body: text(body) };
  };
}
