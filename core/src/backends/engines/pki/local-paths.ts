/** What each cluster of a performance replication set has for itself. Roles, issuers, keys and the other settings are shared. */

export const PKI_LOCAL_PATHS: readonly string[] = [
  'acme/',
  'certs/',
  'config/cluster',
  'crl/',
  'listed/',
  'metadata/',
  'outbox/',
  'revoked/',
  'tidy/',
];
