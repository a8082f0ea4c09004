/** PEM text (RFC 7468) around base64 that is there already. */
import { pem } from '@holdfast/api/pem';

export { pem, pemBlocks } from '@holdfast/api/pem';

export function certificateChain(certificates: readonly string[]): string {
  return certificates.map((certificate) => pem('CERTIFICATE', certificate).trimEnd()).join('\n');
}
