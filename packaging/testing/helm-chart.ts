/** What HashiCorp's Helm chart (0.34) asks of an image, described in our own terms. */

export type Mode = 'dev' | 'standalone' | 'raft';

export type Container = {
  /** The files in /vault/config. */
  readonly config: Readonly<Record<string, string>>;
  readonly command: readonly string[];
  readonly variables: Readonly<Record<string, string>>;
  readonly readinessProbe: readonly string[];
  readonly preStop: readonly string[];
  /** The command of the pod that `helm test` runs. */
  readonly test: readonly string[];
};

export type Chart = (mode: Mode, pod: { readonly name: string; readonly address: string }) => Container;

const LISTENER = 'listener "tcp" { address = "[::]:8200", cluster_address = "[::]:8201", tls_disable = 1 }';

/** Raft mode has no `retry_join` and no `node_id`: the operator joins the nodes. */
const STORAGE = {
  standalone: 'storage "file" { path = "/vault/data" }',
  raft: 'storage "raft" { path = "/vault/data" }\nservice_registration "kubernetes" {}',
};

const ENTRYPOINT = '/usr/local/bin/docker-entrypoint.sh';

/** It edits a copy of the configuration with sed and checks it with grep, before it calls the entrypoint by its path. */
const START = `cp /vault/config/chart.hcl /tmp/chart.hcl
sed -Ei "s|POD_IP|$POD_IP|g" /tmp/chart.hcl
grep -qE '^[[:space:]]*storage' /tmp/chart.hcl
${ENTRYPOINT} vault server -config=/tmp/chart.hcl`;

export const describedChart: Chart = (mode, { name, address }) => ({
  config:
    mode === 'dev' ? {} : { 'chart.hcl': `ui = true\ndisable_mlock = true\n${LISTENER}\n${STORAGE[mode]}\n` },
  command: ['/bin/sh', '-ec', mode === 'dev' ? `${ENTRYPOINT} vault server -dev` : START],
  variables: {
    ...{ HOME: '/home/vault', HOSTNAME: name, POD_IP: address, SKIP_CHOWN: 'true', SKIP_SETCAP: 'true' },
    ...{ VAULT_K8S_NAMESPACE: 'vault', VAULT_K8S_POD_NAME: name, VAULT_ADDR: 'http://127.0.0.1:8200' },
    ...{
      VAULT_API_ADDR: `http://${address}:8200`,
      VAULT_CLUSTER_ADDR: `https://${name}.vault-internal:8201`,
    },
    ...(mode === 'dev' && { VAULT_DEV_ROOT_TOKEN_ID: 'root', VAULT_DEV_LISTEN_ADDRESS: '[::]:8200' }),
  },
  readinessProbe: ['/bin/sh', '-ec', 'vault status -tls-skip-verify'],
  preStop: ['/bin/sh', '-c', 'kill -SIGTERM $(pidof vault)'],
  test: ['/bin/sh', '-c', "vault status -format yaml | grep -E '^sealed: (true|false)'"],
});
