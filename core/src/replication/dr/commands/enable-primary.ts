/**
 * enable as primary: creates a replication set, with this cluster as its first member. On a serving primary it corrects the
 * address that secondaries connect to.
 */

import { uuid } from '../../../base/ids.ts';
import type { Response } from '../../../model/logical/request.ts';
import { type Certificates, certificatesIn, createCertificates } from '../../link/enroll/certificates.ts';
import { accepted, checkClusterAddr } from '../../skeleton/commands.ts';
import { deleteAll } from '../../skeleton/rows.ts';
import { WARNING } from '../../skeleton/texts.ts';
import type { Dr } from '../dr.ts';
import { SECONDARIES_PREFIX } from '../known-secondaries.ts';
import type { ChangeRole } from '../plan.ts';
import { mustAllow } from '../role.ts';
import { PROMOTION_KEY, type PrimaryRow } from '../rows.ts';
import { TEXT } from '../texts.ts';

export function enablePrimary(
  dr: Dr,
  options: { readonly primaryClusterAddr: string | undefined },
): Promise<Response> {
  const { env, barrier } = dr.deps;
  return dr.roles.command(async (change) => {
    const { primaryClusterAddr = '' } = options;
    if (isCorrection(dr, options.primaryClusterAddr)) return correctAddress(dr, change, primaryClusterAddr);
    mustAllow(dr.state.role(), 'enable-primary');
    checkClusterAddr(primaryClusterAddr);
    const setId = uuid(env.entropy);
    const row = primaryRow(setId, primaryClusterAddr, await createCertificates(dr.deps, setId));
    await change({
      transition: 'enable-primary',
      reason: 'enabled as DR primary',
      commit: (setRole) =>
        barrier.transact(async (tx) => {
          await deleteAll(tx, SECONDARIES_PREFIX);
          tx.delete(PROMOTION_KEY);
          setRole(tx, row);
        }),
    });
    dr.log.write('info', 'this cluster is now a primary', { set: setId });
    return accepted(WARNING.enablePrimary);
  });
}

/** Returns the stored role of a new primary. */
export function primaryRow(
  setId: string,
  primaryClusterAddr: string,
  certificates: Certificates,
): PrimaryRow {
  return {
    mode: 'primary',
    setId,
    primaryClusterAddr,
    ...certificatesIn(certificates),
    fence: undefined,
    announceTo: undefined,
  };
}

function isCorrection({ state }: Dr, address: string | undefined): boolean {
  const row = state.row();
  const isOther = row.mode === 'primary' && address !== undefined && address !== row.primaryClusterAddr;
  return isOther && state.role() === 'primary';
}

/** The role starts again, and so announces the address to a former primary at once. Requests continue. */
async function correctAddress(dr: Dr, change: ChangeRole, primaryClusterAddr: string): Promise<Response> {
  checkClusterAddr(primaryClusterAddr);
  await change({
    transition: 'recover',
    commit: () => dr.store.amend('primary', (row) => ({ ...row, primaryClusterAddr })),
  });
  dr.log.write('info', 'this primary advertises another address', { address: primaryClusterAddr });
  return accepted(TEXT.addressCorrected);
}
