/** The instance identity document of an EC2 login. Nothing of it is read before a trusted key has verified it. */
import { isAwsRegion } from '../../../base/aws.ts';
import { type Bytes, EMPTY, fromBase64 } from '../../../base/bytes.ts';
import { JSON_BODY_LIMITS, parseJsonBody } from '../../../base/json.ts';
import { paceOf } from '../../../base/pace.ts';
import { textAt } from '../../../base/parsed.ts';
import { badRequest } from '../../../base/refusal.ts';
import type { ExternalContext } from '../../../model/logical/external-call.ts';
import { type DocumentType, registeredKeys } from './certificates.ts';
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

// The keys with which Amazon Web Services signs instance identity documents, as SubjectPublicKeyInfo in base64. They are those of
// the certificates that AWS published for its regions up to May 2022:
// https://docs.aws.amazon.com/AWSEC2/latest/UserGuide/regions-certs.html

export const DSA_KEYS: readonly string[] = [
  'MIIBtjCCASsGByqGSM44BAEwggEeAoGBALXY2vWAysdwVJntL8ClAFIIwdaafap6hBMxVap7nR+dN3TMYXEN0iMrFQrnz/zONYbm5HhNdHOZmkamZcFtK58BHoEaq53YudP8chYYkCydfa461LI18KgmKCrCF5rnD4KpnojuIEN2cHhO1PCo7pOWcTEcVWPwsyTKVmCJoTUJAhUAiF2hux7grRCdsCEIvpHZ65DOWhcCgYBX/bVZS4zP/v0ZrQm9BzPUU3LWxPSlT2tThN6eotAi3mJxyf/sQh8229U7lNkq6UgqrsmBdmvTH8ohPzOw3B560s5oZ6E8hhEw9fS+6cwxHuE3uoDtbXtZm//vpp3LAiycMqp6R97XmOKdpfwywpR3IMrtj6J8Ibg9WGgzj5bZfAOBhAACgYAjE4ptWDAvFufo+LbqEE6KEW/XqMrEBAjSEfNcktXRXK/1DCeqMklF84LLd0HTOJwteIjF4h1h++omv66GU3ysbERlhgmMRQowa+xzQNbzmOidfPRs19w/RpoofSUopWMv45mLmfaSf3CB2jkXcJWcyXwFStrwDVOvbKusTpNVng==',
  'MIIBtjCCASsGByqGSM44BAEwggEeAoGBAMCSgvhh90wj8ytDSgs0994ST3h6IJADnE06dTv7Z5VC0SqMVsMAMUQ2HWneyH1D06iF4sUfyqlJ80Naf/SS0JL3T0ClNjoSzHUTGMZJ5Cr9T5ILYlK65NPhYUwonrdr9zMy0WQQ8+dUiMkkmZMclIpKxVSCl0MhG8le7IHTN0H7AhUAtDc4tpUZ2U8w19LWcP9jKf7fbCcCgYA8FDftceDk0s5Ljfbp4VFRP7iiudAWMmM/p2nek4ETOkiY2ZlO2QI01QoTgaj2G/lPiWFHSk4O9a/QIG6kwBlUE/05umVc8LIQhm24OpVru6Q85SlA2BCEssCqSKBPJdU5Ka0QIGP227lY0//HeJNlMcn6DSuEiqmCHTXZTAmkoAOBhAACgYBXU4RA9hBSDn8zfF/q8TuMpPHHIVYTKMp8krs9kLM4gasT+zCAALLg9hBb4DBxTB5KUr8fHY5plVQrNajANRt67rkNxF3DatLAJsFNTfjayK0Wj+IYJX8aN/4FqIAm3GeJnN7snWhvy84F4u+5oxCaA5h5nl7R+XTga2o+X6WFxA==',
  'MIIBtzCCASwGByqGSM44BAEwggEfAoGBAKOS9xLZtvVVDjK3/l6KHk47qQr+fUvOWWvsPxnC1A/x84SmnkTaeD4PpR3VnWBiKmvnwqPeeyxI2kjptfdXIhDMrvAtyWd39ijOo02aAjJl5w3sSCUr0hMcks/7HwW1Sm3dBvJhcl2ZUx6A3o+G+Ji3kkf+diXiGHc9rUcl2ySBAhUAtUncRHXX4qji0/qfC8fCHr4RFhECgYEAjWOT62SoxUe4AVy8AYqhxOCyMl6br/mqibMm4oOZsk271DHDesCi1dq7xB74wFwmX9SGHLUodWkIaX1+55DazogvQJo79u7JxTUKJhCTjQo0cJwd82Jlt2XHUT2ulSntucWVFra/We0xfdxpFUN1u08RaZ3FIJixgUOTiZms4sEDgYQAAoGARuZ697l/wsgT8Z8w2Y/0Izl6i9A4bHmGjxaoP5pN5uz6Ta2f3YEE+p5mqlZFrk//6Ot0qaXWrHiWUdYxeuzciAhvr6FQgH5Lx3Pz+aY7RumvvpGhlUJdhpvYJl50W63upzdZQf34RQAfmbC9J4MI5QxhBHtH0sg1jCi4cjOKpBg=',
  'MIIBuDCCASwGByqGSM44BAEwggEfAoGBANzCiNB+BZ1XVCWI7QHyfpwtnfxUTtmauNn05BX/8ay3pLWHt66ELbdimkpeLXOi959IPAVTnjOLf+gn76o8eU/VYYvwhnfgFSBFO0bhNWiW+nSyaOQy/JG7mEh0q3ONX3cJzHXmBWDKT6jUgQZ9nYpvD8N3wl+g9LsppIKYkrFdAhUAhlshoMVEZrapwyRbYdYBLI0OXtsCgYEA23Mh2F8yr6XYjmKh9jaiPccjbUqPcu1mtYSDdb7/itWEveVObQ2d7WuX3Ia6OuNDDLlmn1XgD/D3DY7XQvHgrqGPfgR5/L9pCdnA102G/8VA/sDPR+O75iXovXc44dCsvTND71wXvMSix6QScFDHe/qmw2ScqAPdKGDH4Y78ukIDgYUAAoGBAJVLubvue40CVnzC9SpyijFcw+TEkWXng3ECwC6X0o/0o3iy+bQ7dmtvu3YU61dEzzNTdOoymvKrWjmakw+xkODpFej0EXsefQOhno8lNqaQUDqZ343JMlYkq9cLuInx8YMEmpNyJQe4IqvXYDO1DxsVaytOBPM8TenpTlyRyBXV',
  'MIIBuDCCASwGByqGSM44BAEwggEfAoGBAO9D1HNW9/gwDAZup9duUK8KhVv33ns6Qsaf/TgKjAdcn69MFHt7IhroCheW2xBcE6asmzBOgUorFPiBu7CMruz1BBfgKZNFZwSA7ZFe1lJWM6GxRAyH7J/se3g5Uv3stac18axfZzCNxFYdiAjuW+e4E0HMtAd1ITAw2rQGTvo/AhUAxqfpcgQQ+fCvh7q79E2dYEYp30UCgYEA4IZ5I2bGlbhAW7ikiUDKSboSdNkoodPzuB1eQCR+gLl8B87HGGcTYd7Nken0Cna0xXnxtY2+g8e+goJCrB+b45QGUDEL/e+qhWQovaYbUqBQf36Gu2kxOTA7dFEScp7sjk7H2oOKYmk6KGsvgjR1i/L3FQ6jP4PMUBbz7KVZVikDgYUAAoGBANucEApLFav1AdjoO34QV0bPqUBkt514Eqlo/ndnUNM7fgnQLnlhslPAFMUao+04vGdRUOUaIPoZuYLzR/eO+iA9HWZKYazJ1s1tmdtQRVatGF77LnMneD2qz8NaYNbR14QW+SFZWcsmQUn2l067+JtE8fWUTafPqkrsZs5C0vId',
  'MIIBuDCCASwGByqGSM44BAEwggEfAoGBAP1/U4EddRIpUt9KnC7s5Of2EbdSPO9EAMMeP4C2USZpRV1AIlH7WT2NWPq/xfW6MPbLm1Vs14E7gB00b/JmYLdrmVClpJ+f6AR7ECLCT7up1/63xhv4O1fnxqimFQ8E+4P208UewwI1VBNaFpEy9nXzrith1yrv8iIDGZ3RSAHHAhUAl2BQjxUjC8yykrmCouuEC/BYHPUCgYEA9+GghdabPd7LvKtcNrhXuXmUr7v6OuqC+VdMCz0HgmdRWVeOutRZT+ZxBxCBgLRJFnEj6EwoFhO3zwkyjMim4TwWeotUfI0o4KOuHiuzpnWRbqN/C/ohNWLx+2J6ASQ7zKTxvqhRkImog9/hWuWfBpKLZl6Ae1UlZAFMO/7PSSoDgYUAAoGBAPjuiEx05N3JQ6cVwntJie67D8OuNo4jGRn+crEtL7YO0jSVB9zGE1ga+UgRPIaYETL293S8rTJTVgXAqdpBwfaHC6NUzre8U8iJ8FMNnlP9Gw1oUIlgQBjORyynVJexoB31TDZM+/52g9O/bpq1QqNyKbeIgyBBlc1dAtr1QLns',
];

export const RSA_KEYS: readonly string[] = [
  'MIGfMA0GCSqGSIb3DQEBAQUAA4GNADCBiQKBgQC1TQg02RJyHqF9UhGKqupNQVdGZaWOctyp6Dq3ggBOfPU8EuDF+fvBc3egJgAproHgT0JOx5um9voP3eLVsnMsS2kJXKvNQwdRpl3oUZGUYBnkYHtXj1ndU1ANCPD/0AU+0oFHj5v5ADUhVPj+7O7tTTZfr8p8otMFFK8O/8CGUwIDAQAB',
  'MIGfMA0GCSqGSIb3DQEBAQUAA4GNADCBiQKBgQC1kkHXYTfc7gY5Q55JJhjTieHAgacaQkiRPity9QPDE3b+NXDh4UdP1xdIw73JcIIG3sG9RhWiXVCHh6KkuCTqJfPUknIKk8vsM3RXflUpBe8Pf+P92pxqPMCz1Fr2NehS3JhhpkCZVGxxwLC5gaG0Lr4rFORubjYYRh84dK98VwIDAQAB',
  'MIGfMA0GCSqGSIb3DQEBAQUAA4GNADCBiQKBgQC6GFQ2WoBl1xZYH85INUMaTc4D30QXM6f+YmWZyJD9fC7Z0UlaZIKoQATqCO58KNCre+jECELYIX56Uq0lb8LRLP8tijrQ9Sp3qJcXiH66kH0eQ44a5YdewcFOy+CSAYDUIaB6XhTQJ2r7bd4A2vw3ybbxTOWONKdOWtgIe3M3iwIDAQAB',
  'MIGfMA0GCSqGSIb3DQEBAQUAA4GNADCBiQKBgQCHvRjf/0kStpJ248khtIaN8qkDN3tkw4VjvA9nvPl2anJO+eIBUqPfQG09kZlwpWpmyO8bGB2RWqWxCwuB/dcnIob6w420k9WY5C0IIGtDRNauN3kuvGXkw3HEnF0EjYr0pcyWUvByWY4KswZV42X7Y7XSS13hOIcL6NLA+H94/QIDAQAB',
  'MIGfMA0GCSqGSIb3DQEBAQUAA4GNADCBiQKBgQCjiPgW3vsXRj4JoA16WQDyoPc/eh3QBARaApJEc4nPIGoUolpAXcjFhWplo2O+ivgfCsc4AU9OpYdAPha3spLey/bhHPRi1JZHRNqScKP0hzsCNmKhfnZTIEQCFvspDRp4zr91/WS06/flJFBYJ6JHhp0KwM81XQG59lV6kkoW7QIDAQAB',
  'MIGfMA0GCSqGSIb3DQEBAQUAA4GNADCBiQKBgQCnCS/Vbt0gQ1ebWcur2hSO7PnJifE4OPxQ7RgSAlc4/spJp1sDP+ZrS0LO1ZJfKhXf1R9S3AUwLnsc7b+IuVXdY5LK9RKqu64nyXP5dx170zoL8loEyCSuRR2fs+04i2QsWBVP+KFNAn7P5L1EHRjkgTO8kjNKviwRV+OkP9ab5wIDAQAB',
  'MIGfMA0GCSqGSIb3DQEBAQUAA4GNADCBiQKBgQCpohwYUVPH9I7Vbkb3WMe/JB0Y/bmfVj3VpcK445YBRO9K80alesjgBc2tAX4KYg4Lht4EBKccLHTzaNi51YEGX1aLNrSmxhz1+WtzNLNUsyY3zD9zvwX/3k1+JB2dRA+m+Cpwx4mjzZyAeQtHtegVaAytkmqtxQrSCexBxvqRqQIDAQAB',
  'MIGfMA0GCSqGSIb3DQEBAQUAA4GNADCBiQKBgQDFd571nUzVtke3rPyRkYfvs3jh0C0EMzzG72boyUNjnfw1+m0TeFraTLKb9T6F7TuB/ZEN+vmlYqr2+5Va8U8qLbPF0bRH+FdaKjhgWZdYXxGzQzU3ioy5W5ZM1VyB7iUsxEAlxsybC3ziPYaHI42UiTkQNahmoroNeqVyHNnBpQIDAQAB',
  'MIIBIjANBgkqhkiG9w0BAQEFAAOCAQ8AMIIBCgKCAQEA02Y59qtAA0a6uzo7nEQcnJ26OKF+LRPwZfixBH+EbEN/Fx0gYy1jpjCPs5+VRNg6/WbfqAsV6X2VSjUKN59ZMnMY9ALA/Ipz0n00Huxj38EBZmX/NdNqKm7CqWu1q5kmIvYjKGiadfboU8wLwLcHo8ywvfgI6FiGGsEO9VMC56E/hL6Cohko11LWdizyvRcvg/IidazVkJQCN/4zC9PUOVyKdhW33jXy8BTg/QH927QuNk+ZzD7HH//ytIYxDhR6TIZsSnRjz3bOcEHxt1nsidc65mY0ejQty4hy7ioSiapw316mdbtE+RTNfcH9FPIFKQNBpiqfAW5Ebp3Lal3/+wIDAQAB',
  'MIIBIjANBgkqhkiG9w0BAQEFAAOCAQ8AMIIBCgKCAQEA0LSS5I/eCT2PM0+qusorBx67QL26BIWQHd/yF6ARtHBb/1DdFLRqE5Dj07Xw7eENC+T79mOxOAbeWg91KaODOzw6i9I/2/HpK0+NDEdD6sPKDA1d45jRra+vCqAjI+nV9Vw91wv7HjMk3RcjWGziM8/hw+3YNIutt7aQzZRwIWlBpcqx3/AFd8Eu2UsRMSHgkGUW6UzUF+h/U8218XfrauKNGmNKDYUhtmyBrHT+k6J0hQ4pN7fe6h+Zw9RVHm24BGhlLxLHLmsOIxvbrF277uX9Dxu1HfKfu5D2kimTY7xSZDNLR2dt+kNY/+iWdIeEFpPT0PLSILt52wP6stF+3QIDAQAB',
  'MIIBIjANBgkqhkiG9w0BAQEFAAOCAQ8AMIIBCgKCAQEA4T1PNsOg0FDrGlWePoHeOSmOJTA3HCRy5LSbYD33GFU2eBrOIxoU/+SMrInKu3GghAMfH7WxPW3etIAZiyTDDU5RLcUq2Qwdr/ZpXAWpYocNc/CEmBFtfbxFz4uwBIN3/drM0RSbe/wP9EcgmNUGQMMZWeAji8sMtwpOblNWAP9BniUG0Flcz6DpuPovwDTLdAYT3TyhzlohKL3f6O48TR5yTaV+3Ran2SGRhyJjfh3FRpP4VC+z5LnTWPQHN74Kdq35UgrUxNhJraMGCzznolUuoR/tFMwR93401GsM9fVA7SW3jjCGF81zPSzjy+ArKyQqIpLW1YGWDFk3sf08FQIDAQAB',
  'MIIBIjANBgkqhkiG9w0BAQEFAAOCAQ8AMIIBCgKCAQEA66iNv6pJPmGM20W8HbVYJSlKcAg2vUGx8xeAbzZIQdpGfkabVcUHGB6mGy59VXDMDlrJckDDk6dxUOhmcX9z785TtVZURq1fua9QosdbTzX4kAgHGdp4xQEsmO6QZqg5qKjBP6xr3+PshfQ1rB8Bmwg0gXEm22CC7o77+7N7Mu2sWzWbiUR7vil49FjWS8XmMNwFTlShp4l1TDTevDWW/uYmC30RThM9S4QPvTZ0rAS18hHVam8BCTxaLHaVCH/Yy52rsz0hM/FlghnSnK105ZKj+b+KIp3adBL8OMCjgc/Pxi0+j3HQLdYE32+FaXWU84D2iP2gDT28evnstzuYTQIDAQAB',
  'MIIBIjANBgkqhkiG9w0BAQEFAAOCAQ8AMIIBCgKCAQEA6v6kGMnRmFDLxBEqXzP4npnL65OO0kmQ7w8YXQygSdmNIoScGSU5wfh9mZdcvCxCdxgALFsFqPvH8fqiE9ttI0fEfuZvHOs8wUsIdKr0Zz0MjSx3cik4tKETch0EKfMnzKOgDBavraCDeX1rUDU0Rg7HFqNAOry3uqDmnqtk00XC9GenS3z/7ebJfIBEPAam5oYMVFpX6M6St77WdNE8wEU8SuerQughiMVx9kMB07imeVHBiELbMQ0NlwSWRL/61fA02keGSTfSp/0m3u+lesf2VwVFhqIJs+JbsEscPxOkIRlzy8mGd/JVONb/DQpTedzUKLgXbw7KtO3HTG9iXQIDAQAB',
  'MIIBIjANBgkqhkiG9w0BAQEFAAOCAQ8AMIIBCgKCAQEAhDUh6j1ACSt057nSxAcwMaGr8Ez87VA2RW2HyY8l9XoHndnxmP50Cqld+26AJtltlqHpI1YdtnZ6OrVgVhXcVtbvte0lZ3ldEzC3PMvmISBhHs6A3SWHA9lnInHbToLX/SWqBHLOX78HkPRaG2k0COHpRy+fG9gvz8HCiQaXCbWNFDHZev9OToNIxhXBVzIa3AgUnGMalCYZuh5AfVRCEeALG60kxMMC8IoAN7+HG+pMdqAhJxGUcMO0LBvmTGGeWhi04MUZWfOkwn9JjQZuyLg6B1OD4Y6s0LB2P1MovmSJKGY4JcF8Qu3zxxUbl7Bh9pvzFR5gJN1pjM2n3gJEPwIDAQAB',
  'MIIBIjANBgkqhkiG9w0BAQEFAAOCAQ8AMIIBCgKCAQEAjE7nVu+aHLtzp9FYV25Qs1mvJ1JXD7J0iQ1Gs/RirW9a5ZECCtc4ssnfzQHq2JRVr0GRchvDrbm1HaP/avtFQR/Thvfltwu9AROVT22dUOTvERdkNzveoFCyhf52Rqf0DMrLXG8ZmQPPXPDFAv+sVMWCDftcChxRYZ6mP9O+TpgYNT1krD5PdvJU7HcXrkNHDYqbsg8A+Mu2hzl0QkvUET83Csg1ibeK54HP9w+FsD6F5W+6ZSHGJ88lFI+qYKs7xsjJQYgXWfEt6bbckWs1kZIaIOyMzYdPF6ClYzEec/UhIe/uJyUUNfpTVIsI5OltBbcPF4c7Y20jOIwwI2SgOQIDAQAB',
  'MIIBIjANBgkqhkiG9w0BAQEFAAOCAQ8AMIIBCgKCAQEAjS2vqZu9mEOhOq+0bRpAbCUiapbZMFNQqRg7kTlr7Cf+gDqXKpHPjsngSfNz+JHQd8WPI+pmNs+q0Z2aTe23klmf2U52KH9/j1k8RlIbap/yFibFTSedmegXE5r447GbJRsHUmuIIfZTZ/oRlpuIIO5/Vz7SOj22tdkdY2ADp7caZkNxhSP915fk2jJMTBUOzyXUS2rBU/ulNHbTTeePjcEkvzVYPahD30TeQ+/A+uWUu89bHSQOJR8hUm4cFApzZgN3aD5j2LrSMu2pctkQwf9CaWyVznqrsGYjYOY66LuFzSCXwqSnFBfvfFBAFsjCgY24G2DoMyYkF3MyZlu+rwIDAQAB',
  'MIIBIjANBgkqhkiG9w0BAQEFAAOCAQ8AMIIBCgKCAQEAka8FLhxs1cSJGK+Q+q/vTf8zVnDAPZ3U6oqppOW/cupCtpwMAQcky8DYYb62GF7+C6usniaq/9W6xPn/3o//wti0cNt6MLsiUeHqNl5H/4U/Q/fR+GA8pJ+LnpqZDG2tFi1WMvvGhGgIbScrjR4VO3TuKy+rZXMYvMRk1RXZ9gPhk6evFnviwHsEjV5AEjxLz3duD+u/SjPp1vloxe2KuWnyC+EKInnka909sl4ZAUh+qIYfZK85DAjmGJP4W036E9wTJQF2hZJrzsiB1MGyC1WI9veRISd30izZZL6VVXLXUtHwVHnVASrSzZDVpzj+3yD5hRXsvFigGhY0FCVFnwIDAQAB',
  'MIIBIjANBgkqhkiG9w0BAQEFAAOCAQ8AMIIBCgKCAQEAlaSSLfBl7OgmikjLReHuNhVuvM20dCsVzptUyRbut+KmIEEc24wd/xVy2RMIrydGedkW4tUjkUyOyfET5OAyT43jTzDPHZTkRSVkYjBdcYbe9o/0Q4P7IVS3XlvwrUu0qo9nSID0mxMnOoF1l8KAqnn10tQ0W+lNSTkasW7QVzcb+3okPEVhPAOqMnlY3vkMQGI8zX4iOKbEcSVIzf6wuIffXMGHVC/JjwihJ2USQ8fq6oy686g54P4wROg415kLYcodjqThmGJPNUpAZ7MOc5Z4pymFuCHgNAZNvjhZDA842Ojecqm62zcmTzh/pNMNeGCRYq2EQX0aQtYOIj7bOQIDAQAB',
  'MIIBIjANBgkqhkiG9w0BAQEFAAOCAQ8AMIIBCgKCAQEAmRcyLWraysQS8yDC1b5Abs3TUaJabjqWu7d5gHik5Icd6dKl8EYpQSeSvz6pLhkgO4xBbCRGlgE8LS/OijcZ5HwdrxBiKbicR1YvIPaIyEQQvF5sX6UWkGYwMa5IRGj4YbRmJkBybw+AAV9Icb5LJNOMWPi34OWM+2tMh+8L234v/JA6ogpdPuDrsM6YFHMZ0NWo58MQ0FnEj2D7H58Ti//vFPl0TaaPWaAIRF85zBiJtKcFJ6vPidqKf2/SDuAvZmyHC8ZBHg1moX9bR5FsU3QazfbW+c+JzAQWHj2AaQrGSCITxCMlS9sJl51DeoZBjnx8cnRe+HCaC4YoRBiqIQIDAQAB',
  'MIIBIjANBgkqhkiG9w0BAQEFAAOCAQ8AMIIBCgKCAQEApHQGvHvq3SVCzDrC7575BW7GWLzcj8CLqYcL3YY7Jffupz7OjcftO57Z4fo5Pj0CaS8DtPzh8+8vdwUSMbiJ6cDd3ooio3MnCq6DwzmsY+pY7CiI3UVG7KcH4TriDqr1Iii7nB5MiPJ8wTeAqX89T3SYaf6Vo+4GCb3LCDGvnkZ9TrGcz2CHkJsjAIGwgopFpwhIjVYm7obmuIxSIUv+oNH0wXgDL029Zd98SnIYQd/njiqkzE+lvXgk4h4Tu17xZIKBgFcTtWPky+POGu81DYFqiWVEyR2JKKm2/iR1dL1YsT39kbNg47xYaR129sS4nB5Vw3TRQA2jL0ToTIxzhQIDAQAB',
  'MIIBIjANBgkqhkiG9w0BAQEFAAOCAQ8AMIIBCgKCAQEArYS3mJLGaMrh2DmiPLbqr4Z+xWXTzBWCjOwpsuHE9H6dWUUyl2Bgnu+Zd8QvW306Yleec45M4F2RA3J4hWHtShzsMlOJVRt+YulGeTf9OCPr26QmIFfs5nD4fgsJQEry2MBSGA9Fxq3Cw6qkWcrOPsCR+bHOU0XykdKl0MnIbpBf0kTfciAupQEAdEHnM2J1L2iI0NTLBgKxy5PXLH9weX20BFauNmHH9/J07OpwL20SN5f8TxcM9+pjLbk8h1V4KdIwVQpdWkbDL9BCGlYjyadQJxSxz1J343NzrnDM0M4h4HtVaKOS7bQoBqt2ruopLRCYgcuFHck/1348iAmbRQIDAQAB',
  'MIIBIjANBgkqhkiG9w0BAQEFAAOCAQ8AMIIBCgKCAQEArznEYef8IjhrJoazI0QGZkmlmHm/4rEbyQbMNifxjsDE8YWtHNwaM91zzmyK6Sk/tKlWxcnl3g31iq305ziyFPEewe5Qbwf1iz2cMsvfNBcTh/E6u+mBPH3JgvGanqUJt6c4IbipdEouIjjnynyVWd4D6erLl/ENijeR1OxVpaqSW5SBK7jms49Epw3wtbchEl3qsE42Ip4IYmWxqjgaxB7vps91n4kfyzAjUmklcqTfMfPCkzmJCRgpVh1C79vRQhmriVKD6BXwfZ8tG3a7mijeDn7kTsQzgO07Z2SAE63PIO48JK8HcObHtXORUQ/XF1jzi/SIaUJZT7kq3kWl8wIDAQAB',
  'MIIBIjANBgkqhkiG9w0BAQEFAAOCAQ8AMIIBCgKCAQEAsOiGi4A6+YTLzCdIyP8b8SCT2M/6PGKwzKJ5XbSBoL3gsnSWiFYqPg9cuJPNbiy9wSA9vlyfWMd90qvTfiNrT6vewP813QdJ3EENZOx4ERcf/Wd22tV72kxDyw1Q3I1OMH4bOItGQAxU5OtXCjBZEEUZooOkU8RoUQOU2Pql4NTiUpzWacNutAn5HHS7MDc4lUlsJqbN+5QW6fFrcNG/0Mrib3JbwdFUNhrQ5j+Yq5h78HarnUivnX/3Ap+oPbentv1qd7wvPJu556LZuhfqI0TohiIT1Ah+yUdN5osoaMxTHKKtf/CsSJ1Fw3qXqFJQA0VWsqjFyHXFI32I/GOupwIDAQAB',
  'MIIBIjANBgkqhkiG9w0BAQEFAAOCAQ8AMIIBCgKCAQEAv1ZLV+Z/P6INq+R1qLkzETBg7sFGKPiwHekbpuB6lrRxKHhj8V9vaReMlnv1Ur5LAPpMPYDsuJ4WoUbPYAqVqyMAo7ikJHCCM1cXgZJefgN6z9bpS+uA3YVhV/0ipHh/X2hc2S9wvxKWiSHu6Aq9GVpqL035tJQD+NJuqFd+nXrtcw4yGtmvA6wl5Bjn8WdsP3xOTKjrByYY1BhXpP/f1ohU9jE9dstsRXLa+XTgTPWcWdCS2oRTWPGRc5Aeh47nnDsyQfP9gLxHeYeQItV/BD9kU/2Hn6mnRg/B9/TYH8qzlRTzLapXp4/5iNwusrTNexGl8BgvAPrfhjDpdgYuTwIDAQAB',
  'MIIBIjANBgkqhkiG9w0BAQEFAAOCAQ8AMIIBCgKCAQEAvUsKCxoH6KXRYJLeYTWAQfaBQeCwhJaR56mfUeFHJE4g8aFjWkiN4uc1TvOyYNnIZKTHWmzmulmdinWNbwP0GiROHb/i7ro0HhvnptyycGt8ag8affiIbx5X7ohdwSN2KJ6G0IKflIx7f2NEI0oAMM/9k+T1eVF+MVWzpZoiDp8frLNkqp8+RAgzScZsbRfwv3u/if5xJAvdg2nCkIWDMSHEVPoz0lJo7v0ZuDtWWsL1LHnL5ozvsKEk+ZJyEi23r+U1hIT1NTBdp4yoigNQexedtwCSr7q36oOdDwvZpqYlkLi3uxZ4ta+a01pzOSTwMLgQZSbKWQrpMvsIAPrxoQIDAQAB',
  'MIIBIjANBgkqhkiG9w0BAQEFAAOCAQ8AMIIBCgKCAQEAvVBz+WQNdPiM9S+aUULOQEriTmNDUrjLWLr7SfaOJScBzis5D5ju0jh1+qJdkbuGKtFX5OTWTm8pWhInX+hIOoS3exC4BaANoa1A3o6quoG+Rsv72qQf8LLHsgEi6+LMlCN9TwnRKOToEabmDKorss4zFl7VSsbQJwcBSfOcIwbdRRaW9Ab6uJHu79L+mBR3Ea+G7vSDrVIA8goAPkae6jY9WGw9KxsOrcvNdQoEkqRVtHo4bs9fMRHUEtphj2gh4ObXlFN92VtvzD6QBs3CcoFWgyWGvzg+dNG5VCbsiiuRdmii3kcijZ3HNv1wCcZoEAqH72etVhsuvNRC/xAP8wIDAQAB',
  'MIIBIjANBgkqhkiG9w0BAQEFAAOCAQ8AMIIBCgKCAQEAva9xsI9237KYb/SPWmeCVzi7giKNron8hoRDwlwwMC9+uHPd53UxzKLbpTgtJWAPkZVxEdl2Gdhwr3SULoKcKmkqE6ltVFrVuPT33La1UufguT9k8ZDDuO9ChQNHUdSVEuVrK3bLjaSsMOS7Uxmnn7lYT990IReowvnBNBsBlcabfQTBV04xfUG0/m0XUiUFjOxDBqbNzkEIblW7vK7ydSJtFMSljga54UAVXibQt9EAIF7B8k9l2iLamu9yEjyQy+ZQICTuAvPUEWe6va2CHVY9gYQLA31/zU0VBKZPTNExjaqK4j8bKs1/7dOV1so39sIGBz21cUBec1o+yCS5SwIDAQAB',
  'MIIBIjANBgkqhkiG9w0BAQEFAAOCAQ8AMIIBCgKCAQEAw45IhGZVbQcy1fHBqzROhO8CsrDzxj/WP4cRbJo/2DAnimVrCCDs5O86FA39Zo1xsDuJHDlwMKqeXYXkJXHYbcPWc6EYYAnR+PlLG+aNSOGUzsy202S03hT0B20hWPCqpPp39itIRhG4id6nbNRJOzLm6evHuepMAHR4/OV7hyGOiGaV/v9zqiNApMCLhbh2xk0PO35HCVBuWt3HUjsgeks2eEsu9Ws6H3JXTCfiqp0TjyRWapM29OhAcRJfJ/d/+wBTz1fkWOZ7TF+EWRIN5ITEadlDTPnF1r8kBRuDcS/lIGFwrOOHLo4CcKoNgXkhTqDDBDu6oNBb2rS0K+sz3QIDAQAB',
  'MIIBIjANBgkqhkiG9w0BAQEFAAOCAQ8AMIIBCgKCAQEAxaT2/KmlKYNTcDFnYLLZu8p4rcXVSo2ky7J6uKLOL41Oxny1Cq02WhpByqG2j+WCzD35BKcQl5haeaK8lY4F2f0LIOk3tykdWZ4aA0kvZ+8iZbJZ7Z/Yqr8Ev2Xs3sI/ZlPnb+wf2iuVyTWfbM7zE+Lswi2A8dDC7c7GwZCwB1a5x3GMca11yG6WmjW4nfWOxMA8pnenX+zE9cEECAExq08eFEGqHAc79PCbgncaZMtY3uhUN2zhbds8pB+fDeu+0GP9Izj8iBDfEmyUVyX3RNltBuDEiLzxH+BZNuzsazJPY/Oy1TfTIt0mEp91krP9ojOtoe+gNNYVo53LT445oQIDAQAB',
  'MIIBIjANBgkqhkiG9w0BAQEFAAOCAQ8AMIIBCgKCAQEAy4Vnit2eBpEjKgOKBmyupJzJAiT4fr74tuGJNwwa+Is2vH12jMZn9Il1UpvvEUYTIboIgISpf6SJ5LmV5rCv4jT4a1Wm0kjfNbiIlkUi8SxZrPypcw24m6keBVuxQZrZDs+xDUYIZifTmdgD50u5YE+TLg+YmXKnVgxBU6WZjbuK2INohi71aPBw2zWUR7Gr/ggIpf635JLU3KIBLNEmrkXCVSnDFlsK4eeCrB7+UNak+4BwgpuykSGGOp9+2vsuNqFeU1l9daQeG9roHR+4rIWSPa0opmMxv5nctgypOrE6zKXx2dNXQlddVULv+WH7s6Vm4+yBeG8ctPYH5GOo+QIDAQAB',
  'MIIBIjANBgkqhkiG9w0BAQEFAAOCAQ8AMIIBCgKCAQEAy5V7KDqnEvF3DrSProFcgu/oL+QYD62b1U+Naq8aPuljJe127Sm9WnWAEBdOSASkOaQ9fzjCPoG5SGgWKxYoZjsevHpmzjVv9+Ci+F57bSuMbjgUbvbRIFUBbxQojVoXQPHgK5v433ODxkQ4sjRyUbf4YV1AFdfU7zabC698YgPVOExGhXPlTvco8mlc631ubw2g52j0lzaozUkHPSbknTomhQIvO6kUfX0e0TDMH4jLDG2ZIrUB1L4rOWKG4KetduFrRZyDHF6ILZu+s6ywiMicUd+2UllDFC6oas+a8D11hmO/rpWU/ieVjj4rWAFrsebpn+Nhgy96iiVUGS2LuQIDAQAB',
  'MIIBIjANBgkqhkiG9w0BAQEFAAOCAQ8AMIIBCgKCAQEAy7/WHBBHOrk+20aumT07g8rxrSM0UXgki3eYgKauPCG4Xx//vwQbuZwIoeVmR9nqnhfij2wOcQdbLandh0EGtbxerete3IoXzd1KXJb11PVmzrzyu5SPBPuPiCeV4qdjjkXo2YWM6t9YQ911hcG96YSp89TBXFYUh3KLxfqAdTVhuC0NRGhXpyiij/czo9njofHhqhTr7UEyPun8NVS2QWctLQ86N5zWR3Q0GRoVqqMrJs0cowHTrVw29Qr7QBjjBOVbyYmtYxm/DtiKprYV/e6bCAVok015X1sZDd3oCOQNoGlv5XbHJe2oJFD8GRRy2rkWO/lNwVFDcwec6zC3QwIDAQAB',
  'MIIBIjANBgkqhkiG9w0BAQEFAAOCAQ8AMIIBCgKCAQEAz0djWUcmRW85C5CiCKPFiTIvj6y2OuopFxNE5d3Wtab10bm06vnXVKXutz3AndG+Dg0zIL0gMlU+QmrSR0PH2PfV9iejfLak9iwdm1WbwRrCEAj5VxPe0Q+IKeznOtxzqQ5Wo5NLE9bA61sziUAFNVsTFUzphEwRohcekYyd3bBC4v/RuAjCXHVx40z6AIksnAOGN2VABMlTeMNvPItKOCIeRLlllSqXX1gbtL1gxSW40JWdF3WPB68Ee+/1U3F7OEr7XqmNODOL6yh92QqZ8fHjG+afOL9Y2Hc4g+P1nk4w4iohQOPABqzbMPjK7B2Rze0f9OEc51GBQu13kxkWWQIDAQAB',
  'MIIBIjANBgkqhkiG9w0BAQEFAAOCAQ8AMIIBCgKCAQEAzIcGTzNqie3f1olrrqcfzGfbymSM2QfbTzDIOG6xXXeFrCDAmOq0wUhi3fRCuoeHlKOWAPu76B9os71+zgF22dIDEVkpqHCjBrGzDQZXXUwOzhm+PmBUI8Z1qvbVD4ZYhjCujWWzrsX6Z4yEK7PEFjtf4M4W8euw0RmiNwjy+knIFa+VxK6aQv94lW98URFP2fD84xedHp6ozZlr3+RZSIFZsOiyxYsgiwTbesRMI0Y7LnkKGCIHQ/XJOwSISWaCddbu59BZeADnyhl4f+pWaSQpQQ1DpXvZAVBYvCH97J1oAxLfH8xcwgSQ/se3wtn095VBt5b7qTVjOvy6vKZazwIDAQAB',
  'MIIBIjANBgkqhkiG9w0BAQEFAAOCAQ8AMIIBCgKCAQEAzwCGJEJIxqtr2PD2a1mA6LhRzKhTBa1AZsg3eYfpETXIVlrpojMfvVoNqHvGshWLgrGTT6os/3gsaADheSaJKavxwX3X6tJA8fvEGqr3a1C1MffH9hBWbQqCLbfUTAbkwis4GdTUwOwPjT1Cm3u9R/VzilCNwkj7iQ65AFAI8Enmsw3UGldEsop4yChKB3KW3WI0FTh0+gD0YtjrqqYJxpGOYBpJp5vwdd3fZ4t1vidmDMs7liv4f9Bxp0oSmUobU4GUlFhBchK1DukICVQdnOVzdMonYm7s+HtpFbVHR8yf6QoixBKGdSalmBf7+y0ixjCn0pnC0VLVooGo4mi17QIDAQAB',
];
