/**
 * Builds the `Relay` for operator commands that another cluster of the replication set passes on. Its `request` runs one through
 * the same steps as an HTTP request, and its `record` only writes one to this node's local audit record.
 */
import { text } from '../../../base/bytes.ts';
import { uuid } from '../../../base/ids.ts';
import { Refusal } from '../../../base/refusal.ts';
import type { Json, Request } from '../../../model/logical/request.ts';
import type { Relay, Relayed } from '../../../replication/dr/deps.ts';
import type { HttpResult } from '../answer.ts';
import type { Core } from '../core.ts';
import { SYSTEM_MOUNT } from '../routing/system-mount.ts';

export function createRelay(
  { env, audit }: Pick<Core, 'env' | 'audit'>,
  handle: (request: Request) => Promise<HttpResult>,
): Relay {
  const requestOf = ({ path, body, token, from }: Relayed): Request => ({
    id: uuid(env.entropy),
    operation: 'update',
    path,
    body,
    query: {},
    token,
    isFromPeer: true,
    wrapTtlMs: undefined,
    wrapFormat: 'token',
    remoteAddress: from.slice(0, from.lastIndexOf(':')).replace(/^::ffff:/, ''),
    remotePort: Number(from.slice(from.lastIndexOf(':') + 1)),
    headers: {},
    listener: { statusEndpointsDisabled: false, unauthenticatedMetrics: false },
  });
  return {
    async request(relayed) {
      const { status, body } = await handle(requestOf(relayed));
      const parsed: { data?: Json; errors?: string[] } = body.length === 0 ? {} : JSON.parse(text(body));
      if (status >= 400) throw new Refusal(status, parsed.errors ?? []);
      return parsed.data ?? {};
    },
    record: (relayed) =>
      audit.localRecord({ request: requestOf(relayed), caller: undefined, mount: SYSTEM_MOUNT }),
  };
}
