/**
 * The doctor's checks of the connection to the primary's API, and of what the primary reports there. Each step (a hop) gets a
 * finding: `go` (pass), `warn` or `stop` (fail).
 */

import { utc } from '@holdfast/api/time';
import { objectOf } from '@holdfast/api/values';
import type { Clock } from '../../../base/env.ts';
import { goDuration } from '../../../base/time.ts';
import type { Json } from '../../../model/logical/request.ts';
import type { ReplicationKind } from '../../skeleton/kind.ts';
import {
  type Finding,
  type Findings,
  failed,
  go,
  hasFailed,
  skipped,
  stop,
  transportFindings,
  validityFinding,
  warn,
  wrongAddress,
} from './hops.ts';
import { MODES } from './modes.ts';
import type { ApiAccess, ApiReply, Handshake, Prober, TraceFailure } from './prober.ts';

export type ApiCheckInput = {
  readonly mode: ReplicationKind;
  readonly prober: Prober;
  readonly clock: Clock;
  readonly access: ApiAccess;
  /** An activation token that the primary has to unwrap. */
  readonly token: string | undefined;
  readonly ownClusterId: string;
  /** This cluster replicates from that primary now. */
  readonly isConnected?: boolean;
};

/**
 * The findings, and what the API revealed: the fingerprint (`pin`) of its certificate, the replication set's ID and the cluster
 * address.
 */
export type ApiResult = {
  readonly findings: Findings;
  readonly pin?: string | undefined;
  readonly setId?: string;
  readonly clusterAddress?: string;
};

/** The primary reports its time in whole seconds. */
const SKEW_WARN_MS = 2000;
/** A promotion would end tokens and leases that much too early or too late. */
const SKEW_STOP_MS = 300_000;
/** Two of these speak the current protocol. */
const UNSUPPORTED_RELEASE = /^0\.[1-4]\./;
const ACTIVATION_PATHS: Readonly<Record<ReplicationKind, RegExp>> = {
  dr: /^sys\/replication\/dr\/primary\/secondary-token$/,
  performance: /^sys\/replication\/(?:performance\/)?primary\/secondary-token$/,
};

export async function checkApiPort(input: ApiCheckInput): Promise<ApiResult> {
  const trace = await input.prober.traceApi(input.access);
  const { handshake, failure } = trace;
  const transport = {
    ...transportFindings('api', trace),
    ...(failure === undefined && securityOf(handshake, input.clock.now())),
  };
  if (hasFailed(transport)) return { findings: transport, pin: handshake?.pin };
  const answers = await queryPrimary(input);
  return { ...answers, findings: { ...transport, ...answers.findings }, pin: handshake?.pin };
}

function securityOf(handshake: Handshake | undefined, now: number): Findings {
  if (handshake === undefined) {
    return {
      tls: warn(
        'The address is plain HTTP: the activation token can be intercepted.',
        'Use TLS, or a token that is sealed to a secondary_public_key.',
      ),
      certificate: skipped('Plain HTTP has none.'),
    };
  }
  if (handshake.issuer.startsWith('rep-'))
    return { address: wrongAddress('api', "This is the primary's cluster port, not its API.") };
  return { certificate: validityFinding(handshake, now) ?? trustOf(handshake) };
}

function trustOf({ distrust, issuer, names, subject, notAfter }: Handshake): Finding {
  if (distrust === 'authority')
    return stop(
      `This server does not trust the certificate's issuer "${issuer}".`,
      'Pass that CA as ca_cert or ca_file.',
    );
  if (distrust === 'name')
    return stop(
      `The certificate is for ${names || subject}, not for this host name.`,
      'Use one of its names in primary_api_addr, or reissue the certificate.',
    );
  return go(`The certificate is trusted, and valid until ${utc(notAfter)}.`);
}

async function queryPrimary(input: ApiCheckInput): Promise<ApiResult> {
  const { mode, prober, access, clock } = input;
  const asked = clock.now();
  const health = await prober.read(access, 'sys/health');
  const answered = clock.now();
  if ('hop' in health) return { findings: unanswered(health, access) };
  const seconds = health.body['server_time_utc'];
  if (typeof seconds !== 'number') return { findings: ofOtherService(health, access) };
  const statusOf = async (kind: ReplicationKind) =>
    objectOf(bodyOf(await prober.read(access, `sys/replication/${kind}/status`))['data']);
  const status = await statusOf(mode);
  const findings = {
    proxy: go(
      health.via === ''
        ? 'The API answers, and no proxy shows in its headers.'
        : `The proxy "${health.via}" forwards requests.`,
    ),
    role: roleOf(health.body, status, input),
    // The primary read its clock at some moment during the call, so only the offset beyond that interval is skew.
    clock: clockFinding(Math.max(0, seconds * 1000 - answered) + Math.min(0, (seconds + 1) * 1000 - asked)),
  };
  if (hasFailed({ role: findings.role })) return { findings };
  // Without a token, only the status of DR replication names the release.
  const release = textOf((mode === 'dr' ? status : await statusOf('dr'))['version']);
  const clusterAddress =
    textOf(status['primary_cluster_addr']) ||
    textOf(status['cluster_address']) ||
    textOf(objectOf(status['serving'])['cluster_address']) ||
    textOf(bodyOf(await prober.read(access, 'sys/leader'))['leader_cluster_address']);
  return {
    findings: {
      ...findings,
      version:
        status['mode'] === undefined && input.isConnected
          ? go('The clusters are connected, so they share a replication protocol.')
          : versionOf(status, release, MODES[mode].protocolVersion),
      token: await tokenOf(input),
    },
    setId: textOf(status['cluster_id']),
    clusterAddress,
  };
}

function isPlain({ apiAddress }: ApiAccess): boolean {
  return /^http:/i.test(apiAddress);
}

const WANTS_TLS = stop(
  'The port does not answer plain HTTP.',
  'Use https:// in primary_api_addr, and check the port.',
);

function unanswered(failure: TraceFailure, access: ApiAccess): Findings {
  // TLS 1.3 refuses a client's certificate only after the handshake.
  if (failure.cause === 'client-certificate') return { tls: failed('api', failure) };
  if (isPlain(access) && failure.cause !== 'silent') return { tls: WANTS_TLS };
  return {
    proxy: stop(
      `The port accepts a request but does not respond: ${failure.reason}.`,
      'Check that a load balancer in between has a healthy node.',
    ),
  };
}

function ofOtherService({ status, via }: ApiReply, access: ApiAccess): Findings {
  if (isPlain(access) && status === 400) return { tls: WANTS_TLS };
  const who = via === '' ? 'A proxy or another service' : `The proxy "${via}"`;
  return {
    proxy: stop(
      `${who} answers with status ${status} in place of the primary.`,
      'Let it pass /v1/sys/ to the primary without a login or a redirect, or use the address of the primary itself.',
    ),
  };
}

function roleOf(health: Json, status: Json, { mode, ownClusterId }: ApiCheckInput): Finding {
  const name = textOf(health['cluster_name']) || 'The cluster';
  const elsewhere = 'Use the address of the current primary.';
  if (health['initialized'] === false) return stop('The server there is not initialized.', elsewhere);
  if (health['sealed'] === true) return stop('The server there is sealed.', 'Unseal it.');
  if (health['cluster_id'] === ownClusterId)
    return stop(
      'The address points to this cluster itself.',
      "Run the doctor on the intended secondary, with the primary's address.",
    );
  if (status['fenced']) return stop(`${name} was replaced by another primary.`, elsewhere);
  const { label } = MODES[mode];
  const role = status['mode'] ?? health[`replication_${mode}_mode`];
  if (role === 'primary') return go(`${name} is a ${label} primary.`);
  if (role === 'secondary' || role === 'bootstrapping')
    return stop(`${name} is a ${label} secondary.`, elsewhere);
  return stop(
    `${name} is not a ${label} primary.`,
    `Enable it there: holdfast write -f sys/replication/${mode}/primary/enable`,
  );
}

function versionOf(status: Json, release: string, own: number): Finding {
  const level = status['protocol_version'];
  if (status['mode'] === undefined)
    return warn('The listener hides the replication status.', 'Compare "holdfast version" on both sides.');
  if (status['epoch'] === undefined)
    return stop(
      'The primary is not a Holdfast server.',
      'For Vault or OpenBao, enable a warm standby with "holdfast operator dr source enable", or move the data with "holdfast operator import".',
    );
  if (typeof level !== 'number' || level < own || UNSUPPORTED_RELEASE.test(release))
    return stop(
      'The primary runs a release before 0.5.0, which this server does not follow.',
      'Upgrade the primary to 0.5.0 or later first.',
    );
  if (level === own) return go(`Both sides speak replication protocol ${own}.`);
  const finding = level > own + 1 ? stop : warn;
  return finding(
    `The primary speaks replication protocol ${level}, this server ${own}.`,
    'Upgrade this server first.',
  );
}

/** Rates the clock skew of the primary. */
export function clockFinding(aheadMs: number): Finding {
  const skewMs = Math.abs(aheadMs);
  if (skewMs < SKEW_WARN_MS) return go('The clocks agree.');
  const reason = `The primary's clock is about ${goDuration(Math.round(skewMs / 1000) * 1000)} ${aheadMs > 0 ? 'ahead of' : 'behind'} this host's.`;
  return (skewMs < SKEW_STOP_MS ? warn : stop)(
    reason,
    'Synchronize both hosts by NTP: after a failover, leases expire by this clock.',
  );
}

async function tokenOf({ mode, prober, access, token }: ApiCheckInput): Promise<Finding> {
  if (token === undefined) return skipped('There is no token to look up.');
  const reply = await prober.read(access, 'sys/wrapping/lookup', token);
  if ('hop' in reply || reply.status > 403)
    return warn('The primary could not look the token up.', 'Run the doctor again.');
  if (ACTIVATION_PATHS[mode].test(textOf(objectOf(reply.body['data'])['creation_path'])))
    return go('The activation token is valid, and stays unused.');
  return stop(
    'The token is used, has expired, or is not an activation token of this primary.',
    'Revoke its id on the primary, and generate a new token.',
  );
}

function bodyOf(reply: ApiReply | TraceFailure): Json {
  return 'hop' in reply ? {} : reply.body;
}

/** Sanitizes a value, because an untrusted server may have sent it and a terminal will show it. */
function textOf(value: unknown): string {
  return typeof value === 'string' ? value.slice(0, 300).replace(/\p{C}/gu, '') : '';
}
