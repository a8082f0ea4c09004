/**
 * Resolves a lost rekey: one that this cluster has and its new primary lacks. A carry-over installs this cluster's key shares on
 * the primary, and needs a sudo token of the primary. A confirmation gives them up, and needs a quorum of the primary's key
 * shares.
 */
import type { LostRekey } from '@holdfast/api/lost-rekey';
import { type Bytes, wipe } from '../../../base/bytes.ts';
import { badRequest, Refusal } from '../../../base/refusal.ts';
import { wrongShareLimit } from '../../../storage/seal/ceremonies/address-limit.ts';
import { createShareCollection } from '../../../storage/seal/share-collection.ts';
import { checkShareLength } from '../../../storage/seal/share-text.ts';
import { reasonOf, timeOrNull } from '../../skeleton/words.ts';
import type { DrParts } from '../parts.ts';
import { type CarriedRekey, callPrimary, Declined } from '../peer-rpc.ts';
import { installRekey, packRekey } from './carry-over.ts';
import { canCarryOver, currentConflict, reportConflictToPrimary, saveConflict } from './lost-rekey.ts';
import type { ShareConflict } from './share-conflict.ts';
import { KEY_TEXT, lostRekeyText, primaryNameOf, settledText } from './texts.ts';

export interface LostRekeyControl {
  status(): Promise<LostRekey>;
  /** Installs this cluster's key shares on its new primary. */
  carryOver(primaryToken: string): Promise<LostRekey>;
  /** Takes one of the primary's shares. With a quorum of them this cluster may give up its own. */
  confirm(share: Bytes, remoteAddress: string): Promise<LostRekey>;
  /** On the primary: the other end of `carryOver`. */
  take(carried: CarriedRekey): Promise<readonly string[]>;
}

export function createLostRekey(dr: DrParts): LostRekeyControl {
  const { env } = dr.deps;
  const collection = createShareCollection(env.crypto, env.clock);
  const limit = wrongShareLimit(env.clock);

  function statusOf(conflict: ShareConflict | undefined, more = ''): LostRekey {
    const isOpen = conflict?.state === 'open';
    const open = conflict && lostRekeyText(conflict, canCarryOver(conflict));
    const summary = isOpen ? `${open?.reason} ${open?.remedy}` : conflict && settledText(conflict);
    return {
      state: conflict?.state ?? 'none',
      summary: `${summary ?? KEY_TEXT.noLostRekey} ${more}`.trim(),
      primary: conflict === undefined ? null : primaryNameOf(conflict),
      rekey_time: timeOrNull(conflict?.mine.time),
      can_carry_over: isOpen && canCarryOver(conflict),
      progress: isOpen ? collection.progress() : 0,
      required: conflict?.theirs.threshold ?? 0,
    };
  }

  async function unsettled(repeated: ShareConflict['state']): Promise<ShareConflict> {
    const conflict = await currentConflict(dr);
    if (conflict?.state === 'open' || conflict?.state === repeated) return conflict;
    throw badRequest(conflict === undefined ? KEY_TEXT.noLostRekey : settledText(conflict));
  }

  async function settle(conflict: ShareConflict): Promise<void> {
    collection.clear();
    await saveConflict(dr, conflict);
    dr.log.write('warn', settledText(conflict));
    dr.observer.event(`rekey-${conflict.state}`, 'warn', settledText(conflict));
    await reportConflictToPrimary(dr, conflict);
  }

  return {
    status: async () => statusOf(await currentConflict(dr)),
    take: (carried) => installRekey(dr, carried),
    async carryOver(token) {
      const conflict = await unsettled('carried-over');
      if (conflict.state !== 'open') return statusOf(conflict, KEY_TEXT.repeatCommand);
      if (!canCarryOver(conflict)) throw badRequest(KEY_TEXT.rekeyedSince);
      const { lacking } = await packRekey(dr, conflict)
        .then((carried) =>
          callPrimary(dr.deps, conflict.link, { kind: 'carry-rekey', token, carried }, dr.state.signal()),
        )
        .catch((error: unknown) => {
          const text = `${primaryNameOf(conflict)} did not confirm the carry-over: ${reasonOf(error)}`;
          throw new Refusal(error instanceof Declined ? 400 : 503, text);
        });
      const settled = { ...conflict, state: 'carried-over' } as const;
      await settle(settled);
      const others = lacking.filter((name) => name !== conflict.link.secondaryId);
      return statusOf(
        settled,
        `${others.length > 0 ? `${KEY_TEXT.keepOldShares(others)} ` : ''}${KEY_TEXT.repeatCommand}`,
      );
    },
    async confirm(share, remoteAddress) {
      checkShareLength(share, '');
      const conflict = await unsettled('confirmed');
      if (conflict.state !== 'open') return statusOf(conflict, KEY_TEXT.repeatCommand);
      if (!collection.recognises(share, conflict.theirs)) {
        limit(remoteAddress);
        throw badRequest(KEY_TEXT.notTheirShare(primaryNameOf(conflict)));
      }
      const offer = collection.offer(share, conflict.theirs);
      if (offer.kind !== 'complete') return statusOf(conflict);
      offer.shares.forEach(wipe);
      const settled = { ...conflict, state: 'confirmed' } as const;
      await settle(settled);
      return statusOf(settled, KEY_TEXT.repeatCommand);
    },
  };
}
