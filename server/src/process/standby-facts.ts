/** Collects what the host knows about the resources that a DR secondary needs once it is promoted. Core evaluates them. */
import { X509Certificate } from 'node:crypto';
import { readFile, statfs } from 'node:fs/promises';
import { certificatesPem } from '@holdfast/api/pem';
import type { HostFacts } from '@holdfast/core/replication/operations/deps';
import { CLUSTER_PORT, type HostPort, hostPortText, parseHostPort } from '../config/address.ts';
import type { ServerConfig } from '../config/server-config.ts';
import { dial } from '../outside/dial.ts';

type PortFacts = HostFacts['clusterPorts'][number];

/** A local port responds immediately, or has no listener. */
const CONNECT_MS_MAX = 1000;

/** Reports whether the cluster ports are free, the validity of the listeners' certificates, and the free disk space. */
export async function standbyFacts(config: ServerConfig, isRaftMember = false): Promise<HostFacts> {
  const [clusterPorts, certificates, disk] = await Promise.all([
    Promise.all(portsOf(config, isRaftMember)),
    Promise.all(
      config.listeners.flatMap(({ address, tls }) => (tls ? [certificateFacts(address, tls.certFile)] : [])),
    ),
    config.storage.kind === 'embedded' ? diskFacts(config.storage.path) : undefined,
  ]);
  return { clusterPorts, certificates, disk };
}

function bindsOf(config: ServerConfig): readonly HostPort[] {
  return config.listeners
    .map((listener) => parseHostPort(listener.clusterAddress, CLUSTER_PORT))
    .filter((bind) => bind !== undefined);
}

function withoutClustering(): PortFacts {
  return { address: '', problem: 'clustering is disabled on this node (disable_clustering)' };
}

function portsOf(config: ServerConfig, isRaftMember: boolean): readonly (PortFacts | Promise<PortFacts>)[] {
  if (config.disableClustering) return [withoutClustering()];
  const binds = bindsOf(config);
  // A Raft member, or a node with external storage, holds its cluster ports from startup on, and does not start without them.
  if (isRaftMember || config.storage.kind === 'postgresql' || config.storage.kind === 'etcd') {
    return binds.map((bind) => ({ address: hostPortText(bind), problem: undefined }));
  }
  return binds.map(portFacts);
}

/** Probes a cluster port. A DR secondary's own is closed, so any listener there is another program. */
async function portFacts(bind: HostPort): Promise<PortFacts> {
  const address = hostPortText(bind);
  const problem = (await hasListener(bind)) ? 'another program listens on the cluster port' : undefined;
  return { address, problem };
}

async function hasListener({ host, port }: HostPort): Promise<boolean> {
  const target = { host: host === '::' || host === '0.0.0.0' ? 'localhost' : host, port };
  const socket = await dial(target, { msMax: CONNECT_MS_MAX }).catch(() => undefined);
  socket?.destroy();
  return socket !== undefined;
}

async function certificateFacts(listener: string, file: string): Promise<HostFacts['certificates'][number]> {
  try {
    const certificate = new X509Certificate(certificatesPem(await readFile(file)));
    return {
      listener,
      validFrom: Date.parse(certificate.validFrom),
      validUntil: Date.parse(certificate.validTo),
    };
  } catch (error) {
    const code =
      error instanceof Error && 'code' in error ? String(error.code) : 'it is not a PEM certificate';
    return { listener, problem: code };
  }
}

async function diskFacts(path: string): Promise<HostFacts['disk']> {
  const disk = await statfs(path).catch(() => undefined);
  return disk && { freeBytes: disk.bavail * disk.bsize };
}
