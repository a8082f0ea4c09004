/** Load that wrk cannot generate: requests that depend on a response, full handshakes, and client certificates. */
import { readFileSync } from 'node:fs';
import { createSecureContext } from 'node:tls';
import type { TlsFiles } from '../../tools/cluster/certificates.ts';
import { must } from '../../tools/need.ts';
import type { Run } from '../measurement.ts';
import { Connection } from './connection.ts';
import { repeat } from './in-process.ts';
import type { Call, Served } from './load.ts';
import type { RaftCluster } from './raft.ts';
import type { Server } from './server.ts';
import { untilIdle } from './usage.ts';

export type Clients = {
  /** One operation, which may have several requests. */
  operate(connection: Connection): Promise<unknown>;
  /** The server to send to. The active node by default. */
  readonly on?: Server;
  readonly certificate?: TlsFiles;
};

const AFTERMATH_MS_MAX = 450;

/** Lets this process use both cores of a Raft cluster, as wrk does. */
export function shareCores(run: Run): void {
  must('taskset', ['-a', '-p', '-c', run.cores.two, String(process.pid)]);
}

/** Each operation sends one of the calls at random. */
export function anyOf(calls: readonly Call[]): Clients {
  return picking(calls, () => Math.floor(Math.random() * calls.length));
}

/** The calls take turns, so that concurrent writes rarely have the same key. */
export function eachOf(calls: readonly Call[]): Clients {
  let next = 0;
  return picking(calls, () => next++ % calls.length);
}

/** Runs one turn of load. The first handshakes do not count, and the CPU time is that of all nodes. */
export async function serve(
  cluster: RaftCluster,
  { operate, on, certificate }: Clients,
  { connections, seconds }: Readonly<Record<'connections' | 'seconds', number>>,
): Promise<Served> {
  const { node, pid } = on ?? (await cluster.active());
  const secureContext = createSecureContext({
    ca: readFileSync(node.tls.caFile),
    ...(certificate && { cert: readFileSync(certificate.certFile), key: readFileSync(certificate.keyFile) }),
  });
  const endpoint = { host: node.host, port: node.apiPort, secureContext };
  const all = Array.from({ length: connections }, () => new Connection(endpoint));
  try {
    await Promise.all(all.map((connection) => connection.send({ path: 'sys/seal-status' })));
    const spent = cluster.watchCpu();
    const idle = [...all];
    const served = await repeat(connections, seconds, async () => {
      // There is one for each concurrent operation.
      const connection = idle.pop() as Connection;
      await operate(connection);
      idle.push(connection);
    });
    await untilIdle(pid, AFTERMATH_MS_MAX);
    return { ...served, cpuUs: spent(served.count) };
  } finally {
    for (const connection of all) connection.close();
    cluster.dropAuditLines();
  }
}

function picking(calls: readonly Call[], index: () => number): Clients {
  // The index is below the length.
  return { operate: (connection) => connection.send(calls[index()] as Call) };
}
