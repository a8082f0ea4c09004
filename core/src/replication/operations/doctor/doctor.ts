/**
 * The replication doctor: checks each step (hop) of the connection that enabling a secondary would make, from DNS to the token.
 * It uses up no token and changes nothing on either side. A known link is the primary's addresses and credentials, from an
 * encrypted activation token or from this secondary's stored role. `links` in the report are the connections that are up.
 */

import type { Check } from '@holdfast/api/failover';
import type { Signal } from '../../../base/env.ts';
import { badRequest, Refusal } from '../../../base/refusal.ts';
import type { Json, Response } from '../../../model/logical/request.ts';
import { resolveToken } from '../../dr/commands/resolve-token.ts';
import type { Dr } from '../../dr/dr.ts';
import { sealReportOf } from '../../dr/protocol/seal-report.ts';
import { addressOfJwt, isJwt } from '../../link/enroll/activation.ts';
import { dialAddress } from '../../link/enroll/address.ts';
import { resolveActivation } from '../../link/enroll/resolve.ts';
import type { ConnectOptions } from '../../link/enroll/unwrap.ts';
import type { PrimaryLink } from '../../link/primary-link.ts';
import { addressesOf } from '../../link/primary-link.ts';
import type { Performance } from '../../performance/performance.ts';
import { ENROLMENT } from '../../performance/rows.ts';
import { PERFORMANCE_TEXT } from '../../performance/texts.ts';
import type { ReplicationKind } from '../../skeleton/kind.ts';
import { canWrap, hasAutoSeal } from '../../skeleton/own-seal.ts';
import { witnessCheck } from '../auto-failover/status.ts';
import { drSnapshotOf } from '../facts/snapshot.ts';
import { ownSealCheck, peerSealChecks } from '../readiness/seal-checks.ts';
import { type ApiResult, checkApiPort } from './api-port.ts';
import { checkClusterPort } from './cluster-port.ts';
import {
  type Finding,
  type Findings,
  HOPS,
  type Hop,
  hasFailed,
  type Port,
  skipped,
  stop,
  warn,
  wrongAddress,
} from './hops.ts';
import { drLinks, type LinkRow, performanceLinks } from './links.ts';
import { MODES } from './modes.ts';
import type { Prober } from './prober.ts';
import { checkSourceAddress } from './source.ts';

export type DoctorOptions = ConnectOptions & { readonly primaryClusterAddr: string };

export type DoctorParts = {
  readonly dr: Dr;
  readonly performance: Performance;
  readonly prober: Prober | undefined;
};

type KnownLink = { readonly setId: string; readonly link: PrimaryLink };
type Row = Finding & {
  readonly port: Port | 'witness';
  readonly hop: Hop | 'record';
  readonly target: string;
};

const NO_TARGET = 'the doctor needs an activation token, primary_api_addr or primary_cluster_addr';
const PORT_NAMES = { api: "primary's API", cluster: "primary's cluster port", witness: 'witness' } as const;
/** Hops that concern the primary itself, however it is reached. */
const OF_PRIMARY: readonly Row['hop'][] = ['role', 'version', 'clock'];

/**
 * Checks the connection to the primary that `options` name, or else to this cluster's own primary or warm standby source. Returns
 * the report.
 */
export async function doctor(
  parts: DoctorParts,
  mode: ReplicationKind,
  options: DoctorOptions,
): Promise<Response> {
  const { dr, prober } = parts;
  const { env } = dr.deps;
  const { source } = dr.state.view();
  if (
    source !== undefined &&
    mode === 'dr' &&
    !(options.token || options.primaryApiAddr || options.primaryClusterAddr)
  ) {
    const visits = source.settings.addresses.map(async (at) =>
      rowsOf('api', at, await checkSourceAddress(dr, at)),
    );
    const rows = (await Promise.all(visits)).flat().filter(({ state }) => state !== 'skipped');
    return { data: reportOf(rows, await sealChecks(parts, mode)) };
  }
  const token = options.token && isJwt(options.token) ? options.token : undefined;
  const known = token === undefined ? await knownLink(parts, mode, options) : undefined;
  const apiAddress =
    options.primaryApiAddr.trim() || (token ? addressOfJwt(token) : (known?.link.primaryApiAddress ?? ''));
  const given = options.primaryClusterAddr.trim() || known?.link.primaryAddress;
  const witness = mode === 'dr' ? await witnessRows(dr) : [];
  const links = mode === 'dr' ? drLinks(dr) : performanceLinks(parts.performance);
  if (apiAddress === '' && given === undefined && token === undefined) {
    if (witness.length === 0) throw new Refusal(400, NO_TARGET, { code: 'no-target' });
    return { data: reportOf(witness, await sealChecks(parts, mode), links) };
  }
  if (prober === undefined) throw badRequest('this server has no network to check');
  const { clusterId: ownClusterId } = dr.self.identity('');
  const api: ApiResult =
    apiAddress === ''
      ? {
          findings: {
            address: token
              ? wrongAddress('api', 'The token carries no API address.')
              : skipped('No API address was given.'),
          },
        }
      : await checkApiPort({
          mode,
          prober,
          clock: env.clock,
          access: { ...options, apiAddress },
          token,
          ownClusterId,
          isConnected:
            mode === 'dr' && known !== undefined && !options.token && dr.state.view().connection === 'ready',
        });
  const expected = { setId: known?.setId ?? api.setId, pin: known?.link.primaryPin, apiPin: api.pin };
  const visit = async (address: string) => ({
    address,
    cluster:
      address === ''
        ? withoutAddress(api)
        : await checkClusterPort({
            prober,
            now: env.clock.now(),
            address,
            alpn: MODES[mode].alpn,
            ...expected,
          }),
  });
  // After an election at the primary, a secondary finds the active node at one of the other addresses.
  const others = known && !options.primaryClusterAddr.trim() ? addressesOf(known.link).slice(1) : [];
  const visits = await Promise.all([visit(given ?? api.clusterAddress ?? ''), ...others.map(visit)]);
  const { address, cluster } = visits.find((one) => !hasFailed(one.cluster)) ?? visits[0];
  const apiRows = rowsOf('api', apiAddress, {
    ...api.findings,
    ...joinObstacle(parts, mode, api.findings),
    ...pausedLink(parts, mode, api.findings),
  });
  return {
    data: reportOf(
      [
        ...(known ? apiRows.map(asWarning) : apiRows),
        ...rowsOf('cluster', address, {
          ...cluster,
          ...otherAddress(visits[0].address, known?.link.primaryAddress ?? api.clusterAddress),
        }),
        ...witness,
      ],
      await sealChecks(parts, mode),
      links,
    ),
  };
}

/** Checks the witness, by reading this replication set's record now. A failure is only a warning while automatic failover is off. */
export async function examineWitness(dr: Dr, signal: Signal) {
  const witness = await dr.witness.checkWitness(signal);
  const view = { ...dr.witness.view(), witness };
  const isInUse = view.settings.mode !== 'off';
  if (witness === undefined && !isInUse) return undefined;
  const check = witnessCheck(view);
  const state = check.state !== 'go' && isInUse ? 'stop' : check.state;
  return { check: { ...check, state }, location: witness?.location ?? '' };
}

async function witnessRows(dr: Dr): Promise<readonly Row[]> {
  const found = await examineWitness(dr, dr.state.signal());
  if (found === undefined) return [];
  const { state, reason, remedy } = found.check;
  return [{ port: 'witness', hop: 'record', target: found.location, state, reason, remedy }];
}

/** Tests this cluster's auto seal now. A cluster cannot become a secondary while that fails. */
async function sealChecks(
  { dr, performance }: DoctorParts,
  mode: ReplicationKind,
): Promise<readonly Check[]> {
  const { seal } = dr.deps;
  if (hasAutoSeal(seal)) await seal?.checkNow();
  const report = sealReportOf(seal);
  const peers = mode === 'dr' ? peerSealChecks(drSnapshotOf(dr)) : [];
  const role = mode === 'dr' ? dr.state.role() : performance.mode();
  if (report === undefined) return peers;
  const own = ownSealCheck(report);
  const blocksEnable = own.state !== 'go' && role === 'disabled' && !(await canWrap(seal, dr.state.signal()));
  return [blocksEnable ? { ...own, state: 'stop' } : own, ...peers];
}

/**
 * Returns the link in a sealed token, which opens without being spent. Without a token or an address, returns this secondary's
 * link.
 */
async function knownLink(
  { dr, performance }: DoctorParts,
  mode: ReplicationKind,
  options: DoctorOptions,
): Promise<KnownLink | undefined> {
  if (mode === 'performance') return knownPerformanceLink(performance, options);
  if (options.token) return resolveToken(dr, { ...options, token: options.token });
  const row = dr.state.row();
  if (options.primaryApiAddr !== '' || !('link' in row) || row.link === undefined) return undefined;
  return { setId: row.setId, link: row.link };
}

async function knownPerformanceLink(
  { roles }: Performance,
  options: DoctorOptions,
): Promise<KnownLink | undefined> {
  if (options.token) return resolveActivation(roles.deps, ENROLMENT, { ...options, token: options.token });
  const role = roles.running();
  if (options.primaryApiAddr !== '' || role === undefined || role.kind === 'primary') return undefined;
  const link = role.follower?.link ?? role.row.link;
  return link && { setId: role.row.setId, link };
}

/** A cluster must join a performance replication set before it takes part in DR. */
function joinObstacle({ dr, performance }: DoctorParts, mode: ReplicationKind, { role }: Findings): Findings {
  const isBlocked =
    mode === 'performance' && performance.mode() === 'disabled' && dr.state.role() !== 'disabled';
  if (!isBlocked || role?.state === 'stop') return {};
  return {
    role: stop(
      'This cluster takes part in DR replication, so it cannot join.',
      'Disable DR replication here, join, then enable DR again.',
    ),
  };
}

function pausedLink({ performance }: DoctorParts, mode: ReplicationKind, { role }: Findings): Findings {
  const own = performance.roles.running();
  const isPaused = mode === 'performance' && own?.kind !== 'primary' && own?.follower?.session?.isPaused;
  if (!isPaused || role?.state === 'stop') return {};
  return {
    role: warn('The primary has paused replication to this secondary.', PERFORMANCE_TEXT.decideFilter),
  };
}

function withoutAddress({ findings }: ApiResult): Findings {
  const remedy = 'Give primary_cluster_addr.';
  if (hasFailed(findings)) return { address: skipped(`The primary could not be asked for it. ${remedy}`) };
  return {
    address: warn('The primary does not advertise a cluster address, so that port was not checked.', remedy),
  };
}

/** An enable dials the address in its token, whichever one the operator asked the doctor to check. */
function otherAddress(tried: string, named = ''): Findings {
  const [one, other] = [tried, named].map(dialAddress);
  if (one === undefined || other === undefined || one === other) return {};
  return {
    address: warn(
      `The primary sends its secondaries to ${other}, not to this address.`,
      'Run the doctor without primary_cluster_addr too.',
    ),
  };
}

/** Downgrades a failure to a warning, because a known link works without the API. */
function asWarning(row: Row): Row {
  if (row.state !== 'stop' || OF_PRIMARY.includes(row.hop)) return row;
  return {
    ...row,
    state: 'warn',
    reason: `${row.reason} Replication works without the API; clock and version stay unchecked.`,
  };
}

function rowsOf(port: Port, address: string, findings: Findings): readonly Row[] {
  // A malformed address may hold a password.
  const target = address
    .replace(/[^/]*@/, '')
    .replace(/\p{C}/gu, '')
    .slice(0, 300);
  return HOPS[port].map((hop) => ({ port, hop, target, ...(findings[hop] ?? skipped('')) }));
}

function reportOf(hops: readonly Row[], seals: readonly Check[], links: readonly LinkRow[] = []): Json {
  const failure = hops.find(({ state }) => state === 'stop');
  const warning = hops.find(({ state }) => state === 'warn');
  const where = ({ hop, port, target, reason }: Row) =>
    `"${hop}" for the ${`${PORT_NAMES[port]} ${target}`.trim()}. ${reason}`;
  const atSeal = (state: Check['state']) => {
    const found = seals.find((check) => check.state === state);
    return found && `"seal". ${found.reason}`;
  };
  const failed = failure ? where(failure) : atSeal('stop');
  const slow = links.find(({ state }) => state === 'warn');
  const warned = warning
    ? where(warning)
    : (atSeal('warn') ?? (slow && `"link" to ${slow.peer}. ${slow.reason}`));
  const summary = failed
    ? `Failed at ${failed}`
    : warned
      ? `Passed with a warning at ${warned}`
      : 'All checks passed.';
  return {
    verdict: failed ? 'stop' : warned ? 'warn' : 'go',
    summary,
    wrong_hop: failure === undefined ? null : { port: failure.port, hop: failure.hop },
    hops,
    ...(seals.length > 0 && { seals }),
    ...(links.length > 0 && { links }),
  };
}
