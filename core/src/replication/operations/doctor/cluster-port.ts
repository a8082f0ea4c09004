/**
 * The doctor's checks of the connection to the primary's cluster port, on which no proxy may terminate TLS. Each step gets a
 * finding: `go` (pass), `warn` or `stop` (fail). A primary's certificate has the subject `primary-<set ID>` and the issuer
 * `rep-<set ID>`.
 */

import { dialAddress } from '../../link/enroll/address.ts';
import {
  type Finding,
  type Findings,
  go,
  hasFailed,
  PASS_THROUGH,
  stop,
  transportFindings,
  validityFinding,
  warn,
  wrongAddress,
} from './hops.ts';
import type { Handshake, Prober } from './prober.ts';

export type ClusterCheckInput = {
  readonly prober: Prober;
  readonly now: number;
  readonly address: string;
  readonly alpn: string;
  /**
   * What is known of the primary: its replication set, and the public key fingerprints of its cluster port (`pin`) and its API
   * (`apiPin`).
   */
  readonly setId: string | undefined;
  readonly pin: string | undefined;
  readonly apiPin: string | undefined;
};

/** Several connections are tried, because a load balancer may route only some to the active node. */
const CONNECTIONS = 4;
const LOOPBACK = /^(?:127\.|localhost:|\[::1\])/i;

export async function checkClusterPort(input: ClusterCheckInput): Promise<Findings> {
  const address = dialAddress(input.address);
  if (address === undefined)
    return { address: wrongAddress('cluster', 'The cluster address is not in host:port form.') };
  const all = await Promise.all(Array.from({ length: CONNECTIONS }, () => connection(input, address)));
  const good = all.filter((findings) => !hasFailed(findings));
  if (good.length === 0) return withLoopbackHint(address, all[0] ?? {});
  const uneven = warn(
    `Only ${good.length} of ${CONNECTIONS} connections reached the primary.`,
    'Route the load balancer to the active node only, using /v1/sys/health.',
  );
  return { ...good[0], ...(good.length < CONNECTIONS && { proxy: uneven }) };
}

function withLoopbackHint(address: string, findings: Findings): Findings {
  if (!LOOPBACK.test(address) || findings.route?.state !== 'stop') return findings;
  return {
    ...findings,
    address: {
      ...wrongAddress('cluster', 'A loopback address always points to this host.'),
      state: 'warn',
    },
  };
}

async function connection(input: ClusterCheckInput, address: string): Promise<Findings> {
  const trace = await input.prober.traceCluster(address, input.alpn);
  return {
    ...transportFindings('cluster', trace),
    ...(trace.handshake && handshakeFindings(input, trace.handshake)),
  };
}

function handshakeFindings(input: ClusterCheckInput, handshake: Handshake): Findings {
  const { subject, issuer, alpn, pin } = handshake;
  if (!subject.startsWith('primary-') || !issuer.startsWith('rep-')) {
    const reason =
      pin === input.apiPin
        ? "The API's certificate answers here: this is the API port, or a proxy that terminates TLS."
        : `A proxy or another service terminates TLS here, with a certificate for "${subject}" from "${issuer}".`;
    return { proxy: stop(reason, PASS_THROUGH) };
  }
  return {
    proxy: go('No proxy terminates TLS.'),
    certificate: validityFinding(handshake, input.now) ?? identityOf(input, handshake),
    alpn:
      alpn === input.alpn
        ? go(`The port speaks ${input.alpn}.`)
        : stop(`The port does not speak ${input.alpn}.`, PASS_THROUGH),
  };
}

function identityOf({ setId, pin }: ClusterCheckInput, shown: Handshake): Finding {
  if (setId && shown.subject !== `primary-${setId}`) {
    return stop(
      'The primary of another replication set answers here.',
      'Correct the cluster address, or the target of its load balancer.',
    );
  }
  if (pin !== undefined && shown.pin !== pin) {
    return stop(
      'Another primary of this set answers here, as after a failover.',
      'Generate an activation token on the current primary.',
    );
  }
  return go(
    `The certificate names the primary of the replication set ${shown.subject.slice('primary-'.length)}.`,
  );
}
