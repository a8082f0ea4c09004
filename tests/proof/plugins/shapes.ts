/** The DR pairs that a snapshot of Vault is restored into. */
import { cpSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { ON_CALL, ON_CALL_POLICY } from '@holdfast/api/operator-policies';
import { successOf } from '../../../tools/cluster/api.ts';
import { type Cleanup, follow, Site, startSite } from '../../../tools/cluster/builder.ts';
import { expectExit } from '../../../tools/cluster/cli.ts';
import { eventually } from '../../../tools/cluster/eventually.ts';
import { ClusterNode } from '../../../tools/cluster/node.ts';
import type { PluginDirectory } from '../../../tools/cluster/plugin-directory.ts';
import { isServed, startProduction } from '../../../tools/cluster/production.ts';
import { settled } from '../../../tools/cluster/settled.ts';
import { insist } from '../../../tools/cluster/site.ts';
import { PATIENT } from '../../production/on-call.ts';
import { restoreInto } from '../convert/source.ts';

export type Pair = {
  /** What clients call, with the root token of Vault. */
  readonly front: Site;
  /** Kills the primary once the secondary has every write. Returns what clients call from then on. */
  failOver(): Promise<Site>;
};

type Shape = (t: Cleanup, vault: Site, snapshot: string, plugins: PluginDirectory) => Promise<Pair>;

const PLUGINS_ON_HOST = '/var/lib/holdfast-plugins';

export const twoNodes: Shape = async (t, vault, snapshot, { setting: extraConfig }) => {
  const [a, b] = await Promise.all([startSite(t, 'a', { extraConfig }), startSite(t, 'b', { extraConfig })]);
  await restoreInto(a, vault, '-keep-closed', snapshot);
  await follow(a, b);
  return {
    front: a,
    async failOver() {
      await settled(a, b);
      await eventually(
        () => b.drStatus(),
        ({ verdict }) => verdict.can_take_over,
      );
      await a.stop('SIGKILL');
      await b.promote();
      return b;
    },
  };
};

/** Follows "Into a generated deployment" in docs/moving-in.md. Clients call the load balancer. */
export const production: Shape = async (t, vault, snapshot, plugins) => {
  const deployment = await startProduction(t, {
    description: `${PATIENT}\ndirectories { plugins = "${PLUGINS_ON_HOST}" }`,
  });
  const [a, b] = deployment.sites;
  for (const { node } of [...a.servers, ...b.servers])
    cpSync(plugins.path, join(node.folder, PLUGINS_ON_HOST), { recursive: true });
  const dr_operation_token = await (await b.active()).operationToken(deployment.onCallToken);
  await restoreInto(await a.active(), vault, '-keep-closed', snapshot);
  a.use(vault.keys, vault.rootToken, vault.threshold);

  const primary = await a.active();
  await insist(primary, 'sys/audit/disk', {
    type: 'file',
    options: { file_path: '/var/log/holdfast/audit.log' },
  });
  await insist(primary, `sys/policies/acl/${ON_CALL}`, { policy: ON_CALL_POLICY });
  const onCall = await insist(primary, 'auth/token/create-orphan', { type: 'batch', policies: [ON_CALL] });
  await insist(primary, 'sys/replication/dr/primary/enable', {});
  const activation = await insist(primary, 'sys/replication/dr/primary/secondary-token', { id: b.name });
  await b.operate('POST', 'sys/replication/dr/secondary/update-primary', {
    dr_operation_token,
    token: activation.wrap_info.token,
    force: true,
    ca_cert: readFileSync(deployment.caFile, 'utf8'),
    primary_api_addr: primary.node.address,
  });
  deployment.onCallToken = onCall.auth.client_token;

  const { hostname: host, port } = new URL(deployment.publicAddress);
  const front = new Site(new ClusterNode({ ...primary.node, host, apiPort: Number(port) })).useKeysOf(vault);
  const served = async () => {
    successOf('sys/mounts', await eventually(() => front.call('GET', 'sys/mounts'), isServed));
    return front;
  };
  return {
    front: await served(),
    async failOver() {
      await settled(a, b);
      await a.stop('SIGKILL');
      expectExit(
        await deployment.cli(await b.active(), ['operator', 'dr', 'failover', `-cluster=${b.name}`]),
      );
      return served();
    },
  };
};
