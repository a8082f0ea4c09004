/**
 * A witness in etcd: one key for each of the named records that the clusters compare and swap to decide a failover. A version is
 * the key's revision and the hash of its value, because a restored or rebuilt etcd uses its revisions again.
 */
import { hash } from 'node:crypto';
import { type Bytes, text, utf8 } from '@holdfast/core/base/bytes';
import { Fault } from '@holdfast/core/base/refusal';
import type { EtcdAccess } from '../config/etcd-stanza.ts';
import { hasRevision, hasValue, revisionOf } from '../storage/etcd/api.ts';
import { EtcdClient } from '../storage/etcd/client.ts';
import { addressesOf, endpointOf, loadTls, withAdvertised } from '../storage/etcd/endpoints.ts';
import type { Endpoint } from '../storage/etcd/link.ts';
import type { Session } from './witness.ts';

/** Returns the function that creates sessions. Rejects with Fault if a TLS file cannot be used. */
export async function etcdSessions(access: EtcdAccess): Promise<() => Session> {
  await loadTls(access.tls);
  const prefix = `${access.path}holdfast-witness/`;
  const options = { timeoutMs: access.requestTimeoutMs };
  /**
   * The members that etcd advertises, if `sync` is set. The list outlives a session, which may have ended because the only
   * configured member failed.
   */
  let synced: readonly Endpoint[] = [];

  const findMembers = async (client: EtcdClient): Promise<void> => {
    const addresses = await addressesOf(access);
    const configured = addresses.map((address) => endpointOf(address, access.tls));
    const others = synced.filter(({ name }) => !configured.some((endpoint) => endpoint.name === name));
    client.setEndpoints([...configured, ...others]);
    if (client.endpoints.length === 0) throw new Fault('no SRV record names an etcd member');
    if (!access.sync) return;
    const { header } = await client.range({ key: utf8(prefix), countOnly: true }, options);
    synced = withAdvertised(addresses, access.tls, await client.members(options), header?.clusterId);
    client.setEndpoints(synced);
  };

  return () => {
    const client = new EtcdClient([], { probeKey: prefix, ...(access.login && { login: access.login }) });
    /** A linearizable read. Before a write it also finds a member that responds, because a write can be sent to only one. */
    const get = async (name: string) => {
      if (client.endpoints.length === 0) await findMembers(client);
      const key = utf8(prefix + name);
      return { key, found: (await client.range({ key }, options)).kvs[0] };
    };
    return {
      async read(name) {
        const { found } = await get(name);
        return found && { value: text(found.value), version: versionOf(found.modRevision, found.value) };
      },
      async swap(name, expected, value, signal) {
        const { key, found } = await get(name);
        if ((found && versionOf(found.modRevision, found.value)) !== expected) return undefined;
        if (signal.aborted) throw signal.reason;
        const compare = found
          ? [hasRevision(key, found.modRevision), hasValue(key, found.value)]
          : [hasRevision(key, 0)];
        const put = { key, value: utf8(value) };
        const response = await client.txn({ compare, success: [{ put }] }, options);
        return response.succeeded ? versionOf(revisionOf(response), put.value) : undefined;
      },
      async remove(name) {
        const { key } = await get(name);
        await client.txn({ success: [{ delete: { key } }] }, options);
      },
      close: () => client.close(),
    };
  };
}

function versionOf(revision: number, value: Bytes): string {
  return `${revision}-${hash('sha256', value, 'base64url')}`;
}
