/** Finds the nodes that an `auto_join` describes. Each provider is loaded on its first use. */
import { isIPv6 } from 'node:net';
import type { Signal } from '@holdfast/core/base/env';
import type { Variables } from '../../outside/proxy.ts';
import { parseAutoJoin } from './auto-join.ts';

/**
 * Addresses of the nodes, possibly with this one among them: `host`, or `host:port` where the provider knows the port.
 * Throws AutoJoinError for a mistake in `autoJoin`, and Fault when the provider fails. Neither holds a secret.
 */
export async function discover(
  autoJoin: string,
  signal: Signal,
  environment: Variables = process.env,
): Promise<readonly string[]> {
  const query = parseAutoJoin(autoJoin);
  switch (query.provider) {
    case 'k8s':
      return (await import('./kubernetes.ts')).discoverPods(query, environment, signal);
    case 'aws':
      return (await import('./aws.ts')).discoverEc2(query, environment, signal);
    case 'gce':
      return (await import('./gce.ts')).discoverGce(query, environment, signal);
    case 'azure':
      return (await import('./azure.ts')).discoverAzure(query, environment, signal);
  }
}

/** The API address of a discovered node. `port` is used when the address has none. */
export function discoveredOrigin(address: string, scheme: 'http' | 'https', port: number): string {
  if (isIPv6(address)) return `${scheme}://[${address}]:${port}`;
  return `${scheme}://${address}${/:\d+$/.test(address) ? '' : `:${port}`}`;
}
