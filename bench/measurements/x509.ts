/** Holdfast's own DER code compared with the X.509 library, for the documents that decision 0045 handles without the library. */
import assert from 'node:assert/strict';
import { type Bytes, EMPTY } from '@holdfast/core/base/bytes';
import { UNPACED } from '@holdfast/core/base/pace';
import { RecentlyUsed } from '@holdfast/core/base/recently-used';
import { readCertificate } from '@holdfast/core/base/x509/certificate';
import { NO_NAMES, writeNames, writeSubject } from '@holdfast/core/base/x509/names';
import { certificateId } from '@holdfast/core/base/x509/ocsp';
import { cachingEncoder } from '@holdfast/core/base/x509/profile';
import { readStatusRequest, signStatuses } from '@holdfast/core/base/x509/responder';
import { readRevocationList } from '@holdfast/core/base/x509/revocation-list';
import { type CertificateTemplate, newSerial, signCertificate } from '@holdfast/core/base/x509/sign';
import { algorithmNamed } from '@holdfast/core/base/x509/signature';
import { readSigningRequest, writeSigningRequest } from '@holdfast/core/base/x509/signing-request';
import { signCrl, writeCrlEntry } from '@holdfast/core/base/x509/write-crl';
import { CertificationRequest } from '@peculiar/asn1-csr';
import { BasicOCSPResponse, OCSPRequest, OCSPResponse } from '@peculiar/asn1-ocsp';
import { AsnConvert } from '@peculiar/asn1-schema';
import { Certificate, CertificateList } from '@peculiar/asn1-x509';
import { chosen, measurement } from '../measurement.ts';
import { env } from '../rig/env.ts';
import { alternate } from '../rig/turns.ts';

const CRL_ENTRIES = 1000;
const TURN_US = 150_000;

type Case = { readonly name: string; readonly ours: () => unknown; readonly theirs: () => unknown };

export const x509 = measurement({
  about: 'reading and writing X.509 documents without their signatures, beside the library',
  sizes: { rounds: 3 },
  async measure(run, { rounds }) {
    for (const { name, ours, theirs } of chosen(run, await cases())) {
      const other = { name: '@peculiar/asn1', turn: () => turn(theirs) };
      (await alternate(run, rounds, () => turn(ours), other))('cpuUs', `${name}: CPU`, 'µs');
    }
  },
});

async function turn(work: () => unknown): Promise<{ cpuUs: number }> {
  const begun = process.threadCpuUsage();
  for (let count = 1; ; count++) {
    await work();
    const { user, system } = process.threadCpuUsage(begun);
    if (user + system >= TURN_US) return { cpuUs: (user + system) / count };
  }
}

/** The library gets its objects ready-made, and must arrive at the same bytes. */
function writing(name: string, der: Bytes, schema: new () => object, ours: () => unknown): Case {
  const parsed = AsnConvert.parse(der, schema);
  assert.ok(
    Buffer.from(AsnConvert.serialize(parsed)).equals(der),
    `the library writes ${name} in another way`,
  );
  return { name: `write ${name}`, ours, theirs: () => AsnConvert.serialize(parsed) };
}

function reading(name: string, der: Bytes, schema: new () => object, read: (der: Bytes) => unknown): Case {
  return { name: `read ${name}`, ours: () => read(der), theirs: () => AsnConvert.parse(der, schema) };
}

async function cases(): Promise<readonly Case[]> {
  const now = env.clock.now();
  const subject = writeSubject({ commonName: ['web.example.com'] });
  const signer = {
    sign: async () => new Uint8Array(71),
    algorithm: algorithmNamed('ECDSAWithSHA256') ?? assert.fail(),
    certificate: { subject, subjectKeyId: env.entropy.bytes(20) },
  };
  const draft: CertificateTemplate = {
    ...{ subject, serial: newSerial(env.entropy), notBefore: now, notAfter: now },
    names: writeNames({ ...NO_NAMES, dnsNames: ['web.example.com'] }, []),
    publicKey: (await env.crypto.keys.generatePair('ecdsa-p256', { queueKey: '' })).publicKey,
    profile: { keyUsages: ['digitalsignature'], isAuthority: false },
  };
  const encoder = cachingEncoder(env, new RecentlyUsed(1024));
  const issue = () => signCertificate(encoder, signer, draft);
  const certificate = readCertificate(await issue()) ?? assert.fail();
  const list = () => {
    const entries = Array.from({ length: CRL_ENTRIES }, () =>
      writeCrlEntry({ serial: draft.serial, time: now }),
    );
    return signCrl(
      signer,
      { number: 1, baseNumber: undefined, thisUpdate: now, nextUpdate: now, entries },
      UNPACED,
    );
  };
  const question = await env.libraries.encodeOcspRequest(
    certificateId(env, { certificate, issuer: certificate }),
  );
  const request = readStatusRequest(question) ?? assert.fail();
  const answer = () => signStatuses(signer, request, ['good'], now, 0);
  const basic = AsnConvert.parse(await answer(), OCSPResponse).responseBytes?.response.buffer;
  return [
    writing('a certificate', certificate.der, Certificate, issue),
    reading('a certificate', certificate.der, Certificate, readCertificate),
    reading('a CSR', await writeSigningRequest(env, signer, draft), CertificationRequest, readSigningRequest),
    writing(`a CRL of ${CRL_ENTRIES}`, await list(), CertificateList, list),
    reading(`a CRL of ${CRL_ENTRIES}`, await list(), CertificateList, (der) =>
      readRevocationList(der, UNPACED),
    ),
    reading('an OCSP request', question, OCSPRequest, readStatusRequest),
    writing('an OCSP answer', basic ? new Uint8Array(basic) : EMPTY, BasicOCSPResponse, answer),
  ];
}
