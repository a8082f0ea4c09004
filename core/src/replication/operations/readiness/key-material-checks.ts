/**
 * Readiness checks and report notices for keys that exist on only one cluster: a rekey, a root key rotation or a mount's new key
 * that no secondary has confirmed, and a *lost rekey*, which the former primary completed but the promoted cluster never
 * received. The former primary's rejoin then stops, and stores a *conflict* that stays open until an operator chooses which key
 * shares to keep.
 */

import { KEYS } from '@holdfast/api/checks';
import type { Check } from '@holdfast/api/failover';
import { publicPath } from '../../../model/mounts/public-path.ts';
import { readSealConfig } from '../../../storage/seal/seal-config.ts';
import type { Dr } from '../../dr/dr.ts';
import { canCarryOver, currentConflict, loadConflict } from '../../dr/keys/lost-rekey.ts';
import { RESTORED_NAME, ROOT_KEY_ID, SHARES_ID } from '../../dr/keys/notes.ts';
import { KEY_TEXT, lostRekeyText, settledText } from '../../dr/keys/texts.ts';
import { listSecondaries } from '../../dr/known-secondaries.ts';
import { hasRetiredRootKey, LOST_ROTATION_WARNING } from '../../skeleton/root-key/lost-rotation.ts';
import { drSnapshotOf, isFencedCopy, type SnapshotSource } from '../facts/snapshot.ts';
import { ROOT_KEY_SUBJECT, rootKeyChecks } from './root-key-check.ts';

type KeyCheckContext = SnapshotSource & Pick<Dr, 'keys'>;

const CHECKS_MAX = 20;

export async function keyMaterialChecks(dr: KeyCheckContext): Promise<readonly Check[]> {
  // The keys of a copy came from its original.
  if (isFencedCopy(drSnapshotOf(dr))) return [];
  return [...(await sharesChecks(dr)), ...(await rotationChecks(dr)), ...(await unprotectedChecks(dr))];
}

/**
 * Returns the notice about key shares for the report of the latest DR operation, which began at `started`. It describes an
 * unresolved lost rekey, or says which shares are valid now.
 */
export async function sharesNoticeOf(dr: KeyCheckContext, started: number): Promise<string | undefined> {
  if (dr.state.role() === 'bootstrapping') return undefined;
  const [open] = await lostRekeyChecks(dr);
  if (open !== undefined) return `${open.reason} ${open.remedy}`;
  const conflict = await loadConflict(dr);
  const isOfThisRun = conflict !== undefined && conflict.state !== 'open' && conflict.time >= started;
  const shares = isOfThisRun ? settledText(conflict) : undefined;
  return (await hasRetiredRootKey(dr.deps.barrier))
    ? `${shares ?? ''} ${LOST_ROTATION_WARNING}`.trim()
    : shares;
}

/**
 * Warns of a rekey that the new primary lacks. Both the cluster whose rejoin stopped for that reason and the primary that it
 * notified report it.
 */
async function lostRekeyChecks(dr: KeyCheckContext): Promise<readonly Check[]> {
  const { barrier } = dr.deps;
  if (dr.state.role() !== 'primary') {
    const conflict = await currentConflict(dr);
    if (conflict?.state !== 'open') return [];
    const { reason, remedy } = lostRekeyText(conflict, canCarryOver(conflict));
    return [KEYS.of('sys/rekey').warn(reason, remedy)];
  }
  const stopped = (await barrier.read(listSecondaries)).filter(({ lostRekey }) => lostRekey !== undefined);
  const present = stopped.length === 0 ? undefined : await readSealConfig(barrier.ledger);
  const follows = (cluster?: string) => dr.guard.following().some(({ clusterId }) => clusterId === cluster);
  return stopped
    .filter(({ lostRekey, usedBy }) => lostRekey?.against === present?.nonce && !follows(usedBy))
    .map(({ id, lostRekey }) =>
      KEYS.of('sys/rekey').warn(KEY_TEXT.lackedRekey(id, lostRekey?.time), KEY_TEXT.chooseThere(id)),
    );
}

async function unprotectedChecks(dr: KeyCheckContext): Promise<readonly Check[]> {
  const shown = new Set<string>();
  for (const name of dr.keys.unprotected())
    shown.add(await dr.deps.barrier.read((tx) => publicPath(tx, name)));
  const names = [...shown];
  const remedy =
    dr.state.role() === 'primary'
      ? 'Reconnect a secondary before a failover, or take a backup.'
      : 'After "holdfast operator dr follow", look for it with "holdfast operator dr put-back" on the primary.';
  const check = (subject: string, what: string) =>
    KEYS.of(subject).warn(
      what === RESTORED_NAME
        ? 'The restore may have brought back keys that are not yet replicated to any DR secondary.'
        : `No secondary has confirmed the new key material of ${what}.`,
      remedy,
    );
  const rest = names.slice(CHECKS_MAX);
  return [
    ...names.slice(0, CHECKS_MAX).map((name) => check(name, name)),
    ...(rest.length === 0 ? [] : [check('others', KEY_TEXT.listed(rest))]),
  ];
}

async function sharesChecks(dr: KeyCheckContext): Promise<readonly Check[]> {
  const lost = await lostRekeyChecks(dr);
  const lacking = await dr.keys.lackedBy(SHARES_ID);
  if (lacking === undefined || lost.length > 0) return lost;
  if (dr.state.role() !== 'primary' && (await currentConflict(dr)) !== undefined) return [];
  const reason = `The last rekey is not confirmed by ${KEY_TEXT.listed(lacking) || 'any secondary'}.`;
  const remedy =
    dr.state.role() === 'primary'
      ? `A cluster without it opens only with the old shares, so ${KEY_TEXT.keepUntil(lacking.length > 0 ? lacking : ['a secondary'])}.`
      : 'Keep the old and the new shares. "holdfast operator dr follow" stops if the new primary lacks the rekey.';
  return [KEYS.of('sys/rekey').warn(reason, remedy)];
}

async function rotationChecks(dr: KeyCheckContext): Promise<readonly Check[]> {
  const own = await rootKeyChecks(dr.deps.barrier, dr.state.view().awaitedRootKey);
  const lacking = await dr.keys.lackedBy(ROOT_KEY_ID);
  if (lacking === undefined || own.length > 0) return own;
  const reason = `The last root key rotation is not confirmed by ${KEY_TEXT.listed(lacking) || 'any secondary'}.`;
  const remedy =
    dr.state.role() === 'primary'
      ? 'Reconnect it, and check its key service. A failover before that brings the retired root key back.'
      : 'Run sys/rotate/root on the new primary before this cluster follows it.';
  return [KEYS.of(ROOT_KEY_SUBJECT).warn(reason, remedy)];
}
