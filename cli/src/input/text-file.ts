/** Reads text from files and pipes, in every encoding that `decodeText` supports. */
import { readFileSync } from 'node:fs';
import { pkcs7Pem } from '@holdfast/api/pem';
import { decodeText, NotText } from '@holdfast/api/text';
import { Failure } from '../failure.ts';

/** Returns the text of the file at `path`. Throws the system's error for an unreadable file, and BinaryInput. */
export function readTextFile(path: string): string {
  return decoded(readFileSync(path), path);
}

/** Like `readTextFile`, for a file with certificates: a binary `.p7b` becomes PEM. */
export function readChainFile(path: string): string {
  const bytes = readFileSync(path);
  return pkcs7Pem(bytes) ?? decoded(bytes, path);
}

/** Binary data was given where text is expected. Storing it with replacement characters would be irreversible. */
export class BinaryInput extends Failure {
  constructor(message: string) {
    super(1, message);
  }
}

/** Decodes `bytes`, or throws BinaryInput. `from` names the source in the message. */
export function decoded(bytes: Uint8Array, from: string): string {
  try {
    return decodeText(bytes);
  } catch (error) {
    if (!(error instanceof NotText)) throw error;
    throw new BinaryInput(
      `${from} is ${error.message}. Save text as UTF-8; encode binary content as base64 first: base64 -w0 FILE`,
    );
  }
}
