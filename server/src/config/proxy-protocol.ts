/** The `proxy_protocol_*` settings of a listener: which proxies may report the real client of a connection. The names are Vault's. */
import { BlockList, isIP, SocketAddress } from 'node:net';
import { parseAddressSet } from './address.ts';
import type { BlockReader } from './block-reader.ts';
import type { Findings } from './findings.ts';

export type ProxyProtocolConfig = {
  /** The trusted proxies. Undefined trusts every sender. */
  readonly authorized: BlockList | undefined;
  /** Those of them that are given as one IP address, in its shortest form. */
  readonly proxies: readonly string[];
  /** Connections from other senders are either refused, or treated as direct connections. */
  readonly others: 'refused' | 'direct';
};

/** Reads the settings. Undefined if the PROXY protocol is off. */
export function readProxyProtocol(reader: BlockReader, findings: Findings): ProxyProtocolConfig | undefined {
  const behavior = reader.choice('proxy_protocol_behavior', [
    'use_always',
    'allow_authorized',
    'deny_unauthorized',
    '',
  ]);
  const addresses = reader.list('proxy_protocol_authorized_addrs');
  if (behavior === undefined || behavior.value === '') {
    if (addresses !== undefined) {
      findings.warning(
        addresses.place,
        '"proxy_protocol_authorized_addrs" has no effect without "proxy_protocol_behavior"',
      );
    }
    return undefined;
  }
  if (behavior.value === 'use_always') {
    if (addresses?.value.length)
      reader.ignored(
        'proxy_protocol_authorized_addrs',
        '"use_always" trusts every peer; use "allow_authorized"',
      );
    return { authorized: undefined, proxies: [], others: 'direct' };
  }
  if (addresses === undefined || addresses.value.length === 0) {
    findings.problem(
      behavior.place,
      `"proxy_protocol_behavior" = "${behavior.value}" needs "proxy_protocol_authorized_addrs", the addresses of the proxies`,
    );
    return undefined;
  }
  const authorized = parseAddressSet(addresses.value);
  if (!(authorized instanceof BlockList)) {
    findings.problem(
      addresses.place,
      `"proxy_protocol_authorized_addrs": "${authorized.wrong}" is neither an IP address nor a CIDR range`,
    );
    return undefined;
  }
  const proxies = addresses.value
    .map((entry) => entry.trim().replace(/^([\d.]+)\/32$|^(.*:.*)\/128$/, '$1$2'))
    .filter((address) => isIP(address) !== 0)
    .map((address) => new SocketAddress({ address, family: isIP(address) === 4 ? 'ipv4' : 'ipv6' }).address);
  return { authorized, proxies, others: behavior.value === 'deny_unauthorized' ? 'refused' : 'direct' };
}
