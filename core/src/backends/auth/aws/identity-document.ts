/** The instance identity document of an EC2 login. Nothing of it is read before a trusted key has verified it. */
import { isAwsRegion } from '../../../base/aws.ts';
import { type Bytes, EMPTY, fromBase64 } from '../../../base/bytes.ts';
import { JSON_BODY_LIMITS, parseJsonBody } from '../../../base/json.ts';
import { paceOf } from '../../../base/pace.ts';
import { textAt } from '../../../base/parsed.ts';
import { badRequest } from '../../../base/refusal.ts';
import type { ExternalContext } from '../../../model/logical/external-call.ts';
import { type DocumentType, registeredKeys } from './certificates.ts';
import { DSA_KEYS, RSA_KEYS } from './published-keys.ts';
import { readSignedData, type SignedData } from './signed-data.ts';

export type IdentityDocument = {
  readonly instanceId: string;
  readonly imageId: string;
  readonly accountId: string;
  readonly region: string;
  /** When the instance last started, in RFC 3339. */
  readonly pendingTime: string;
};

/** A signed EC2 instance identity document, base64-encoded. */
export type SignedDocument =
  | { readonly type: 'pkcs7'; readonly pkcs7: string }
  | { readonly type: 'identity'; readonly identity: string; readonly signature: string };

/** AWS's documents are smaller than 2 KiB. */
const FIELD_LENGTH_MAX = 16 * 1024;
/** The maximum size of a SubjectPublicKeyInfo without its modulus. */
const RSA_FRAME_BYTES_MAX = 48;

const UNVERIFIED: { readonly [type in DocumentType]: string } = {
  pkcs7: 'failed to verify the signature',
  identity: 'instance identity verification using SHA256 RSA signature is unsuccessful',
};

/** Verifies and parses a document. Throws Refusal 400 unless AWS, or the owner of a registered certificate, has signed it. */
export async function verifiedDocument(
  external: ExternalContext,
  given: SignedDocument,
): Promise<IdentityDocument> {
  const { crypto } = external.env;
  const { content, message, signature, kind, hash } = signedDataOf(external, given);
  const registered = await external.read((view) => registeredKeys(view, given.type));
  const pace = paceOf(external.env);
  for (const base64 of [...registered, ...(kind === 'dsa' ? DSA_KEYS : RSA_KEYS)]) {
    const key = fromBase64(base64) ?? EMPTY;
    const frameBytes = key.length - signature.length;
    if (kind !== 'dsa' && (frameBytes < 0 || frameBytes > RSA_FRAME_BYTES_MAX)) continue;
    if (await crypto.keys.verify(key, { kind, hash }, message, signature)) return documentOf(content);
    await pace();
  }
  throw badRequest(
    `${UNVERIFIED[given.type]}: no trusted certificate has signed it; register that of a new region at config/certificate`,
  );
}

function signedDataOf({ env }: ExternalContext, given: SignedDocument): SignedData {
  if (given.type === 'pkcs7') {
    const ber = decoded(given.pkcs7, 'failed to decode the PEM encoded PKCS#7 signature');
    const signed = readSignedData(env.crypto, ber);
    if (signed === undefined) throw badRequest('failed to parse the BER encoded PKCS#7 signature');
    return signed;
  }
  const content = decoded(given.identity, 'failed to base64 decode the instance identity document');
  const signature = decoded(
    given.signature,
    'failed to base64 decode the SHA256 RSA signature of the instance identity document',
  );
  return { content, message: content, signature, kind: 'rsa-pkcs1v15', hash: 'sha2-256' };
}

/**
 * Decodes base64, or throws Refusal 400 with the given message. The metadata service breaks its base64 into lines, and AWS's
 * instructions put PEM lines around it.
 */
function decoded(base64: string, refusal: string): Bytes {
  const bytes =
    base64.length > FIELD_LENGTH_MAX
      ? undefined
      : fromBase64(base64.replace(/-----(?:BEGIN|END) PKCS7-----|\s/g, ''));
  if (bytes === undefined) throw badRequest(refusal);
  return bytes;
}

function documentOf(content: Bytes): IdentityDocument {
  const json = parseJsonBody(content, JSON_BODY_LIMITS);
  const document: IdentityDocument = {
    instanceId: textAt(json, 'instanceId'),
    imageId: textAt(json, 'imageId'),
    accountId: textAt(json, 'accountId'),
    region: textAt(json, 'region'),
    pendingTime: textAt(json, 'pendingTime'),
  };
  const isComplete =
    /^i-[\da-f]{8,32}$/.test(document.instanceId) &&
    document.imageId !== '' &&
    isAwsRegion(document.region) &&
    !Number.isNaN(Date.parse(document.pendingTime));
  if (!isComplete) throw badRequest('the signed content is not an instance identity document');
  return document;
}
