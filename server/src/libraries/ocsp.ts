/** The client's side of OCSP (RFC 6960), by the schemas of `@peculiar/asn1-ocsp`. */
import type { Bytes } from '@holdfast/core/base/bytes';
import { INTEGER, readElement } from '@holdfast/core/base/der';
import type { CertificateId, OcspResponse, OcspStatus } from '@holdfast/core/base/libraries';
import * as ocsp from '@peculiar/asn1-ocsp';
import { AsnConvert, OctetString } from '@peculiar/asn1-schema';
import { AlgorithmIdentifier } from '@peculiar/asn1-x509';
import { derOf } from './x509.ts';

const SHA1 = '1.3.14.3.2.26';

const REFUSALS: Readonly<Record<number, string>> = {
  1: 'malformed request',
  2: 'internal error',
  3: 'try later',
  5: 'signature required',
  6: 'unauthorized',
};

export function encodeOcspRequest(id: CertificateId): Bytes {
  const requestList = [new ocsp.Request({ reqCert: certIdOf(id) })];
  return derOf(new ocsp.OCSPRequest({ tbsRequest: new ocsp.TBSRequest({ requestList }) }));
}

/**
 * Parses a response and extracts the status of the certificate `id`. It does not verify the signature. Returns an error message
 * for an unusable response.
 */
export function decodeOcspResponse(der: Bytes, id: CertificateId): OcspResponse | string {
  try {
    const { responseStatus: status, responseBytes } = AsnConvert.parse(der, ocsp.OCSPResponse);
    if (status !== 0) return `the responder says "${REFUSALS[status] ?? status}"`;
    if (responseBytes?.responseType !== ocsp.id_pkix_ocsp_basic) return 'the response has an unknown type';
    return toOcspResponse(AsnConvert.parse(responseBytes.response.buffer, ocsp.BasicOCSPResponse), id);
  } catch {
    // The library reports a malformed document only by throwing.
    return 'the response is not an OCSP response';
  }
}

function toOcspResponse(basic: ocsp.BasicOCSPResponse, id: CertificateId): OcspResponse {
  const asked = certIdOf(id);
  const { responses } = basic.tbsResponseData;
  const single = responses.find(({ certID }) => textOf(certID) === textOf(asked));
  const serialOf = ({ serialNumber }: ocsp.CertID) =>
    Buffer.from(serialNumber).toString('hex').replace(/^0+/, '');
  return {
    message: new Uint8Array(basic.tbsResponseDataRaw ?? []),
    algorithm: derOf(basic.signatureAlgorithm),
    signature: new Uint8Array(basic.signature),
    certificates: (basic.certs ?? []).map((certificate) => ({
      der: derOf(certificate),
      message: new Uint8Array(certificate.tbsCertificateRaw ?? []),
    })),
    certStatus: single && statusOf(single),
    revokesSerial: responses.some(
      ({ certID, certStatus }) => certStatus.revoked && serialOf(certID) === serialOf(asked),
    ),
  };
}

function statusOf({ certStatus, thisUpdate, nextUpdate }: ocsp.SingleResponse): OcspStatus {
  return {
    status: certStatus.revoked ? 'revoked' : certStatus.good === null ? 'good' : 'unknown',
    thisUpdate: thisUpdate.getTime(),
    nextUpdate: nextUpdate?.getTime(),
  };
}

function certIdOf({ nameHash, keyHash, serial }: CertificateId): ocsp.CertID {
  return new ocsp.CertID({
    hashAlgorithm: new AlgorithmIdentifier({ algorithm: SHA1, parameters: null }),
    issuerNameHash: new OctetString(nameHash),
    issuerKeyHash: new OctetString(keyHash),
    serialNumber: new Uint8Array(readElement(serial, INTEGER)?.content ?? []).buffer,
  });
}

/** A comparable form of a certificate ID. It omits the algorithm, which responders write in two ways. */
function textOf({ issuerNameHash, issuerKeyHash, serialNumber }: ocsp.CertID): string {
  return [issuerNameHash.buffer, issuerKeyHash.buffer, serialNumber]
    .map((part) => Buffer.from(part).toString('hex'))
    .join();
}
