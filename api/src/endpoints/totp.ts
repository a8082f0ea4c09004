/** The TOTP secrets engine: time-based one-time passwords (RFC 6238). */
import { declareIn } from '../endpoint.ts';
import { LIST_PAGE } from './paging.ts';

const declare = declareIn('totp');

const NAME = { name: { type: 'string', in: 'path', description: 'Name of the key.' } } as const;

export const totpKeys = declare({
  path: 'keys',
  synopsis: 'Lists the keys.',
  description: 'Lists the keys of this mount.',
  fields: { ...LIST_PAGE },
  operations: { list: { summary: 'List the keys.', access: 'token' } },
});

export const totpKey = declare({
  path: 'keys/{name}',
  synopsis: 'Creates, shows and deletes a key.',
  description: `As a generator, the server stores the key of another service and generates its codes. As a provider,
it generates a key for an authenticator app and validates that app's codes. A write replaces the key.`,
  fields: {
    ...NAME,
    generate: { type: 'bool', default: false, description: 'Whether the server generates the key.' },
    url: {
      type: 'string',
      pasted: true,
      sensitive: true,
      description: 'The otpauth:// URL from the QR code of another service.',
    },
    key: {
      type: 'string',
      pasted: true,
      sensitive: true,
      description: 'Required without generate or url. The key of another service in base32, instead of url.',
    },
    issuer: { type: 'string', description: 'Required with generate. The service that asks for the codes.' },
    account_name: { type: 'string', description: 'Required with generate. The account at that service.' },
    period: { type: 'duration', default: '30s', description: 'How long one code lasts.' },
    algorithm: {
      type: 'string',
      default: 'SHA1',
      choices: ['SHA1', 'SHA256', 'SHA512'],
      description: 'The hash of the HMAC.',
    },
    digits: { type: 'int', default: 6, description: 'Length of a code: 6 or 8.' },
    skew: {
      type: 'int',
      default: 1,
      description: 'Periods before and after now whose codes are valid too: 0 or 1.',
    },
    key_size: { type: 'int', default: 20, description: 'Bytes of a generated key.' },
    exported: {
      type: 'bool',
      default: true,
      description: 'Whether the response shows a generated key, as a URL and a QR code.',
    },
    qr_size: { type: 'int', default: 200, description: 'Width of the QR code in pixels. 0 leaves it out.' },
  },
  operations: {
    read: { summary: 'Show the settings of a key.', access: 'token' },
    update: { summary: 'Create or replace a key.', access: 'token' },
    delete: { summary: 'Delete a key.', access: 'token', status: 204 },
  },
});

export const totpCode = declare({
  path: 'code/{name}',
  synopsis: 'Generates and validates codes.',
  description: 'A read returns the current code. A write validates a code, which cannot be used again.',
  fields: {
    ...NAME,
    code: { type: 'string', sensitive: true, description: 'Required. The code that the app shows.' },
  },
  operations: {
    read: { summary: 'Generate the current code.', access: 'token' },
    update: { summary: 'Validate a code.', access: 'token', onPerformanceSecondary: 'local' },
  },
});
