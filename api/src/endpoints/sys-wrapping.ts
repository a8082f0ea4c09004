/** sys/wrapping: response wrapping with single-use tokens. */
import { declareSys, type Field } from '../endpoint.ts';

const TOKEN = {
  type: 'string',
  pasted: true,
  description: 'The wrapping token, or its JWT form. The default is the calling token.',
  sensitive: true,
} as const satisfies Field;

export const sysWrappingWrap = declareSys({
  path: 'wrapping/wrap',
  inNamespaces: true,
  synopsis: 'Wraps the body of the request.',
  description: 'Returns the body of the request, wrapped. The header X-Vault-Wrap-TTL sets the TTL.',
  freeForm: true,
  operations: { update: { summary: 'Wrap a document.', access: 'token', onPerformanceSecondary: 'local' } },
});

export const sysWrappingUnwrap = declareSys({
  path: 'wrapping/unwrap',
  inNamespaces: true,
  synopsis: 'Returns the wrapped response and consumes the wrapping token.',
  description: `Returns the wrapped response, once. The wrapping token itself authorizes the call; send it as the
calling token or in the body.`,
  fields: { token: TOKEN },
  operations: {
    update: { summary: 'Unwrap a response.', access: 'unauthenticated', onPerformanceSecondary: 'local' },
  },
});

export const sysWrappingLookup = declareSys({
  path: 'wrapping/lookup',
  inNamespaces: true,
  synopsis: 'Shows when, for how long and by which path a response was wrapped.',
  description: `Shows the properties of a wrapping token without consuming it. Check creation_path before unwrapping
to detect a substituted token.`,
  fields: { token: TOKEN },
  operations: {
    read: { summary: 'Show the wrapping token of the call.', access: 'unauthenticated' },
    update: { summary: 'Show a wrapping token.', access: 'unauthenticated', onPerformanceSecondary: 'local' },
  },
});

export const sysWrappingRewrap = declareSys({
  path: 'wrapping/rewrap',
  inNamespaces: true,
  synopsis: 'Moves a wrapped response into a new wrapping token.',
  description:
    'Revokes a wrapping token and creates another with the same response and the same TTL, starting now.',
  fields: { token: TOKEN },
  operations: {
    update: { summary: 'Exchange a wrapping token.', access: 'token', onPerformanceSecondary: 'local' },
  },
});

export const sysWrappingPubkey = declareSys({
  path: 'wrapping/pubkey',
  synopsis: 'Shows the public key that wrapping tokens in JWT form are signed with.',
  description: `The receiver of a wrapping token in JWT form can check with it that this cluster signed it (ES512).
The coordinates are decimal numbers.`,
  operations: { read: { summary: 'Show the public key.', access: 'unauthenticated' } },
});
