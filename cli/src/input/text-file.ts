/** Files and pipes that hold text, in every encoding that `decodeText` knows. */
import { readFileSync } from 'node:fs';
import { pkcs7Pem } from '@holdfast/api/pem';
import { decodeText, NotText } from '@holdfast/api/text';
import { Failure } from '../failure.ts';

/** The text of the file at `path`. Throws what the system says of a file that cannot be read, and BinaryInput. */
export function readTextFile(path: string): string {
  return decoded(readFileSync(path), path);
}

/** The same for a file with certificates: a binary `.p7b` becomes PEM. */
export function readChainFile(path: string): string {
  const bytes = readFileSync(path);
  return pkcs7Pem(bytes) ?? decoded(bytes, path);
}

/** Bytes came where text belongs. They would be stored with replacement characters, which nobody can turn back. */
export class BinaryInput extends Failure {
  constructor(message: string) {
    super(1, message);
  }
}

/** @param from names the source, for the message. */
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
