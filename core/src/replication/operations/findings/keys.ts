/** The findings about seals, key shares, and keys that only one cluster has. */
import { KEYS, SEAL, type Words } from '@holdfast/api/checks';
import { counted } from '@holdfast/api/counted';
import type { SealConfig } from '../../../storage/seal/seal-config.ts';
import { canCarryOver } from '../../dr/keys/lost-rekey.ts';
import { RESTORED_NAME } from '../../dr/keys/notes.ts';
import type { ShareConflict } from '../../dr/keys/share-conflict.ts';
import { KEY_TEXT, lostRekeyText } from '../../dr/keys/texts.ts';
import type { SealCondition } from '../../dr/protocol/seal-report.ts';
import { REPLICATION_TEXT } from '../../skeleton/texts.ts';
import { daysAgo } from '../facts/words.ts';

export type Shares = {
  readonly seal: Pick<SealConfig, 'shares' | 'threshold' | 'unissued'>;
  readonly hasToken: boolean;
  /** The shares are recovery keys here: a restart does not need them. */
  readonly hasAutoSeal?: boolean;
};

type SealFailure = { subject: string; owner: string; type: string; condition: keyof typeof SEAL_PROBLEMS };
type Unconfirmed = { lacking: readonly string[]; isPrimary: boolean };

const REKEY = KEYS.of('sys/rekey');
const ROOT_KEY = KEYS.of('sys/rotate/root');
const DETAILS = 'Run "holdfast read sys/seal-backend-status" there for the cause.';
const WOULD_STAY_SEALED = 'It would stay sealed after a restart.';
const NO_RESTART = `Do not restart it until the seal works. ${DETAILS}`;

/** Each reason continues "The awskms seal of this cluster". */
const SEAL_PROBLEMS: { readonly [condition in Exclude<SealCondition, 'healthy'>]: Words } = {
  unknown: { reason: 'has not been checked yet.', remedy: 'Try again in a minute.' },
  degraded: {
    reason: 'can unseal it, but one of its key services fails a check.',
    remedy: `Repair or remove the failing seal. ${DETAILS}`,
  },
  'not-wrapped': {
    reason: 'works, but the root key is not wrapped under the current key of every seal.',
    remedy: `Keep the previous keys until the rewrap has finished. ${DETAILS}`,
  },
  'recovery-keys': {
    reason:
      'does not work. The cluster was unsealed with recovery keys, and a restart would need them again.',
    remedy: `Repair the key service, or configure another. ${DETAILS}`,
  },
  misconfigured: {
    reason: `does not match the stored root key, or a seal migration is pending. ${WOULD_STAY_SEALED}`,
    remedy: 'Correct the seal stanzas or finish the migration. The server log there names the cause.',
  },
  unreachable: { reason: `cannot reach its key service. ${WOULD_STAY_SEALED}`, remedy: NO_RESTART },
  denied: {
    reason: `is denied access: its credentials have expired or lack a permission. ${WOULD_STAY_SEALED}`,
    remedy: NO_RESTART,
  },
  'key-unusable': {
    reason: `has a key that is disabled or deleted. ${WOULD_STAY_SEALED}`,
    remedy: NO_RESTART,
  },
  'wrong-key': { reason: `cannot decrypt the stored root key. ${WOULD_STAY_SEALED}`, remedy: NO_RESTART },
};

export const KEY_FINDINGS = {
  sealed: SEAL.stop(({ hasAutoSeal }: { hasAutoSeal: boolean }) => ({
    code: 'sealed',
    reason: 'This node is sealed.',
    remedy: hasAutoSeal
      ? 'Run "holdfast status" for the cause. The node unseals itself once its key service works, unless an operator sealed it.'
      : 'Run "holdfast operator unseal". A DR secondary uses the key shares of its primary.',
  })),
  'seal-failing': SEAL.warn(({ subject, owner, type, condition }: SealFailure) => {
    const { reason, remedy } = SEAL_PROBLEMS[condition];
    return { subject, reason: `The ${type} seal of ${owner} ${reason}`, remedy };
  }),
  'root-key-outdated': SEAL.warn(() => ({
    reason: 'The primary has changed its root key, and this node still holds the old one.',
    remedy: 'If the primary is lost, seal this node and unseal it with the latest key shares.',
  })),

  'no-recovery-keys': KEYS.warn(() => ({
    reason:
      'This cluster has no recovery keys yet, so nobody can generate a root token or a DR operation token.',
    remedy: 'Generate them on the primary at sys/rotate/recovery/init.',
  })),
  'shares-untested': KEYS.warn((shares: Shares) =>
    sharesWords(
      'No quorum is known to have used the current shares, for example after a rekey without verification.',
      shares,
    ),
  ),
  'recovery-keys-untested': KEYS.warn((shares: Shares) => ({
    code: 'recovery-keys-untested',
    ...sharesWords(
      'No quorum is known to have used the current shares, and auto-unseal does not test them.',
      shares,
    ),
  })),
  'shares-long-unused': KEYS.warn((shares: Shares & { days: number }) =>
    sharesWords(`A quorum last used the current shares ${daysAgo(shares.days)}.`, shares),
  ),

  'rekey-lost': REKEY.warn((conflict: ShareConflict) => lostRekeyText(conflict, canCarryOver(conflict))),
  'rekey-lacking': REKEY.warn(({ id, time }: { id: string; time: number | undefined }) => ({
    reason: KEY_TEXT.lackedRekey(id, time),
    remedy: KEY_TEXT.chooseThere(id),
  })),
  'rekey-unconfirmed': REKEY.warn(({ lacking, isPrimary }: Unconfirmed) => ({
    reason: `The last rekey is not confirmed by ${KEY_TEXT.listed(lacking) || 'any secondary'}.`,
    remedy: isPrimary
      ? `A cluster without it opens only with the old shares, so ${KEY_TEXT.keepUntil(lacking.length > 0 ? lacking : ['a secondary'])}.`
      : 'Keep the old and the new shares. "holdfast operator dr follow" stops if the new primary lacks the rekey.',
  })),
  'keys-unconfirmed': KEYS.warn(
    ({ subject, names, isPrimary }: { subject: string; names: readonly string[]; isPrimary: boolean }) => ({
      subject,
      reason:
        KEY_TEXT.listed(names) === RESTORED_NAME
          ? 'The restore may have brought back keys that are not yet replicated to any DR secondary.'
          : `No secondary has confirmed the new key material of ${KEY_TEXT.listed(names)}.`,
      remedy: isPrimary
        ? 'Reconnect a secondary before a failover, or take a backup.'
        : 'After "holdfast operator dr follow", look for it with "holdfast operator dr put-back" on the primary.',
    }),
  ),
  'rotation-unconfirmed': ROOT_KEY.warn(({ lacking, isPrimary }: Unconfirmed) => ({
    reason: `The last root key rotation is not confirmed by ${KEY_TEXT.listed(lacking) || 'any secondary'}.`,
    remedy: isPrimary
      ? 'Reconnect it, and check its key service. A failover before that brings the retired root key back.'
      : 'Run sys/rotate/root on the new primary before this cluster follows it.',
  })),
  'rotation-awaits-seal': ROOT_KEY.warn(({ keyId }: { keyId: string }) => ({
    reason: `No writes arrive: ${REPLICATION_TEXT.awaitsSeal(keyId)}.`,
    remedy: REPLICATION_TEXT.repairSeal,
  })),
  'rotation-lost': ROOT_KEY.warn(() => ({
    reason: REPLICATION_TEXT.lostRotation,
    remedy: REPLICATION_TEXT.rotateAgain,
  })),
};

/** Follows `lastUse` with what a failover needs, and says how to test the shares. */
function sharesWords(lastUse: string, { seal, hasToken, hasAutoSeal }: Shares): Words {
  const shares = `${seal.threshold} of ${counted(seal.shares, hasAutoSeal ? 'recovery key' : 'key share')}`;
  const needs = hasToken
    ? `This cluster has a DR operation token. ${hasAutoSeal ? 'A new token' : 'After a restart it'} needs ${shares}.`
    : `The on-call token or another prepared batch token is enough for a failover. Without one, it needs ${shares}.`;
  return {
    reason: `${lastUse} ${needs}`,
    remedy: `With a valid token, a failover needs no key holders. To test the shares at another time, have them run "holdfast operator dr token" on this cluster.${hasToken ? ' The new token replaces the current one.' : ''}`,
  };
}
