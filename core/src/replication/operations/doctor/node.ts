/** The doctor's checks on one node, active or standby. It dials only the addresses that it knows itself. */

import { CERTIFICATES, PUBLIC_ADDRESS, READINESS } from '@holdfast/api/checks';
import type { DoctorPeer, NodeAddresses, NodeCheck, NodeReport, Setting } from '@holdfast/api/doctor/report';
import type { Check } from '@holdfast/api/failover';
import { isFinding } from '@holdfast/api/severity';
import { toHex, utf8 } from '../../../base/bytes.ts';
import type { Signal } from '../../../base/env.ts';
import { createScope } from '../../../base/scope.ts';
import type { Dr } from '../../dr/dr.ts';
import { SILENT_MS_MAX } from '../../dr/facts/serving.ts';
import { listSecondaries } from '../../dr/known-secondaries.ts';
import { sealReportOf } from '../../dr/protocol/seal-report.ts';
import type { Peer } from '../../dr/rows.ts';
import { dialAddress } from '../../link/enroll/address.ts';
import { buildOf } from '../../link/program.ts';
import { hasAutoSeal } from '../../skeleton/own-seal.ts';
import type { NodeFacts, OperationsDeps } from '../deps.ts';
import { storedPeerList } from '../facts/peer-registry.ts';
import { clusterView, peerOf, primaryIn, selfOf } from '../facts/peers.ts';
import { finding } from '../findings/table.ts';
import type { PublicAddress } from '../hooks/edge.ts';
import { checkPublicAddress } from '../hooks/public-address.ts';
import type { ReadinessChecker } from '../readiness/checker.ts';
import { certificateCheck, probeChecks } from '../readiness/host-checks.ts';
import { ownSealCheck, wouldStaySealed } from '../readiness/seal-checks.ts';
import { configurationChecks } from './configuration.ts';
import { examineWitness } from './doctor.ts';
import { routeChecks } from './routes.ts';

/** Whether this node is the active one, and the nodes of its cluster. */
export type Membership = { readonly active: boolean; readonly nodes: readonly NodeAddresses[] };
export type NodeFindings = Omit<NodeReport, 'time' | 'token_is_portable'>;

type Parts = { readonly dr: Dr; readonly host: OperationsDeps; readonly readiness: ReadinessChecker };

/** Readiness checks that the doctor runs on every node, under its own names. */
const COVERED: readonly Check['name'][] = ['certificate', 'witness', 'backup', 'plugins'];
const FINGERPRINT_LABEL = 'holdfast doctor fingerprint v1\n';
const FINGERPRINT_DIGITS = 12;

/**
 * Returns this node's part of the doctor's report: its settings, its peer clusters, and its checks of configuration,
 * certificates, network, witness, plugins and readiness.
 */
export async function examineNode(
  { dr, host, readiness }: Parts,
  membership: Membership,
): Promise<NodeFindings> {
  const { env, config } = dr.deps;
  const self = clusterView(selfOf(dr));
  const { mode } = dr.state.row();
  const isUnpaired = mode === 'disabled' || dr.state.role() === 'warm-standby';
  const facts = host.nodeFacts?.();
  const publicAddress = host.hookEdge?.publicAddress;
  const cluster_address = dialAddress(config.clusterAddress) ?? '';
  const site_address = config.siteAddress && dialAddress(config.siteAddress);
  const siblings = membership.nodes
    .map((node) => node.cluster_address)
    .filter((at) => at !== cluster_address);
  const settings = settingsOf(dr, facts);
  const peers = await peersOf(dr);
  // A standby node runs no role, so there is no role signal to use.
  const { signal, end } = createScope();
  const checks = await Promise.all([
    routeChecks(dr, host.prober, siblings, peers),
    examineWitness(dr, signal).then((witness) => witness?.check ?? []),
    host.pluginBinaries?.examine() ?? [],
    publicAddress ? publicChecks(dr, publicAddress, signal) : [],
    membership.active ? linkChecks(dr, peers) : [],
    readinessChecks({ dr, host, readiness }, membership.active),
  ]).finally(end);
  return {
    ...self,
    ...membership,
    cluster_address,
    role: isUnpaired ? 'none' : mode === 'primary' ? 'primary' : 'secondary',
    version: buildOf(config),
    public_addr: publicAddress?.url ?? '',
    ...(site_address && { site_address }),
    peers,
    settings,
    ...(facts?.files && { files: facts.files }),
    checks: [
      ...(facts?.configuration ? configurationChecks(facts.configuration) : []),
      ...(facts ? certificateChecks(facts, env.clock.now()) : []),
      ...checks.flat(),
    ],
  };
}

/**
 * Lists the peers to check. A revoked secondary and a replaced primary are left out, because they may no longer be trusted with a
 * token.
 */
async function peersOf({ state, deps: { barrier } }: Dr): Promise<readonly DoctorPeer[]> {
  const shown = (peer: Peer, authenticated: boolean): DoctorPeer => ({
    ...clusterView(peerOf(peer)),
    cluster_addresses: peer.clusterAddresses.flatMap((address) => dialAddress(address) ?? []),
    authenticated,
  });
  const row = state.row();
  if (row.mode !== 'primary') return 'link' in row && row.link ? [shown(primaryIn(row.link), true)] : [];
  const known = [
    ...state.sessions().map((session) => shown(session, true)),
    ...((await storedPeerList(barrier.ledger))?.peers ?? []).map((peer) => shown(peer, false)),
  ];
  const enrolled = new Set((await barrier.read(listSecondaries)).map(({ usedBy }) => usedBy));
  return [...enrolled].flatMap((id) => known.find(({ cluster_id }) => cluster_id === id) ?? []);
}

function settingsOf({ deps, witness }: Dr, facts: NodeFacts | undefined): readonly Setting[] {
  // The MAC's key is in the keyring, so a reader of the report cannot test guesses of a weak secret.
  const fingerprint = (value: string) =>
    `fingerprint ${toHex(deps.barrier.lineageMac(utf8(FINGERPRINT_LABEL + value))).slice(0, FINGERPRINT_DIGITS)}`;
  return [
    { name: 'version', scope: 'deployment', value: buildOf(deps.config) },
    {
      name: 'witness',
      // Two sites may reach one witness at different locations. Once it is in use, its record shows that it is the same.
      scope: witness.view().settings.mode === 'off' ? 'deployment' : 'cluster',
      value: deps.witness ? `${deps.witness.type} at ${deps.witness.location}` : 'unset',
    },
    ...(facts?.settings ?? []).map(({ name, scope, value, isSecret }) => ({
      name,
      scope,
      value: isSecret ? fingerprint(value) : value,
    })),
  ];
}

function certificateChecks({ certificates, names }: NodeFacts, now: number): readonly NodeCheck[] {
  return [
    ...certificates.map(
      (certificate): NodeCheck => ({ ...certificateCheck(certificate, now), name: 'certificates' }),
    ),
    ...names.map(({ setting, host, isCovered }) =>
      isCovered
        ? CERTIFICATES.of(setting).go(`The certificate is valid for ${host}.`)
        : finding('name-not-covered', { setting, host }),
    ),
  ];
}

async function publicChecks(dr: Dr, address: PublicAddress, signal: Signal): Promise<readonly NodeCheck[]> {
  const first = await checkPublicAddress(dr, address, signal);
  // Its deadline is short, and the first attempt competes with the handshakes of all nodes.
  const last = first.state === 'unknown' ? await checkPublicAddress(dr, address, signal) : first;
  return [
    last.state === 'reaches'
      ? PUBLIC_ADDRESS.go(last.summary)
      : finding(`public-address-${last.state}`, last),
  ];
}

/** Only the primary can tell a secondary that is down from one that the operator's machine cannot reach. */
function linkChecks({ state, deps }: Dr, peers: readonly DoctorPeer[]): readonly NodeCheck[] {
  if (state.role() !== 'primary') return [];
  const now = deps.env.clock.monotonic();
  const liveSessions = state
    .sessions()
    .filter((one) => one.connected && now - one.lastHeardMonotonic <= SILENT_MS_MAX);
  if (peers.length === 0) return [finding('no-secondary')];
  return peers
    .filter(({ cluster_id }) => !liveSessions.some(({ clusterId }) => clusterId === cluster_id))
    .map(({ cluster_name, cluster_id }) => ({
      ...finding('secondary-away', { name: cluster_name }),
      peer: cluster_id,
    }));
}

async function readinessChecks(
  { dr: { deps }, host, readiness }: Parts,
  active: boolean,
): Promise<readonly NodeCheck[]> {
  if (hasAutoSeal(deps.seal)) await deps.seal?.checkNow();
  const seal = sealReportOf(deps.seal);
  // Readiness only warns of this, because the node can take over for as long as it runs.
  const isBrokenSeal = ({ name, subject }: Check) =>
    name === 'seal' && subject === '' && seal !== undefined && wouldStaySealed(seal);
  const findingsIn = (checks: readonly Check[]) =>
    checks
      .filter((check) => isFinding(check) && (!COVERED.includes(check.name) || check.subject === 'calls'))
      .map(
        (check): NodeCheck => ({
          ...check,
          name: 'readiness',
          subject: `${check.name} ${check.subject}`.trim(),
          state: isBrokenSeal(check) ? 'stop' : check.state,
        }),
      );
  if (active) {
    await host.autopilot?.refresh();
    // A primary that cannot be asked is a finding of the network checks.
    await readiness.wayBack.probe().catch(() => undefined);
    const { checks, summary, can_take_over } = await readiness.refreshed();
    const refusal = finding('cannot-take-over', { summary });
    return [
      ...(can_take_over === null ? [] : [can_take_over ? READINESS.go(summary) : refusal]),
      ...findingsIn(checks),
    ];
  }
  const ofHost = probeChecks(await readiness.host.probeNow(), {
    now: deps.env.clock.now(),
    clockSkewMs: undefined,
  });
  return findingsIn([...(seal ? [ownSealCheck(seal)] : []), ...ofHost]);
}
