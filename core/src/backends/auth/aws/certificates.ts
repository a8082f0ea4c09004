/** auth/<mount>/config/certificate: signers of instance identity documents, in addition to the built-in ones. */

import { awsAuthCertificate, awsAuthCertificates } from '@holdfast/api/endpoints/aws-auth';
import { isCertificate, pemBlocks } from '@holdfast/api/pem';
import { EMPTY, fromBase64, toBase64 } from '../../../base/bytes.ts';
import { badRequest } from '../../../base/refusal.ts';
import { readCertificate } from '../../../base/x509/certificate.ts';
import { latin } from '../../../base/x509/values.ts';
import { type Route, route } from '../../../model/logical/context.ts';
import { namesIn } from '../../../model/logical/page.ts';
import { NO_CONTENT } from '../../../model/logical/request.ts';
import { getJson, putJson } from '../../../storage/barrier/json-entry.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';
import { entryRoute } from '../entry-route.ts';

export type DocumentType = 'pkcs7' | 'identity';

export type RegisteredCertificate = {
  readonly pem: string;
  readonly type: DocumentType;
  /** SubjectPublicKeyInfo in base64. */
  readonly key: string;
};

export const CERTIFICATES = 'config/certificate/';

const CERTIFICATE_LENGTH_MAX = 32 * 1024;

/** Returns the registered keys for a document type, as SubjectPublicKeyInfo in base64. */
export async function registeredKeys(view: ReadTx, type: DocumentType): Promise<readonly string[]> {
  const keys: string[] = [];
  for (const name of await view.list(CERTIFICATES)) {
    const certificate = await getCertificate(view, name);
    if (certificate?.type === type) keys.push(certificate.key);
  }
  return keys;
}

export const certificateRoutes: readonly Route[] = [
  route(awsAuthCertificates, { list: namesIn(CERTIFICATES) }),
  entryRoute(awsAuthCertificate, {
    keyOf: ({ cert_name }) => CERTIFICATES + cert_name,
    shown: ({ pem, type }: RegisteredCertificate) => ({ aws_public_cert: pem, type }),
    async update({ view, fields }) {
      const type = fields.type || ((await getCertificate(view, fields.cert_name))?.type ?? 'pkcs7');
      if (type !== 'pkcs7' && type !== 'identity') throw badRequest(`invalid certificate type "${type}"`);
      const given = fields.aws_public_cert;
      if (!given) throw badRequest('missing aws_public_cert');
      if (given.length > CERTIFICATE_LENGTH_MAX) throw badRequest('aws_public_cert is too large');
      const pem = given.includes('-----') ? given : latin(fromBase64(given.replace(/\s/g, '')) ?? EMPTY);
      const certificate: RegisteredCertificate = { pem, type, key: keyOf(pem) };
      putJson(view, CERTIFICATES + fields.cert_name, certificate);
      return NO_CONTENT;
    },
  }),
];

function getCertificate(view: ReadTx, name: string): Promise<RegisteredCertificate | undefined> {
  return getJson<RegisteredCertificate>(view, CERTIFICATES + name);
}

function keyOf(pem: string): string {
  const [block, ...others] = pemBlocks(pem);
  if (block === undefined || others.length > 0)
    throw badRequest('invalid certificate; should be one PEM block only');
  const certificate = isCertificate(block) ? readCertificate(fromBase64(block.base64) ?? EMPTY) : undefined;
  if (certificate === undefined)
    throw badRequest('invalid certificate; failed to decode and parse certificate');
  return toBase64(certificate.publicKey);
}
