/** Certificate signing requests (RFC 2986). Reading one does not check its signature. */

import { type Bytes, EMPTY } from '../bytes.ts';
import { INTEGER } from '../der.ts';
import type { Env } from '../env.ts';
import {
  ALTERNATIVE_NAMES,
  type Certificate,
  decodeExtensions,
  extensionsOf,
  type Signed,
} from './certificate.ts';
import { type OtherName, otherNamesOf, subjectOf } from './names.ts';
import { type CertificateSubject, type Signature, signedParts, subjectExtensions } from './sign.ts';
import { bits, objectId, partsOf, sequenceOf, wellFormed } from './values.ts';
import { sequence } from './write-values.ts';

export type SigningRequest = Signed &
  Pick<
    Certificate,
    | 'subject'
    | 'subjectNames'
    | 'publicKey'
    | 'extensions'
    | 'alternativeNames'
    | 'isAuthority'
    | 'pathLengthMax'
  > & {
    readonly otherNames: readonly OtherName[];
  };

export const EXTENSION_REQUEST = '1.2.840.113549.1.9.14';

/** Parses a CSR. Returns undefined if it is malformed. */
export function readSigningRequest(der: Bytes): SigningRequest | undefined {
  return wellFormed(() => {
    const [body, algorithm, signature] = sequenceOf(der);
    const [version, subject, publicKey, attributes] = sequenceOf(body?.whole);
    if (!body || !algorithm || version?.tag !== INTEGER || !subject || !publicKey) return undefined;
    const requested = partsOf(attributes?.content ?? EMPTY)
      .map(({ whole }) => sequenceOf(whole))
      .find(([id]) => objectId(id) === EXTENSION_REQUEST);
    const extensions = extensionsOf(requested?.[1]);
    const names = sequenceOf(extensions.get(ALTERNATIVE_NAMES)?.value ?? sequence());
    // This decodes all extensions: a certificate that copied a malformed one could not be parsed for its revocation.
    const { alternativeNames, isAuthority, pathLengthMax } = decodeExtensions(extensions);
    return {
      message: body.whole,
      algorithm: algorithm.whole,
      signature: bits(signature),
      subject: subject.whole,
      subjectNames: subjectOf(subject.whole),
      publicKey: publicKey.whole,
      extensions,
      alternativeNames,
      isAuthority,
      pathLengthMax,
      otherNames: otherNamesOf(names),
    };
  });
}

export async function writeSigningRequest(
  env: Pick<Env, 'libraries'>,
  signature: Signature,
  subject: CertificateSubject,
): Promise<Bytes> {
  const body = await env.libraries.encodeRequestInfo(
    subject.subject,
    subject.publicKey,
    await subjectExtensions(env, subject),
  );
  return sequence(...(await signedParts(signature, body)));
}
