/** Nodes of one cluster as the edge sees them: each has a front, a listener and a cluster port, and one is active. */

import type { Socket } from 'node:net';
import type { TlsMaterial } from '@holdfast/core/replication/link/network';
import type { ForwardTarget } from '@holdfast/core/requests/kernel/answer';
import { freePort } from '../../../../tools/cluster/ports.ts';
import { clusterPort } from '../../cluster/port.ts';
import { nodeCrypto } from '../../crypto/node-crypto.ts';
import { directLibraries } from '../../libraries/direct.ts';
import { systemEnv } from '../../testing/system-env.ts';
import { forwardedRequests, nodeRequests } from '../forwarded.ts';
import { type Edge, type EdgeOptions, openEdge } from './edge.ts';

/** Which node answers the API; undefined while there is none. */
export type Lead = { active: Node | undefined };

export type Node = AsyncDisposable & {
  readonly edge: Edge;
  readonly clusterAddress: string;
  readonly apiAddress: string;
  /** How many connections its cluster port has accepted. */
  accepted(): number;
  /** How many of them are open. */
  open(): number;
  /** Ends its cluster port and every connection to it. */
  cut(): Promise<void>;
};

export async function clusterMaterial(): Promise<TlsMaterial> {
  const crypto = nodeCrypto(directLibraries);
  const times = { notBefore: Date.now() - 3_600_000, notAfter: Date.now() + 3_600_000 };
  const authority = await crypto.createAuthority({ commonName: 'cluster', ...times });
  const identity = await crypto.createLeaf(authority, { commonName: 'node', dnsNames: [], ...times });
  return { identity, authority: authority.certificate };
}

/** An active node and a standby node. */
export async function openPair(
  material: TlsMaterial,
  options: { readonly active?: EdgeOptions; readonly standby?: EdgeOptions } = {},
) {
  const lead: Lead = { active: undefined };
  const nodes = new AsyncDisposableStack();
  const active = nodes.use(await openNode(lead, material, options.active));
  const standby = nodes.use(await openNode(lead, material, options.standby));
  lead.active = active;
  return { lead, active, standby, [Symbol.asyncDispose]: () => nodes.disposeAsync() };
}

/** A node that sends its requests to `lead.active`, unless that is the node itself. */
export async function openNode(lead: Lead, material: TlsMaterial, options: EdgeOptions = {}): Promise<Node> {
  const port = await freePort();
  const itself: { node?: Node } = {};
  const isActive = (): boolean => lead.active !== undefined && lead.active === itself.node;
  const edge = await openEdge({
    ...options,
    node: {
      forwardedBy: () => (isActive() ? material : undefined),
      async elsewhere({ noForwarding, path }): Promise<ForwardTarget | undefined> {
        if (isActive() || path === 'sys/health') return undefined;
        while (lead.active === undefined) await new Promise((resolve) => setImmediate(resolve));
        const { apiAddress, clusterAddress } = lead.active;
        if (noForwarding) return { kind: 'redirect', apiAddress };
        return { kind: 'forward', to: { apiAddress, clusterAddress }, material };
      },
      ...options.node,
    },
  });
  const cluster = clusterPort([{ host: '127.0.0.1', port }], systemEnv().log);
  const service = forwardedRequests(edge.front, () => edge.handler);
  const accepted: Socket[] = [];
  const accept: typeof service.accept = (socket, certificate) => {
    accepted.push(socket);
    service.accept(socket, certificate);
  };
  const served = await cluster.serve([{ ...service, accept }, nodeRequests(edge.front, () => edge.handler)]);
  const node: Node = {
    edge,
    clusterAddress: `https://127.0.0.1:${port}`,
    apiAddress: `http://127.0.0.1:${edge.port}`,
    accepted: () => accepted.length,
    open: () => accepted.filter(({ closed }) => !closed).length,
    cut: () => served.close(),
    async [Symbol.asyncDispose]() {
      await served.close();
      await edge[Symbol.asyncDispose]();
    },
  };
  itself.node = node;
  return node;
}
