/** Deprecated names of the token fields, which the older auth methods still accept. */
import type { Field } from '../endpoint.ts';

export const OLD_TOKEN_FIELDS = {
  policies: {
    type: 'list',
    compared: 'policy',
    description: 'Old name of token_policies.',
    sameAs: 'token_policies',
    deprecated: true,
  },
  num_uses: {
    type: 'int',
    description: 'Old name of token_num_uses.',
    sameAs: 'token_num_uses',
    deprecated: true,
  },
  ttl: { type: 'duration', description: 'Old name of token_ttl.', sameAs: 'token_ttl', deprecated: true },
  max_ttl: {
    type: 'duration',
    description: 'Old name of token_max_ttl.',
    sameAs: 'token_max_ttl',
    deprecated: true,
  },
  period: {
    type: 'duration',
    description: 'Old name of token_period.',
    sameAs: 'token_period',
    deprecated: true,
  },
  bound_cidrs: {
    type: 'list',
    description: 'Old name of token_bound_cidrs.',
    sameAs: 'token_bound_cidrs',
    deprecated: true,
  },
} as const satisfies Readonly<Record<string, Field>>;
