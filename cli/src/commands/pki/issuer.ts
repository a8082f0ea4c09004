/** Reads PKI issuers for the `pki` commands, and checks whether one has signed another. */
import { X509Certificate } from 'node:crypto';
import { sanitizePath } from '../../client/address.ts';
import type { Client } from '../../client/client.ts';
import { Failure, orFail } from '../../failure.ts';
import { textOf, textsOf } from '../../output/tree.ts';

export type Issuer = Awaited<ReturnType<typeof readIssuer>>;

export async function readIssuer(client: Client, given: string) {
  const path = sanitizePath(given);
  const data = (await orFail(`Error reading the issuer ${path}`, client.read(path)))?.data;
  const { inspectCertificate } = await import('@holdfast/server/inspect');
  const facts = inspectCertificate(derIn(textOf(data?.get('certificate'))));
  if (facts === undefined)
    throw new Failure(1, `${path} is not an issuer: use a path like pki/issuer/default`);
  return {
    path,
    facts,
    keyId: textOf(data?.get('key_id')),
    certificate: new X509Certificate(facts.der),
    chain: textsOf(data?.get('ca_chain')).map((pem) => new X509Certificate(pem)),
  };
}

export function derIn(pem: string): Buffer {
  return Buffer.from(pem.split('-----')[2] ?? '', 'base64');
}

export function isSignedBy(child: X509Certificate, parent: X509Certificate): boolean {
  return parent.ca && child.issuer === parent.subject && child.verify(parent.publicKey);
}

/** Whether a chain of signatures by currently valid certificates leads from the child, through its CA chain, to the parent. */
function leadsTo(parent: X509Certificate, child: Issuer): boolean {
  const now = new Date();
  const isValid = ({ validFromDate, validToDate }: X509Certificate) =>
    validFromDate <= now && now <= validToDate;
  const reached = new Set([child.certificate].filter(isValid));
  for (const below of reached) {
    for (const above of [parent, ...child.chain])
      if (isValid(above) && isSignedBy(below, above)) reached.add(above);
  }
  return [...reached].some(({ raw }) => raw.equals(parent.raw));
}

/** Compares two issuers by the five criteria of Vault's `pki verify-sign`. */
export function relationOf(parent: Issuer, child: Issuer) {
  return {
    key_id_match: Buffer.compare(parent.facts.subjectKeyId, child.facts.authorityKeyId) === 0,
    path_match: child.chain.some(({ raw }) => raw.equals(parent.certificate.raw)),
    signature_match: child.certificate.verify(parent.certificate.publicKey),
    subject_match: child.certificate.issuer === parent.certificate.subject,
    trust_match: leadsTo(parent.certificate, child),
  };
}
