/** Describes a dev server to the programs that started it, in the form that HashiCorp's test library reads. */
import { writeFileSync } from 'node:fs';

export type DevCluster = {
  readonly apiAddress: string;
  /** Given with `-dev-tls`. */
  readonly caFile: string | undefined;
  readonly rootToken: string;
};

/** Writes the file, readable only by its owner because it holds the root token. Throws if it cannot be written. */
export function writeDevCluster(path: string, { apiAddress, caFile, rootToken }: DevCluster): void {
  const cluster = { nodes: [{ api_address: apiAddress }], ca_cert_path: caFile ?? '', root_token: rootToken };
  writeFileSync(path, `${JSON.stringify(cluster)}\n`, { mode: 0o600 });
}
