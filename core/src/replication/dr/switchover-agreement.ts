/**
 * What the target of a switchover has agreed with its primary: the CA under which it will serve, and that primary's enrolment
 * as its secondary. Every promotion honours it, so the old primary can follow however the switchover ends.
 */
import { getJson, putJson } from '../../storage/barrier/json-entry.ts';
import type { ActivationPayload } from '../link/enroll/activation.ts';
import type { StoredCertificate } from '../link/enroll/credentials.ts';
import type { DrContext } from './context.ts';
import type { KnownSecondary } from './known-secondaries.ts';

export const AGREEMENT_KEY = 'own/replication/dr/inheritance';

export type SwitchoverAgreement = {
  /** The agreement holds while this cluster follows the primary with this key. */
  readonly primaryPin: string;
  readonly authority: StoredCertificate;
  readonly server: StoredCertificate;
  readonly former: KnownSecondary;
  readonly activation: ActivationPayload;
  /** Own wall clock when the primary was told to go on: it stopped its writes no earlier. */
  readonly agreed: number | undefined;
};

export async function loadAgreement(dr: DrContext): Promise<SwitchoverAgreement | undefined> {
  const row = dr.state.row();
  if (row.mode !== 'secondary') return undefined;
  const kept = await dr.deps.barrier.read((tx) => getJson<SwitchoverAgreement>(tx, AGREEMENT_KEY));
  return kept?.primaryPin === row.link?.primaryPin ? kept : undefined;
}

export function saveAgreement(dr: DrContext, agreement: SwitchoverAgreement | undefined): Promise<void> {
  return dr.deps.barrier.transact(async (tx) => {
    if (agreement === undefined) tx.delete(AGREEMENT_KEY);
    else putJson(tx, AGREEMENT_KEY, agreement);
  });
}
