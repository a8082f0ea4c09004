/**
 * Sends a key to a transit engine so that no intermediary can read it: it is wrapped with an ephemeral key (RFC 5649), which is
 * encrypted to the engine (RSA-OAEP).
 */
import { constants, createCipheriv, createPrivateKey, publicEncrypt, randomBytes } from 'node:crypto';
import type { Client } from '../../client/client.ts';
import type { BaseCall, ExitCode } from '../../command.ts';
import { Failure, orFail } from '../../failure.ts';
import { fileCause } from '../../input/file-cause.ts';
import { keyValues } from '../../input/key-values.ts';
import { BinaryInput, readTextFile } from '../../input/text-file.ts';
import { textOf } from '../../output/tree.ts';

/** The initial value of RFC 5649, section 3. */
const WRAP_PAD_IV = Buffer.from('a65959a6', 'hex');

/** Imports a key, with the same steps and messages as Vault. */
export async function importKey(call: BaseCall, operation: 'import' | 'import_version'): Promise<ExitCode> {
  const [keyPath = '', material = '', ...options] = call.args;
  if (call.args.length < 2) {
    throw new Failure(
      1,
      `Incorrect argument count (expected 2+, got ${call.args.length}). Wanted PATH to import into and KEY material.`,
    );
  }
  const [, mount, name] = /^\/?(.*)\/keys\/([^/]*)$/.exec(keyPath) ?? [];
  if (mount === undefined || name === undefined) {
    throw new Failure(1, 'expected transit path and key name in the form :path:/keys/:name:');
  }
  const key = keyIn(await textOfKey(call, material));
  const stdin = material === '-' ? undefined : call.stdin;
  const body = await keyValues(stdin, options, 'Failed to parse extra K=V data');
  const client = await call.connect();
  const { terminal } = call;
  terminal.output('Retrieving wrapping key.');
  const wrapping = await wrappingKey(client, mount);
  terminal.output('Wrapping source key with ephemeral key.');
  const ephemeral = randomBytes(32);
  const cipher = createCipheriv('id-aes256-wrap-pad', ephemeral, WRAP_PAD_IV);
  const wrapped = Buffer.concat([cipher.update(key), cipher.final()]);
  terminal.output('Encrypting ephemeral key with wrapping key.');
  const padding = constants.RSA_PKCS1_OAEP_PADDING;
  const sealed = publicEncrypt({ key: wrapping, padding, oaepHash: 'sha256' }, ephemeral);
  terminal.output('Submitting wrapped key.');
  const ciphertext = Buffer.concat([sealed, wrapped]).toString('base64');
  const request = client.write(
    `${mount}/keys/${name}/${operation}`,
    new Map([...body, ['ciphertext', ciphertext]]),
  );
  await orFail('failed to call import', request, 3);
  terminal.output('Success!');
  return 0;
}

async function wrappingKey(client: Client, mount: string): Promise<string> {
  const failed = 'failed to fetch wrapping key';
  const secret = await orFail(failed, client.read(`${mount}/wrapping_key`), 3);
  const key = textOf(secret?.data?.get('public_key'));
  if (key === '') throw new Failure(3, `${failed}: no mount found at ${mount}`);
  return key;
}

async function textOfKey({ host }: BaseCall, material: string): Promise<string> {
  if (material === '-') return host.stdin.readAll();
  if (!material.startsWith('@')) return material;
  try {
    return readTextFile(material.slice(1));
  } catch (error) {
    if (error instanceof BinaryInput) throw error;
    throw new Failure(1, `error reading key material file: open ${material.slice(1)}: ${fileCause(error)}`);
  }
}

/** Decodes a key given in base64 or PEM. No error message quotes any of it. */
function keyIn(text: string): Buffer {
  if (text.includes('-----BEGIN')) {
    try {
      return createPrivateKey(text).export({ type: 'pkcs8', format: 'der' });
    } catch {
      // The reason that node gives can hold a part of the text.
      throw new Failure(
        1,
        'the key is not a PEM private key, or has a passphrase that must be removed first',
      );
    }
  }
  const digits = text.replaceAll(/\s/g, '');
  if (digits === '' || !/^[A-Za-z0-9+/]+={0,2}$/.test(digits)) {
    throw new Failure(1, 'error base64 decoding source key material: the key must be in base64 or PEM');
  }
  return Buffer.from(digits, 'base64');
}
