/** The token settings that all auth methods share. */
import type { Field } from '../endpoint.ts';

export const TOKEN_FIELDS = {
  token_ttl: {
    type: 'duration',
    description: "How long a token is valid until it is renewed. Empty or 0 uses the mount's default.",
  },
  token_max_ttl: {
    type: 'duration',
    description:
      "Maximum TTL of a token: renewals end at this age, and the client must log in again. Empty or 0 uses the mount's maximum.",
  },
  token_explicit_max_ttl: {
    type: 'duration',
    description: 'A hard limit that is fixed at login, and also ends periodic tokens. Empty or 0 sets none.',
  },
  token_period: {
    type: 'duration',
    description: 'Issues periodic tokens: each renewal sets this TTL, with no maximum.',
  },
  token_policies: {
    type: 'list',
    compared: 'policy',
    description: 'Policies of the issued tokens. The "default" policy is added unless it is turned off.',
  },
  token_no_default_policy: {
    type: 'bool',
    description:
      'Omits the "default" policy. A token then cannot look up, renew or revoke itself unless another policy allows it.',
  },
  token_bound_cidrs: {
    type: 'list',
    description: 'CIDR blocks that may log in and use the token. Any address when empty.',
  },
  token_strictly_bind_ip: {
    type: 'bool',
    description: 'Binds each token to the IP address of its login. Cannot be combined with bound CIDRs.',
  },
  alias_metadata: {
    type: 'kvpairs',
    description: 'Custom metadata for the entity alias that a first login creates.',
  },
  token_num_uses: {
    type: 'int',
    description: 'A token is revoked after this many requests. 0 sets no limit.',
  },
  token_type: {
    type: 'string',
    choices: ['default', 'service', 'batch'],
    description:
      '"service" tokens can be renewed and revoked; "batch" tokens cannot, and are not stored. "default" uses the mount\'s setting.',
  },
} as const satisfies Readonly<Record<string, Field>>;
