/** The main loop of the HSM process: one session, and one request at a time. */
import { messageOf } from '@holdfast/api/values';
import type { Bytes } from '@holdfast/core/base/bytes';
import {
  type KeyScope,
  SealError,
  type SealErrorKind,
  type WrappedKey,
} from '@holdfast/core/storage/seal/key-wrapper';
import koffi from 'koffi';
import { decrypt, encrypt } from './ciphers.ts';
import { keyIdOf, parseEnvelope } from './envelope.ts';
import { Session } from './session.ts';
import type { Pkcs11Config } from './settings.ts';

export type Request = { readonly config: Pkcs11Config; readonly bytes: Bytes } & (
  | { readonly kind: 'wrap'; readonly mayGenerate: boolean }
  | { readonly kind: 'unwrap'; readonly scope: KeyScope }
);

export type Reply =
  | ({ readonly kind: 'wrapped' } & WrappedKey)
  | { readonly kind: 'unwrapped'; readonly plaintext: Bytes }
  | { readonly kind: 'failed'; readonly error: SealErrorKind; readonly message: string };

const PR_SET_PDEATHSIG = 1;
const SIGKILL = 9;

export function serveHsm(): void {
  // A library that hangs would otherwise keep this process, with its login, after the server was killed.
  if (process.platform === 'linux')
    koffi.load('libc.so.6').func('int prctl(int, long)')(PR_SET_PDEATHSIG, SIGKILL);
  let session: Session | undefined;
  process.on('disconnect', () => session?.close());
  process.on('message', (request: Request) => {
    const send = (reply: Reply, secret?: Bytes) => process.send?.(reply, () => secret?.fill(0));
    const bytes = Buffer.from(request.bytes.buffer, request.bytes.byteOffset, request.bytes.length);
    try {
      session ??= new Session(request.config);
      if (request.kind === 'wrap') {
        const envelope = encrypt(session, request.config, bytes, request.mayGenerate);
        send({
          kind: 'wrapped',
          keyId: keyIdOf(envelope),
          ciphertext: Buffer.from(JSON.stringify(envelope)),
        });
      } else {
        const plaintext = decrypt(session, request.config, parseEnvelope(bytes), request.scope);
        send({ kind: 'unwrapped', plaintext }, plaintext);
      }
    } catch (error) {
      send({
        kind: 'failed',
        error: error instanceof SealError ? error.kind : 'key-unusable',
        message: messageOf(error),
      });
    } finally {
      bytes.fill(0);
    }
  });
}
