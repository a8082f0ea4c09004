/** Finds the client behind trusted proxies (X-Forwarded-For), with Vault's rules and messages. */
import { isIP } from 'node:net';
import { badRequest } from '@holdfast/core/base/refusal';
import { addressIn, parseHostPort } from '../config/address.ts';
import type { ForwardedForConfig } from '../config/listener-stanza.ts';

export type ClientAddress = {
  readonly address: string;
  /** Present when the proxy has written the client's port too. */
  readonly port?: number;
  /** Whether X-Forwarded-For was trusted. If not, no later node may trust it either. */
  readonly forwarded: boolean;
};

/** A client whose proxy could not name its address. It is in no CIDR range, whereas the proxy or an earlier entry may be. */
const UNKNOWN = 'unknown';

/** Resolves the client's address. Throws Refusal 400 if the listener is configured to reject such a request. */
export function clientAddress(
  config: ForwardedForConfig | undefined,
  socketAddress: string,
  headers: readonly string[] | undefined,
): ClientAddress {
  const direct = { address: socketAddress, forwarded: false };
  if (config === undefined) return direct;
  if (headers === undefined || headers.length === 0) {
    if (!config.rejectNotPresent) return direct;
    throw badRequest('missing x-forwarded-for header and configured to reject when not present');
  }
  if (!addressIn(config.authorized, socketAddress)) {
    if (!config.rejectNotAuthorized) return direct;
    throw badRequest('client address not authorized for x-forwarded-for and configured to reject connection');
  }
  const chain = headers.flatMap((header) => header.split(',').map((part) => part.trim()));
  const address = chain[chain.length - 1 - config.hopSkips];
  if (address === undefined || address === '') {
    throw badRequest(
      `malformed x-forwarded-for configuration or request, hops to skip (${config.hopSkips}) would skip before earliest chain link (chain length ${chain.length})`,
    );
  }
  return { ...peerIn(address), forwarded: true };
}

/** AWS and Azure may add the port, and then put IPv6 in brackets. A dual-stack proxy writes IPv4 as `::ffff:192.0.2.1`. */
function peerIn(entry: string): Omit<ClientAddress, 'forwarded'> {
  const { host = '', port = 0 } =
    entry.startsWith(':') && isIP(entry) === 0 ? {} : (parseHostPort(entry, 0) ?? {});
  if (isIP(host) === 0) return { address: UNKNOWN };
  return { address: host.replace(/^::ffff:(?=\d+\.)/i, ''), ...(port !== 0 && { port }) };
}
