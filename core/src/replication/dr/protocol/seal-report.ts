/**
 * The last field of a heartbeat: the health of the sender's auto seal. A cluster with a Shamir seal sends
 * none. It holds no message of the key service, because readiness shows it without a token.
 */
import type { AutoSealHealth } from '../../../storage/seal/seal-health.ts';
import type { Field } from '../../link/frames/fields.ts';
import type { OwnSeal } from '../../skeleton/own-seal.ts';

/**
 *   unknown        the seal was not checked yet
 *   degraded       a restart works, but a seal fails
 *   not-wrapped    a restart works, but not every seal holds the root key under its current key
 *   recovery-keys  the cluster was opened with recovery keys, and a restart would need them again
 *   misconfigured  the configured seals do not fit the storage, or a migration is pending
 * The others are the kinds of SealError: a restart would wait for the key service.
 */
const SEAL_CONDITIONS = [
  'unknown',
  'healthy',
  'degraded',
  'not-wrapped',
  'recovery-keys',
  'misconfigured',
  'unreachable',
  'denied',
  'key-unusable',
  'wrong-key',
] as const;
export type SealCondition = (typeof SEAL_CONDITIONS)[number];

export type SealReport = { readonly type: string; readonly condition: SealCondition };

const TEXT_BYTES_MAX = 64;

/** The wire encoding of a SealReport. A condition that only a later release knows is decoded as `unknown`. */
export const SEAL_REPORT: Field<SealReport | undefined> = {
  write: (to, report) => (report ? to.text(report.type).text(report.condition) : to.text('')),
  read(from) {
    const type = from.text(TEXT_BYTES_MAX);
    if (type === '') return undefined;
    const sent = from.text(TEXT_BYTES_MAX);
    const condition = SEAL_CONDITIONS.find((known) => known === sent) ?? 'unknown';
    return { type: type.replace(/\p{C}/gu, ''), condition };
  },
};

/** Returns the report of this cluster's auto seal, or undefined under a Shamir seal. */
export function sealReportOf(seal: OwnSeal | undefined): SealReport | undefined {
  const health = seal?.health();
  return health?.kind === 'auto' ? { type: health.type, condition: conditionOf(health) } : undefined;
}

function conditionOf(health: AutoSealHealth): SealCondition {
  const failure = health.backends.find(({ error }) => error !== undefined)?.error?.kind;
  if (health.recovered) return 'recovery-keys';
  if (health.migrationPending || health.misconfiguration !== undefined) return 'misconfigured';
  if (health.canUnseal === undefined) return 'unknown';
  if (!health.canUnseal) return failure ?? 'wrong-key';
  if (failure !== undefined) return 'degraded';
  return health.fullyWrapped ? 'healthy' : 'not-wrapped';
}
