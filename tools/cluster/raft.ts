/** The nodes of a cluster with Raft storage, as real processes. */
import { mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { AnyJson } from './api.ts';
import { writeTlsFiles } from './certificates.ts';
import { ClusterNode, type NodeOptions } from './node.ts';
import { freePort } from './ports.ts';

export type RaftOptions = {
  /** Name of the cluster. Its nodes are NAME-0, NAME-1 and so on. */
  readonly cluster: string;
  /** Each node gets a folder below it. */
  readonly folder: string;
  readonly count: number;
  /** The CA of their certificates; a new one by default. */
  readonly authority?: NodeOptions['authority'];
  /** Whether every node names all nodes in `retry_join`; true by default. */
  readonly retryJoin?: boolean;
  /** Options of the node with this number. Its `storageConfig` is added to the `retry_join` blocks. */
  readonly node?: (at: number) => Partial<NodeOptions>;
};

/** Writes their configurations, and certificates of one CA. Starts nothing. */
export async function createRaftNodes(options: RaftOptions): Promise<readonly ClusterNode[]> {
  const { cluster, folder, count, retryJoin = true } = options;
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  const { authority, caFile } = await writeTlsFiles(
    folder,
    options.authority && { authority: options.authority },
  );
  const planned: NodeOptions[] = [];
  for (let at = 0; at < count; at++) {
    const name = `${cluster}-${at}`;
    const apiPort = await freePort();
    planned.push({ name, cluster, folder: join(folder, name), authority, apiPort, ...options.node?.(at) });
  }
  const joins = planned.map(
    ({ host = '127.0.0.1', apiPort }) => `  retry_join {
    leader_api_addr     = "https://${host}:${apiPort}"
    leader_ca_cert_file = "${caFile}"
  }`,
  );
  const nodes: ClusterNode[] = [];
  for (const node of planned) {
    const storageConfig = [...(retryJoin ? joins : []), node.storageConfig ?? ''].join('\n');
    nodes.push(await ClusterNode.create({ ...node, storageConfig }));
  }
  return nodes;
}

/** The body of sys/storage/raft/join. */
export function joinRequest(leader: ClusterNode): Readonly<Record<string, string>> {
  return { leader_api_addr: leader.address, leader_ca_cert: readFileSync(leader.tls.caFile, 'utf8') };
}

/** The number of voters in a response of sys/storage/raft/configuration. Undefined for an error. */
export function voterCount(answer: AnyJson): number | undefined {
  return answer.data?.config.servers.filter(({ voter }: AnyJson) => voter).length;
}
