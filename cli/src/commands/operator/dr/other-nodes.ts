/** Requests to an address that a server or the cache has named, and not the operator. */
import { type NodeHealth, nodeHealthOf } from '@holdfast/api/node-health';
import { isLoopback } from '@holdfast/server/config/address';
import { parseAddress } from '../../../client/address.ts';
import type { Client } from '../../../client/client.ts';
import { ApiError } from '../../../client/errors.ts';
import { tlsFiles } from '../../../client/tls-files.ts';
import { RequestError } from '../../../failure.ts';

/**
 * Returns a client for another node, which sends `token` and no other secret. The operator's headers may hold the credential of a
 * proxy, so they stay with the address for which they were given. A request is not retried, and follows no redirect.
 */
export function clientAt(client: Client, address: string, token: string, timeoutMs: number): Client {
  return client.forPreflight().with({
    address: parseAddress(address),
    token,
    headers: [],
    followRedirects: false,
    transport: { ...client.settings.transport, timeoutMs, maxRetries: 0 },
  });
}

/** Returns a client for `address` that sends no secret. It does not verify TLS, because another site may have another CA. */
export function anonymousAt(client: Client, address: string, timeoutMs: number): Client {
  const { transport } = client.settings;
  const tls = tlsFiles({ ...transport.tls.names, serverName: '', skipVerify: true });
  return clientAt(client.with({ transport: { ...transport, tls } }), address, '', timeoutMs);
}

/** Whether a connection to `address` would be verified, or would stay on this machine. The operator vouches for those in `given`. */
export function isVerified(client: Client, address: string, given: readonly string[] = []): boolean {
  const { transport, address: own } = client.settings;
  const isLocal = ({ hostname }: URL) => isLoopback(hostname.replace(/^\[|\]$/g, ''));
  const url = URL.parse(address);
  if (url === null || !/^https?:$/.test(url.protocol)) return false;
  if (given.includes(address) || url.origin === own.url.origin) return true;
  return url.protocol === 'https:'
    ? !transport.tls.names.skipVerify
    : own.url.protocol === 'http:' && isLocal(own.url) && isLocal(url);
}

/** Sends a GET below /v1/sys/, and returns the response whatever its status. Throws RequestError without one. */
export function responseOf(client: Client, path: string, query: Readonly<Record<string, string>> = {}) {
  return client.request('GET', `sys/${path}`, { query }).catch((error: unknown) => {
    if (error instanceof ApiError) return error;
    throw error;
  });
}

/** Reads a node's health. Throws RequestError without a response. */
export async function healthOf(client: Client, address: string): Promise<NodeHealth> {
  const { status, body } = await responseOf(client, 'health', { faults: 'true' });
  return nodeHealthOf(address, status, body);
}

/** Reads a node's health. Without a response, the node is down. */
export function healthOrDown(client: Client, address: string): Promise<NodeHealth> {
  return healthOf(client, address).catch((error: unknown) => {
    if (error instanceof RequestError) return nodeHealthOf(address);
    throw error;
  });
}
