/** PEM framing (RFC 7468) for data that is already in base64. */
import { pem } from '@holdfast/api/pem';

export { pem, pemBlocks } from '@holdfast/api/pem';

export function certificateChain(certificates: readonly string[]): string {
  return certificates.map((certificate) => pem('CERTIFICATE', certificate).trimEnd()).join('\n');
}
