/**
 * Readiness checks and report notices for keys that exist on only one cluster: a rekey, a root key rotation or a mount's new key
 * that no secondary has confirmed, and a *lost rekey*, which the former primary completed but the promoted cluster never
 * received. The former primary's rejoin then stops, and stores a *conflict* that stays open until an operator chooses which key
 * shares to keep.
 */

import type { Check } from '@holdfast/api/failover';
import { publicPath } from '../../../model/mounts/public-path.ts';
import { readSealConfig } from '../../../storage/seal/seal-config.ts';
import type { Dr } from '../../dr/dr.ts';
import { currentConflict, loadConflict } from '../../dr/keys/lost-rekey.ts';
import { ROOT_KEY_ID, SHARES_ID } from '../../dr/keys/notes.ts';
import { settledText } from '../../dr/keys/texts.ts';
import { listSecondaries } from '../../dr/known-secondaries.ts';
import { hasRetiredRootKey, LOST_ROTATION_WARNING } from '../../skeleton/root-key/lost-rotation.ts';
import { drSnapshotOf, isFencedCopy, type SnapshotSource } from '../facts/snapshot.ts';
import { finding } from '../findings/table.ts';
import { rootKeyChecks } from './root-key-check.ts';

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
    return conflict?.state === 'open' ? [finding('rekey-lost', conflict)] : [];
  }
  const stopped = (await barrier.read(listSecondaries)).filter(({ lostRekey }) => lostRekey !== undefined);
  const present = stopped.length === 0 ? undefined : await readSealConfig(barrier.ledger);
  const follows = (cluster?: string) => dr.guard.following().some(({ clusterId }) => clusterId === cluster);
  return stopped
    .filter(({ lostRekey, usedBy }) => lostRekey?.against === present?.nonce && !follows(usedBy))
    .map(({ id, lostRekey }) => finding('rekey-lacking', { id, time: lostRekey?.time }));
}

async function unprotectedChecks(dr: KeyCheckContext): Promise<readonly Check[]> {
  const shown = new Set<string>();
  for (const name of dr.keys.unprotected())
    shown.add(await dr.deps.barrier.read((tx) => publicPath(tx, name)));
  const names = [...shown];
  const isPrimary = dr.state.role() === 'primary';
  const rest = names.slice(CHECKS_MAX);
  return [
    ...names
      .slice(0, CHECKS_MAX)
      .map((name) => finding('keys-unconfirmed', { subject: name, names: [name], isPrimary })),
    ...(rest.length === 0
      ? []
      : [finding('keys-unconfirmed', { subject: 'others', names: rest, isPrimary })]),
  ];
}

async function sharesChecks(dr: KeyCheckContext): Promise<readonly Check[]> {
  const lost = await lostRekeyChecks(dr);
  const lacking = await dr.keys.lackedBy(SHARES_ID);
  if (lacking === undefined || lost.length > 0) return lost;
  const isPrimary = dr.state.role() === 'primary';
  if (!isPrimary && (await currentConflict(dr)) !== undefined) return [];
  return [finding('rekey-unconfirmed', { lacking, isPrimary })];
}

async function rotationChecks(dr: KeyCheckContext): Promise<readonly Check[]> {
  const own = await rootKeyChecks(dr.deps.barrier, dr.state.view().awaitedRootKey);
  const lacking = await dr.keys.lackedBy(ROOT_KEY_ID);
  if (lacking === undefined || own.length > 0) return own;
  return [finding('rotation-unconfirmed', { lacking, isPrimary: dr.state.role() === 'primary' })];
}
