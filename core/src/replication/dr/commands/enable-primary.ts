/** enable as primary: creates a replication set, with this cluster as its first member. */

import type { Env } from '../../../base/env.ts';
import { uuid } from '../../../base/ids.ts';
import { badRequest } from '../../../base/refusal.ts';
import type { Response } from '../../../model/logical/request.ts';
import { dialAddress } from '../../link/enroll/address.ts';
import { createSetCa } from '../../link/enroll/ca.ts';
import { storeCertificate } from '../../link/enroll/credentials.ts';
import { ENROLL_TEXT } from '../../link/enroll/texts.ts';
import type { Dr } from '../dr.ts';
import { SECONDARIES_PREFIX } from '../known-secondaries.ts';
import { mustAllow } from '../role.ts';
import { deleteAll, PROMOTION_KEY, type PrimaryRow } from '../rows.ts';
import { WARNING } from '../texts.ts';
import { accepted } from './answer.ts';

/** The CA of a primary, and the certificate of its cluster port. */
export type Certificates = Pick<PrimaryRow, 'authority' | 'server'>;

export function enablePrimary(dr: Dr, options: { readonly primaryClusterAddr: string }): Promise<Response> {
  const { env, barrier } = dr.deps;
  return dr.roles.command(async (change) => {
    mustAllow(dr.state.role(), 'enable-primary');
    checkClusterAddr(options.primaryClusterAddr);
    const setId = uuid(env.entropy);
    const row = primaryRow(setId, options.primaryClusterAddr, await createCertificates(env, setId));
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

/** Refusal 400 for an address that cannot be dialled. */
export function checkClusterAddr(address: string): void {
  if (address !== '' && dialAddress(address) === undefined) throw badRequest(ENROLL_TEXT.badClusterAddr);
}

export async function createCertificates(env: Env, setId: string): Promise<Certificates> {
  const { authority, server } = await createSetCa(env, setId);
  return { authority: storeCertificate(authority), server: storeCertificate(server) };
}

export function primaryRow(
  setId: string,
  primaryClusterAddr: string,
  { authority, server }: Certificates,
): PrimaryRow {
  return {
    mode: 'primary',
    setId,
    primaryClusterAddr,
    authority,
    server,
    fence: undefined,
    announceTo: undefined,
  };
}
