/**
 * The doctor checks a connection to the primary's API port and cluster port in steps, called hops. This file lists them, and has
 * the checks that both ports share.
 */

import type { Severity } from '@holdfast/api/severity';
import { utc } from '@holdfast/api/time';
import type { Handshake, Trace, TraceFailure } from './prober.ts';

/**
 * The hops in connection order. On the cluster port a proxy that terminates TLS causes a wrong certificate, so the proxy comes
 * first.
 */
export const HOPS = {
  api: ['address', 'dns', 'route', 'tls', 'certificate', 'proxy', 'role', 'version', 'clock', 'token'],
  cluster: ['address', 'dns', 'route', 'tls', 'proxy', 'certificate', 'alpn'],
} as const;

export type Port = keyof typeof HOPS;
export type Hop = (typeof HOPS)[Port][number];

/** The result of checking one hop. `go` means pass, and `stop` means fail. */
export type Finding = {
  readonly state: Exclude<Severity, 'unknown'>;
  readonly reason: string;
  readonly remedy: string;
  readonly code?: 'mtu-black-hole';
};

/** A hop without a finding was not reached. */
export type Findings = { readonly [hop in Hop]?: Finding };

export const go = (reason: string): Finding => ({ state: 'go', reason, remedy: '' });
export const skipped = (reason: string): Finding => ({ state: 'skipped', reason, remedy: '' });
export const warn = (reason: string, remedy: string): Finding => ({ state: 'warn', reason, remedy });
export const stop = (reason: string, remedy: string): Finding => ({ state: 'stop', reason, remedy });

export const PASS_THROUGH =
  "Use the primary's cluster port (8201 by default). A load balancer in front of it must pass TCP through, without TLS or a PROXY header of its own.";

const OF_PORT = {
  api: {
    address: 'Give primary_api_addr as https://host:8200.',
    refused: 'Start the primary, or correct the port in primary_api_addr.',
    plain: 'Use http:// for a listener with tls_disable, or correct the port.',
    handshake: 'Check that this is the API port, and that a load balancer in front of it has a healthy node.',
  },
  cluster: {
    address:
      'Set cluster_addr or site_addr on the primary, or primary_cluster_addr when you enable it, to a host:port that this host reaches.',
    refused:
      "The port is open only on an unsealed primary. Check cluster_addr and the listener's cluster_address there.",
    plain: PASS_THROUGH,
    handshake: `Only the active node of a primary answers. ${PASS_THROUGH}`,
  },
} as const;

export function hasFailed(findings: Findings): boolean {
  return Object.values(findings).some(({ state }) => state === 'stop');
}

export function wrongAddress(port: Port, reason: string): Finding {
  return stop(reason, OF_PORT[port].address);
}

/** Returns the findings for address, DNS, route and TLS, up to the first that failed. */
export function transportFindings(port: Port, { addresses, connectMs, handshake, failure }: Trace): Findings {
  return {
    address: go('The address is well formed.'),
    ...(addresses.length > 0 && { dns: go(`The host is ${addresses.join(', ')}.`) }),
    ...(connectMs !== undefined && {
      route: go(`The port accepted a connection in ${Math.ceil(connectMs)} ms.`),
    }),
    ...(handshake && { tls: go(`The port speaks ${handshake.protocol}.`) }),
    ...(failure && { [failure.hop]: failed(port, failure) }),
  };
}

/** Returns the finding, with its remedy, for a connection that failed at one hop. */
export function failed(port: Port, { hop, cause, reason }: TraceFailure): Finding {
  const remedy = OF_PORT[port];
  switch (hop) {
    case 'address':
      return wrongAddress(port, `The address cannot be used: ${reason}.`);
    case 'dns':
      return stop(
        `This host cannot resolve the name: ${reason}.`,
        "Correct the name, or add it to this site's DNS.",
      );
    case 'route':
      if (cause === 'refused')
        return stop('The host refuses the connection: nothing listens on that port.', remedy.refused);
      return stop(
        `The host cannot be reached: ${reason}.`,
        'Open the port in firewalls and routes between the sites. Replication connects directly, whatever HTTPS_PROXY says.',
      );
    case 'alpn':
      return stop('The port refuses the replication protocol in the TLS handshake.', PASS_THROUGH);
    case 'tls':
      if (cause === 'plain') return stop('The port answers without TLS.', remedy.plain);
      if (cause === 'silent') {
        const finding = stop(
          `The port accepts the connection, but the TLS handshake fails: ${reason}. Small packets pass, and large ones may not: an MTU black hole.`,
          `Lower the MTU or clamp the TCP MSS on the route between the sites, or let ICMP "fragmentation needed" through. ${remedy.handshake}`,
        );
        return { ...finding, code: 'mtu-black-hole' };
      }
      if (cause === 'client-certificate' && port === 'api') {
        return stop(
          'The port demands a client certificate that it trusts.',
          'Give client_cert_pem and client_key_pem. If this is the cluster port, use the API port.',
        );
      }
      return stop(
        `The port accepts the connection, but the TLS handshake fails: ${reason}.`,
        remedy.handshake,
      );
  }
}

/** Returns a finding if the certificate is expired or not yet valid by this host's clock. */
export function validityFinding({ notBefore, notAfter }: Handshake, now: number): Finding | undefined {
  if (now > notAfter)
    return stop(`The certificate expired at ${utc(notAfter)}.`, "Renew it, or correct this host's clock.");
  if (now < notBefore)
    return stop(
      `The certificate is valid only from ${utc(notBefore)}.`,
      'Correct the clock of this host or of the primary.',
    );
  return undefined;
}
