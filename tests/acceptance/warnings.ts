/** Vault's warnings, which clients compare word for word. */
export const W1 =
  'This cluster is being enabled as a primary for replication. Vault will be unavailable for a brief period and will resume service shortly.';
export const W2 =
  'Vault has successfully found secondary information; it may take a while to perform setup tasks. Vault will be unavailable until these tasks and initial sync complete.';
export const W3 =
  'This cluster is being promoted to a replication primary. Vault will be unavailable for a brief period and will resume service shortly.';
export const W4 =
  'This cluster is being demoted to a replication secondary. Vault will be unavailable for a brief period and will resume service shortly.';
export const W5 =
  'This cluster is having replication disabled. Vault will be unavailable for a brief period and will resume service shortly.';
export const PATH_DISABLED = 'path disabled in replication DR secondary mode';
