/** Environment variables: each of Vault's is read under our own prefix first, and under OpenBao's last. */

export type Environment = Readonly<Record<string, string | undefined>>;

/**
 * The value of `HOLDFAST_<name>`, else of `VAULT_<name>`, else of `BAO_<name>`; undefined when none is set. An empty value counts
 * as set, so that `HOLDFAST_TOKEN=` hides a VAULT_TOKEN.
 */
export function variable(env: Environment, name: string): string | undefined {
  return env[`HOLDFAST_${name}`] ?? env[`VAULT_${name}`] ?? env[`BAO_${name}`];
}
