/** Where the files of a deployment are, relative to its directory. Everything outside `secrets/` may be kept in git. */
import { dirname } from 'node:path';

export const SECRET_FILE_MODE = 0o600;
export const SECRET_FOLDER_MODE = 0o700;

/** In a node's configuration directory. */
export const NODE_FILES = {
  config: 'holdfast.hcl',
  certificate: 'tls.pem',
  key: 'tls-key.pem',
  ca: 'ca.pem',
  sealKey: 'seal.key',
  unit: 'holdfast.service',
  logrotate: 'holdfast.logrotate',
  install: 'install.sh',
} as const;

export const LAYOUT = {
  lock: 'deployment.lock.json',
  gitignore: '.gitignore',
  ca: 'ca.pem',
  haproxy: 'haproxy/haproxy.cfg',
  haproxyCa: 'haproxy/holdfast-ca.pem',
  prometheus: 'prometheus/prometheus.yml',
  prometheusCa: 'prometheus/holdfast-ca.pem',
  alerts: 'prometheus/alerts.yml',
  policy: (name: 'admin' | 'on-call') => `policies/${name}.hcl`,
  helm: (site: string) => `helm/${site}.yaml`,
  request: (host: string) => `requests/${host}.csr`,
  signed: (host: string) => `signed/${host}.pem`,
  node: (host: string) => `nodes/${host}`,
  secrets: 'secrets',
  nodeSecrets: (host: string) => `secrets/nodes/${host}`,
  caKey: 'secrets/ca-key.pem',
  sealKey: (site: string) => `secrets/seals/${site}.key`,
  /** Counted from 1. */
  keyShare: (number: number) => `secrets/key-shares/${number}`,
  administrator: (name: string) => `secrets/administrators/${name}`,
  onCallToken: 'secrets/on-call-token',
} as const;

/** `out` is the value of `-out`, or ''. */
export function deploymentFolder(descriptionFile: string, out: string): string {
  return out || dirname(descriptionFile);
}

export function isSecret(path: string): boolean {
  return path.startsWith(`${LAYOUT.secrets}/`);
}
