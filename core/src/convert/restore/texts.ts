/** The operator's messages for a restore and a dry run. */
import type { ConversionFinding, ConversionReport } from '@holdfast/api/conversion-report';
import { type RequiredKeys, STOP_THE_SOURCE } from '@holdfast/api/conversion-status';

/** The number of blockers in an error, and of paths for each. The report has more. */
const LISTED_MAX = 20;

const COMMAND = 'operator raft snapshot restore';

export const TEXT = {
  awaiting: (keys: RequiredKeys) =>
    `the restore of a Vault or OpenBao snapshot needs ${keys.threshold} of ${keysName(keys)}. ${STOP_THE_SOURCE}`,
  converting: (percent: number) => `converting the snapshot: ${percent}%`,
  installing: 'installing the converted data',
  restored: 'the snapshot is restored: the keys and tokens of its source apply. Keep the source stopped',
  dryRunDone: `the dry run has completed, and changed nothing. ${STOP_THE_SOURCE}`,
  dryRunBlocked:
    'a restore would fail: correct or exclude the blockers, and repeat the dry run. Nothing was changed',
  failed: (cause: string) =>
    `the restore failed: ${cause}. The former data is unchanged, and its keys and tokens apply`,
  dryRunFailed: (cause: string) => `the dry run failed: ${cause}`,
  uncertain: (cause: string) =>
    `the restore was interrupted at its last step: ${cause}. Either the former or the restored data is complete; the seal status reports a failed restore if it is the former`,
  hiddenCause: `"${COMMAND} -status" and the server log have the cause`,
  blocked: `some of its data cannot be converted. "${COMMAND} -status" lists it; correct it, keep it with -keep-closed, or accept its loss with -exclude`,
  cancelled: 'an operator cancelled it',
  abandoned: 'the active node stopped or changed',
  expired: 'its key shares did not arrive in time',
  tooLate: 'the data is being installed, so the restore can no longer be cancelled',
  wrongKeys: (keys: RequiredKeys) =>
    `invalid key: at least one of the submitted keys is not among ${keysName({ kind: keys.kind })}. Submit ${keys.threshold} of them again`,
  foreignKey: 'invalid key: it is not among the key shares of the restore point. The keys so far still count',
  rekeyed:
    'the key shares were replaced close to the restored time: choose a time before or after that rekey',
  noRecoveryKeys:
    'the source has no recovery keys, so nobody could generate a root token or promote a DR secondary: create them there, and take a new snapshot',
  olderNode: (name: string) =>
    `the node ${name} runs a version that cannot read converted data: upgrade it first`,
  auditFails: (reason: string) =>
    `no audit device of the source opens on this host, so every request would fail. Create its directory, or start its collector: ${reason}`,
  leavesSet:
    'this cluster leaves its replication set, and its secondaries keep the former data. Enable replication again, and give each a new activation token',
} as const;

export type JobTexts = Pick<typeof TEXT, 'awaiting' | 'converting' | 'wrongKeys'> &
  Readonly<Record<'installing' | 'restored', string>>;

/** The messages for the files of another Holdfast cluster. `reason` says why this server's auto seal does not open them. */
export function lockedTexts(reason: string): JobTexts {
  return {
    awaiting: ({ threshold, kind }) =>
      `the restore needs ${threshold} of the ${kind} keys of the restore point${reason && `, or its key service: ${reason}`}`,
    converting: (percent) => `restoring the data: ${percent}%`,
    installing: 'installing the restored data',
    restored: 'the data is restored: the keys and tokens of the restore point apply',
    wrongKeys: ({ threshold, kind }) =>
      `invalid key: at least one of the submitted keys is not among the ${kind} keys of the restore point. Submit ${threshold} of them again`,
  };
}

export function blockerLines({ blockers }: ConversionReport): readonly string[] {
  const more = blockers.length > LISTED_MAX ? [`and ${blockers.length - LISTED_MAX} more`] : [];
  return [...blockers.slice(0, LISTED_MAX).map((one) => `${pathsOf(one)}: ${one.text}`), ...more];
}

export function pathsOf({ paths, count }: ConversionFinding): string {
  const listed = paths.slice(0, LISTED_MAX);
  return listed.join(', ') + (count > listed.length ? ` and ${count - listed.length} more` : '');
}

function keysName({ kind, namespace }: Pick<RequiredKeys, 'kind' | 'namespace'>): string {
  if (kind !== 'namespace') return `the source's ${kind} keys`;
  return `the unseal keys of ${namespace === undefined ? 'a sealed namespace' : `the sealed namespace ${namespace}`}`;
}
