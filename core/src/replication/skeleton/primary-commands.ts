/** The steps of a primary's commands that are the same in both kinds of replication. */
import type { Env } from '../../base/env.ts';
import { badRequest } from '../../base/refusal.ts';
import { dialAddress } from '../link/enroll/address.ts';
import { createSetCa } from '../link/enroll/ca.ts';
import { type StoredCertificate, storeCertificate } from '../link/enroll/credentials.ts';
import { ENROLL_TEXT } from '../link/enroll/texts.ts';

/** The CA of a primary, and the certificate of its cluster port. */
export type Certificates = { readonly authority: StoredCertificate; readonly server: StoredCertificate };

/** Refusal 400 for an address that cannot be dialled. */
export function checkClusterAddr(address: string): void {
  if (address !== '' && dialAddress(address) === undefined) throw badRequest(ENROLL_TEXT.badClusterAddr);
}

export async function createCertificates(env: Env, setId: string): Promise<Certificates> {
  const { authority, server } = await createSetCa(env, setId);
  return { authority: storeCertificate(authority), server: storeCertificate(server) };
}
