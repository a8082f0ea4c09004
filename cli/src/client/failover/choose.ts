/**
 * Chooses which of the probed addresses a command may use, or explains why none can be used. An `OpenNode` is an unsealed node
 * that responded to the probe.
 */
import { addressLabel } from '../address.ts';
import { highestOf, isLower, NO_EPOCH, type SeenEpochs } from './epochs.ts';
import type { OpenNode, Probe } from './probe.ts';

export type Choice =
  /** Nodes of one cluster, the active one first. */
  | { readonly kind: 'serving'; readonly nodes: readonly [OpenNode, ...OpenNode[]] }
  /**
   * `none`: no cluster serves, which a failover may change. `conflict`: the addresses contradict each other, and an operator must
   * resolve it.
   */
  | { readonly kind: 'none' | 'conflict'; readonly message: string };

const ONE_SERVER = 'To reach one server whatever its state, give only its address in -address.';
const PENDING = 'A failover may be pending: try again, or set VAULT_MAX_RETRIES to keep trying.';
const ONE_SET = 'List only the nodes of one cluster and of its DR secondaries.';
const OWN_TOKENS = 'A performance secondary has its own tokens and leases, so it needs a list of its own.';

/** Chooses the serving cluster with the highest epoch. `seen` must already include the epochs of `probes`. */
export function choose(probes: readonly Probe[], seen: SeenEpochs): Choice {
  const refusal = (kind: 'none' | 'conflict', cause: string, ...advice: readonly string[]): Choice => {
    const lines = probes.map((one) => `  ${addressLabel(one.address)}: ${stateOf(one, kind === 'conflict')}`);
    // The list comes last, so that the remedy for a TLS error can follow it.
    return { kind, message: [`${cause}.`, ...advice, '', ...lines].join('\n') };
  };
  const open = probes.filter((one) => one.kind === 'open');
  if (open.some((one) => open.some((other) => areUnrelated(one, other)))) {
    const advice = open.some((one) => one.isPerformanceSecondary) ? [ONE_SET, OWN_TOKENS] : [ONE_SET];
    return refusal('conflict', 'the addresses belong to different replication sets', ...advice);
  }
  const serving = open.filter(({ problem }) => problem === undefined);
  if (serving.length === 0)
    return refusal('none', 'no cluster serves at these addresses', PENDING, ONE_SERVER);
  const setId = open.find((one) => one.setId !== '')?.setId ?? '';
  const highest = seen.highest(setId);
  const unknown = serving.filter((one) => one.hasDr && one.setId === '');
  const [first, ...others] = serving
    .filter((one) => !unknown.includes(one) && !isLower(one.epoch, highest))
    .toSorted((one, other) => Number(one.isStandby) - Number(other.isStandby));
  if (unknown.some(({ clusterId }) => clusterId !== first?.clusterId))
    return refusal('none', 'a serving cluster does not report its epoch', ONE_SERVER);
  if (first === undefined) {
    const { counter } = highestOf(serving.map(({ epoch }) => epoch));
    return refusal(
      'none',
      `only a stale primary serves: its epoch ${counter} was replaced by ${counter === highest.counter ? 'another ' : ''}epoch ${highest.counter}`,
      `If the newer primary was given up on purpose, reset the remembered epoch: delete the folder ${seen.folderOf(setId)}`,
      ONE_SERVER,
    );
  }
  if (others.some(({ clusterId }) => clusterId !== first.clusterId))
    return refusal('conflict', 'several clusters serve in the same epoch (split brain)', ONE_SERVER);
  return { kind: 'serving', nodes: [first, ...others] };
}

/** Whether two nodes belong to different replication sets. */
export function areUnrelated(one: OpenNode, other: OpenNode): boolean {
  if (one.setId !== '' && other.setId !== '') return one.setId !== other.setId;
  return !(one.hasDr && other.hasDr) && one.clusterId !== other.clusterId;
}

function stateOf(one: Probe, withSet: boolean): string {
  if (one.kind !== 'open') return one.problem;
  return [
    one.problem ?? (one.isStandby ? 'standby node' : 'active node'),
    one.isPerformanceSecondary && 'performance secondary',
    one.epoch !== NO_EPOCH && `epoch ${one.epoch.counter}`,
    withSet && (one.hasDr ? `replication set ${one.setId || 'unknown'}` : 'DR replication disabled'),
  ]
    .filter(Boolean)
    .join(', ');
}
