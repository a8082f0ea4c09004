/** The fields shown in the forms of a token role. */
export const ROLE_FIELDS: readonly string[] = [
  'allowed_policies',
  'disallowed_policies',
  'token_type',
  'token_period',
  'token_explicit_max_ttl',
  'orphan',
  'renewable',
  'allowed_policies_glob',
  'disallowed_policies_glob',
  'allowed_entity_aliases',
  'path_suffix',
  'token_num_uses',
  'token_no_default_policy',
  'token_bound_cidrs',
];

/** Folded away. */
export const ROLE_MORE: readonly string[] = ROLE_FIELDS.slice(7);

export const ROLE_LABELS: Readonly<Record<string, string>> = {
  allowed_policies: 'Allowed policies',
  disallowed_policies: 'Disallowed policies',
  allowed_policies_glob: 'Allowed policies, by pattern',
  disallowed_policies_glob: 'Disallowed policies, by pattern',
  allowed_entity_aliases: 'Allowed entity aliases',
  orphan: 'Orphan tokens',
  renewable: 'Renewable tokens',
  path_suffix: 'Path suffix',
  token_type: 'Token type',
  token_period: 'Period',
  token_explicit_max_ttl: 'Explicit maximum TTL',
  token_num_uses: 'Uses',
  token_no_default_policy: 'Do not attach the "default" policy',
  token_bound_cidrs: 'Bound CIDRs',
};
