/** A mock of Google Cloud KMS, its token endpoint and the metadata service, from their API references. */
import {
  createCipheriv,
  createDecipheriv,
  createHash,
  generateKeyPairSync,
  randomBytes,
  verify,
} from 'node:crypto';
import { crc32c } from '@holdfast/server/seal/gcpckms/crc32c';
import type { MockRequest, MockResponse } from './stand-in.ts';

const failure = (code: number, status: string, message: string): MockResponse => [
  code,
  { error: { code, status, message } },
];

export class CloudKms {
  readonly account = generateKeyPairSync('rsa', { modulusLength: 2048 });
  readonly tokens = new Set<string>();
  /** The primary version of each key. */
  readonly keys = new Map<string, number>();
  readonly disabledVersions = new Set<string>();
  corrupts = false;

  credentials(origin: string): string {
    const private_key = this.account.privateKey.export({ type: 'pkcs8', format: 'pem' });
    return JSON.stringify({
      type: 'service_account',
      client_email: 'seal@p.example',
      private_key,
      token_uri: `${origin}/token`,
    });
  }

  answer({ url, headers, body }: MockRequest): MockResponse {
    if (url.pathname === '/token')
      return this.#exchange(url, new URLSearchParams(body).get('assertion') ?? '');
    if (url.pathname === '/computeMetadata/v1/instance/service-accounts/default/token')
      return headers['metadata-flavor'] === 'Google' ? this.#issue() : [403, {}];
    if (!this.tokens.has(headers.authorization ?? ''))
      return failure(401, 'UNAUTHENTICATED', 'Request had invalid authentication credentials.');
    const [, key = '', operation] = /^\/v1\/(.+):(encrypt|decrypt)$/.exec(url.pathname) ?? [];
    const primary = this.keys.get(key);
    if (primary === undefined) return failure(404, 'NOT_FOUND', `CryptoKey ${key} not found.`);
    const field = operation === 'encrypt' ? 'plaintext' : 'ciphertext';
    const request = JSON.parse(body);
    const input = Buffer.from(request[field], 'base64');
    if (request[`${field}Crc32c`] !== String(crc32c(input)))
      return failure(
        400,
        'INVALID_ARGUMENT',
        `The checksum in field ${field}_crc32c did not match the data.`,
      );
    const name = `${key}/cryptoKeyVersions/${operation === 'encrypt' ? primary : input[0]}`;
    if (this.disabledVersions.has(name))
      return failure(400, 'FAILED_PRECONDITION', `${name} is not enabled, current state is: DISABLED.`);
    const secret = createHash('sha256').update(name).digest();
    if (operation === 'encrypt') {
      const nonce = randomBytes(12);
      const cipher = createCipheriv('aes-256-gcm', secret, nonce);
      const sealed = Buffer.concat([
        Buffer.of(primary),
        nonce,
        cipher.update(input),
        cipher.final(),
        cipher.getAuthTag(),
      ]);
      return [200, { name, verifiedPlaintextCrc32c: true, ...this.#field('ciphertext', sealed) }];
    }
    try {
      const cipher = createDecipheriv('aes-256-gcm', secret, input.subarray(1, 13)).setAuthTag(
        input.subarray(-16),
      );
      return [
        200,
        this.#field('plaintext', Buffer.concat([cipher.update(input.subarray(13, -16)), cipher.final()])),
      ];
    } catch {
      return failure(400, 'INVALID_ARGUMENT', 'Decryption failed: the ciphertext is invalid.');
    }
  }

  #field(name: string, bytes: Buffer): object {
    return {
      [name]: bytes.toString('base64'),
      [`${name}Crc32c`]: String(crc32c(bytes) + Number(this.corrupts)),
    };
  }

  #exchange(url: URL, assertion: string): MockResponse {
    const [header, claims = '', signature = ''] = assertion.split('.');
    const { aud, scope } = JSON.parse(Buffer.from(claims, 'base64url').toString());
    const isSigned = verify(
      'sha256',
      Buffer.from(`${header}.${claims}`),
      this.account.publicKey,
      Buffer.from(signature, 'base64url'),
    );
    if (isSigned && aud === url.href && scope === 'https://www.googleapis.com/auth/cloud-platform')
      return this.#issue();
    return [400, { error: 'invalid_grant', error_description: 'Invalid JWT Signature.' }];
  }

  #issue(): MockResponse {
    const access_token = randomBytes(16).toString('hex');
    this.tokens.add(`Bearer ${access_token}`);
    return [200, { access_token, expires_in: 3599, token_type: 'Bearer' }];
  }
}
