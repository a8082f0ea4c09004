/** The endpoints of an etcd cluster that the configuration names: by address or by SRV records, with or without TLS. */
import { Resolver } from 'node:dns/promises';
import { readFile } from 'node:fs/promises';
import { isIP, type Socket } from 'node:net';
import { pemText } from '@holdfast/api/pem';
import { messageOf } from '@holdfast/api/values';
import { Fault } from '@holdfast/core/base/refusal';
import { type EtcdAccess, type EtcdAddress, parseEtcdUrl, usesTls } from '../../config/etcd-stanza.ts';
import { dial, dialTls, type TlsOptions } from '../../outside/dial.ts';
import { tlsOptions } from '../../outside/trust.ts';
import type { EtcdMember } from './api.ts';
import type { Endpoint } from './link.ts';

/**
 * Builds the endpoint for an address. The TLS files are read for each connection, so that renewed certificates are used without a
 * restart.
 */
export function endpointOf(address: EtcdAddress, files: EtcdAccess['tls']): Endpoint {
  const open = async (signal: AbortSignal): Promise<Socket> => {
    if (address.kind === 'unix' || !address.tls) return dial(address, { signal });
    return dialTls(address, { ...(await loadTls(files)), ALPNProtocols: ['h2'] }, { signal });
  };
  if (address.kind === 'unix') return { name: address.path, open };
  return { name: `${isIP(address.host) === 6 ? `[${address.host}]` : address.host}:${address.port}`, open };
}

/** Returns the endpoints of `addresses` and those that the cluster's members advertise, for the `sync` setting. */
export function withAdvertised(
  addresses: readonly EtcdAddress[],
  files: EtcdAccess['tls'],
  members: readonly EtcdMember[],
  clusterId: string | undefined,
): readonly Endpoint[] {
  const configured = addresses.map((address) => endpointOf(address, files));
  const advertised = members
    .flatMap(({ clientUrls }) => clientUrls.flatMap((url) => parseEtcdUrl(url) ?? []))
    // A member that advertises plain HTTP must not undo the choice of TLS.
    .filter((address) => address.kind === 'tcp' && (address.tls || !addresses.some(usesTls)))
    // A member may advertise a name such as localhost, which means another etcd here.
    .map((address) => ({ ...endpointOf(address, files), clusterId }));
  return [...new Map([...configured, ...advertised].map((each) => [each.name, each])).values()];
}

/** Reads the TLS files. Rejects with Fault if a file is missing or holds no certificate or key. */
export async function loadTls({ caFile, certFile, keyFile }: EtcdAccess['tls']): Promise<TlsOptions> {
  try {
    const [ca, cert, key] = await Promise.all(
      [caFile, certFile, keyFile].map(async (file) =>
        file === '' ? undefined : pemText(await readFile(file), file),
      ),
    );
    return await tlsOptions({ ca, cert, key });
  } catch (error) {
    throw new Fault(`cannot load the TLS files for etcd: ${messageOf(error)}`, error);
  }
}

/**
 * Returns the configured addresses, or looks them up in SRV records. etcd's service names are `etcd-client-ssl` and
 * `etcd-client`. With TLS files, only the first is looked up.
 */
export async function addressesOf(
  { members, tls }: Pick<EtcdAccess, 'members' | 'tls'>,
  resolver: Pick<Resolver, 'resolveSrv'> = new Resolver(),
): Promise<readonly EtcdAddress[]> {
  if (members.kind === 'addresses') return members.addresses;
  const suffix = members.name === '' ? '' : `-${members.name}`;
  const lookUp = async (secure: boolean): Promise<readonly EtcdAddress[]> => {
    const records = await resolver.resolveSrv(
      `_etcd-client${secure ? '-ssl' : ''}${suffix}._tcp.${members.domain}`,
    );
    return records.map(({ name, port }) => ({ kind: 'tcp', host: name, port, tls: secure }));
  };
  const results = await Promise.allSettled(
    (tls.caFile + tls.certFile === '' ? [true, false] : [true]).map(lookUp),
  );
  return results.flatMap((result) => (result.status === 'fulfilled' ? result.value : []));
}
