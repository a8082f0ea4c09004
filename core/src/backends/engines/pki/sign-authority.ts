/** sign-intermediate and sign-self-issued. */

import { pkiSignIntermediate, pkiSignSelfIssued } from '@holdfast/api/endpoints/pki-issuers';
import { equalConstantTime, fromHex } from '../../../base/bytes.ts';
import { badRequest } from '../../../base/refusal.ts';
import { AUTHORITY_KEY_ID, NAME_CONSTRAINTS, readCertificate } from '../../../base/x509/certificate.ts';
import { publicKeyInfoOf } from '../../../base/x509/key-info.ts';
import {
  type CertificateTemplate,
  newSerial,
  signCertificate,
  subjectKeyExtension,
} from '../../../base/x509/sign.ts';
import type { Extensions } from '../../../base/x509/write-values.ts';
import { type Route, routes } from '../../../model/logical/context.ts';
import type { Response } from '../../../model/logical/request.ts';
import { encoderOf } from '../certificate-encoder.ts';
import { authorityFor, signingWith } from './authority.ts';
import {
  authorityProfile,
  authorityRole,
  authorityWarnings,
  requirePathLength,
} from './authority-profile.ts';
import { chainDers } from './catalog.ts';
import { checkedRequest, requestIn, verbatimParts } from './csr.ts';
import { certificateIn, inBundle, inFormat, pemOf, serialHex, withColons } from './encoding.ts';
import { checkIssued } from './issuer-limits.ts';
import { endInCopy, endWithin, lifetimeOf } from './lifetime.ts';
import { namingOf, unusedNames } from './naming.ts';
import { type Call, warningsOf, wholeSeconds } from './settings.ts';
import { putCertificate } from './stored.ts';
import { urlProfile } from './urls.ts';

export const signAuthorityRoutes: readonly Route[] = [
  ...routes(pkiSignIntermediate, () => ({ update: signIntermediate })),
  ...routes(pkiSignSelfIssued, () => ({ update: signSelfIssued })),
];

const SKID_LENGTH_MAX = 256;

function chosenKeyId(skid = ''): Extensions {
  const id = skid.length > SKID_LENGTH_MAX ? undefined : fromHex(skid.replace(/[\s:-]/g, ''));
  if (id === undefined) throw badRequest('cannot parse requested SKID value as hex');
  return subjectKeyExtension(id);
}

async function signIntermediate(call: Call<typeof pkiSignIntermediate>): Promise<Response> {
  const { view, env, fields } = call;
  const role = authorityRole(call);
  const authority = await authorityFor(call, fields.issuer_ref);
  const csr = await checkedRequest(env, requestIn(fields.csr), role);
  const naming = await namingOf(env, role, fields, csr);
  const lifetime = lifetimeOf(call, role, fields);
  const holder = fields.use_csr_values ? verbatimParts(csr) : { ...naming, extensions: [] };
  const end = endWithin(env, authority, lifetime.notAfter, !fields.enforce_leaf_not_after_behavior);
  const draft: CertificateTemplate = {
    ...holder,
    serial: newSerial(env.entropy),
    publicKey: csr.publicKey,
    notBefore: lifetime.notBefore,
    notAfter: endInCopy(env, end),
    profile: await authorityProfile(call, authority, fields.use_csr_values ? csr.pathLengthMax : undefined),
  };
  // A CSR cannot lift the name constraints that the signer sets.
  const encoder = encoderOf(call);
  const constraints = (await encoder.libraries.encodeProfile(draft.profile)).filter(
    ([id]) => id === NAME_CONSTRAINTS,
  );
  const extensions = [...holder.extensions, ...constraints, ...chosenKeyId(fields.skid)];
  const der = await signCertificate(encoder, signingWith(authority, role), { ...draft, extensions });
  await checkIssued(call, authority, der);
  if (readCertificate(der)?.signsCertificates === false)
    throw badRequest(
      'the key usage in the CSR lacks CertSign, so this CA could sign nothing; sign it without use_csr_values',
    );
  putCertificate(view, draft.serial, der);
  const shown = inFormat(fields, der);
  const chain = (await chainDers(view, authority.chain)).map((one) => inFormat(fields, one));
  return {
    data: {
      certificate: inBundle(fields, shown, undefined, chain),
      issuing_ca: chain[0],
      ca_chain: [shown, ...chain],
      serial_number: withColons(serialHex(draft.serial)),
      expiration: wholeSeconds(draft.notAfter),
    },
    warnings: warningsOf(
      draft.notAfter > authority.certificate.notAfter &&
        "The expiration time for the signed certificate is after the CA's expiration time. If the new certificate is not treated as a root, validation paths with the certificate past the issuing CA's expiration time will fail.",
      ...authorityWarnings(draft, 'signed'),
      ...(fields.use_csr_values
        ? [unusedNames(fields, 'use_csr_values takes all names from the CSR')]
        : naming.warnings),
      fields.use_csr_values &&
        fields.alt_names?.[0] &&
        'the alt_names field was provided but "use_csr_values" is set to true',
      ...lifetime.warnings,
      end < lifetime.notAfter &&
        "the signed intermediary CA certificate's notAfter was truncated to the issuer's notAfter",
    ),
  };
}

/** The extensions that describe the old issuer: authority information access, the CRL and delta CRL locations, its key ID. */
const OF_THE_ISSUER = ['1.3.6.1.5.5.7.1.1', '2.5.29.31', '2.5.29.46', AUTHORITY_KEY_ID];

async function signSelfIssued(call: Call<typeof pkiSignSelfIssued>): Promise<Response> {
  const { view, env, fields } = call;
  const given = certificateIn(fields.certificate ?? '');
  if (!given.isAuthority) throw badRequest('given certificate is not a CA certificate');
  if (!equalConstantTime(given.issuer, given.subject))
    throw badRequest('given certificate is not self-issued');
  const authority = await authorityFor(call, fields.issuer_ref);
  const type = publicKeyInfoOf(given.publicKey)?.type;
  if (fields.require_matching_certificate_algorithms && type !== authority.key.type)
    throw badRequest(
      `signing certificate's public key algorithm (${authority.key.type}) does not match submitted certificate's (${type}), and require_matching_certificate_algorithms is true`,
    );
  // A CA's certificate for its own next key does not count towards the path length.
  if (!equalConstantTime(given.subject, authority.certificate.subject))
    await requirePathLength(call, authority);
  const der = await signCertificate(env, authority, {
    ...given,
    notAfter: endInCopy(env, given.notAfter),
    profile: await urlProfile(view, authority.issuer),
    extensions: [...given.extensions].filter(([id]) => !OF_THE_ISSUER.includes(id)),
  });
  await checkIssued(call, authority, der);
  return { data: { certificate: pemOf(der), issuing_ca: pemOf(authority.certificate.der) } };
}
