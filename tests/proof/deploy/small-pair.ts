/** Two hardened servers in this process, each a site of one voter, and runs of `deploy up` that die at a chosen request. */
import assert from 'node:assert/strict';
import { mkdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { ADMIN_POLICY, ON_CALL_POLICY } from '../../../api/src/operator-policies.ts';
import { bringUp } from '../../../cli/src/commands/operator/deploy/up/bring-up.ts';
import {
  type NodeRequest,
  type Send,
  sender,
} from '../../../cli/src/commands/operator/deploy/up/requests.ts';
import type { UpOptions } from '../../../cli/src/commands/operator/deploy/up/run.ts';
import { readState } from '../../../cli/src/commands/operator/deploy/up/state.ts';
import { terminal } from '../../../cli/src/terminal.ts';
import { pretendedHost } from '../../../cli/src/testing/pretended-host.ts';
import { parseConfig } from '../../../server/src/config/load.ts';
import type { Description, Site } from '../../../server/src/deploy/description.ts';
import { LAYOUT } from '../../../server/src/deploy/layout.ts';
import { readDescription } from '../../../server/src/deploy/read-description.ts';
import { edges } from '../../../server/src/edges.ts';
import { release } from '../../../server/src/release.ts';
import { type RunningServer, startServer } from '../../../server/src/start-server.ts';
import { writeTlsFiles } from '../../../tools/cluster/certificates.ts';
import { ClusterNode } from '../../../tools/cluster/node.ts';
import { freePort } from '../../../tools/cluster/ports.ts';
import { Workspace } from '../../../tools/cluster/workspace.ts';

/** Whether the run dies before the server gets this request, or before its response arrives. */
export type Dies = (request: NodeRequest, moment: 'before' | 'after') => boolean;

/** `up` handles no such error, and so writes nothing more than a killed process. */
class Killed extends Error {}

export async function smallPair(t: TestContext, seal: 'shamir' | 'static') {
  const workspace = new Workspace(t, 'up');
  const { folder } = workspace;
  const servers = new Map<ClusterNode, RunningServer>();
  workspace.after(async () => void (await Promise.all([...servers.values()].map((server) => server.stop()))));
  const write = (name: string, text: string) => void workspace.write(name, text);
  const { authority } = await writeTlsFiles(folder);

  async function restart(node: ClusterNode, data: 'kept' | 'wiped' = 'kept'): Promise<ClusterNode> {
    await servers.get(node)?.stop();
    if (data === 'wiped') rmSync(node.dataFolder, { recursive: true });
    const config = parseConfig([{ file: node.configFile, text: readFileSync(node.configFile, 'utf8') }], {});
    const logSink = { write: () => undefined, mustWrite: async () => undefined };
    const server = await startServer({
      config,
      release: release({}),
      edges,
      logSink,
      storageFailed: assert.fail,
    });
    server.openLog();
    servers.set(node, server);
    return node;
  }

  const start = async (name: string) =>
    restart(
      await ClusterNode.create({
        ...{ name, authority, folder: join(folder, name), ui: false },
        listenerConfig: 'disable_replication_status_endpoints = true\nredact_cluster_name = true',
        extraConfig: `enable_unauthenticated_access = []
strict_parsing = true
request_workers = 1
${seal === 'static' ? `seal "static" { current_key_id = "1", current_key = "${name.repeat(64)}" }` : ''}`,
      }),
    );
  const [a, b] = [await start('a'), await start('b')];
  for (const name of ['policies', 'log', ...(seal === 'static' ? ['secrets/seals'] : [])])
    mkdirSync(join(folder, name), { recursive: true, mode: 0o700 });
  if (seal === 'static') for (const name of 'ab') write(LAYOUT.sealKey(name), name.repeat(64));
  write(LAYOUT.policy('admin'), ADMIN_POLICY);
  write(LAYOUT.policy('on-call'), ON_CALL_POLICY);
  write(
    'deployment.hcl',
    `public_addr = "https://vault.test:8200"
load_balancers = []
key_shares = 3
audit_files = ["${folder}/log/audit-1.log", "${folder}/log/audit-2.log"]
seal "${seal}" {}
site "a" { hosts = ["a1.test", "a2.test", "a3.test"] }
site "b" { hosts = ["b1.test", "b2.test", "b3.test"] }
backup { to = "${folder}/backups" }`,
  );
  const full = readDescription(join(folder, 'deployment.hcl'));
  const shrunk = (site: Site, { host, apiPort, clusterPort }: ClusterNode): Site => ({
    ...site,
    hosts: [host],
    voters: 1,
    ports: { ...site.ports, api: apiPort, cluster: clusterPort },
  });
  const description: Description = {
    ...full,
    publicAddr: `https://127.0.0.1:${await freePort()}`,
    sites: [shrunk(full.sites[0], a), shrunk(full.sites[1], b)],
  };
  const env = {
    VAULT_ADDR: b.address,
    VAULT_TOKEN: 'other',
    VAULT_NAMESPACE: 'other',
    VAULT_SKIP_VERIFY: 'true',
  };
  const host = pretendedHost({ env });
  const call = { host, terminal: terminal(host, 'table', false), program: 'holdfast' };
  const send = sender(call, description, folder);
  const up = (options: Partial<UpOptions> = {}) =>
    bringUp({
      call,
      description,
      folder,
      send,
      pgpKeys: [],
      isDryRun: false,
      timeoutMs: 180_000,
      ...options,
    });

  /** Returns whether the run has died. */
  async function interrupted(dies: Dies, options: Partial<UpOptions> = {}): Promise<boolean> {
    let isDead = false;
    const check: (...at: Parameters<Dies>) => void = (...at) => {
      isDead ||= dies(...at);
      if (isDead) throw new Killed();
    };
    const mortal: Send = async <T>(request: NodeRequest) => {
      check(request, 'before');
      return send<T>(request).finally(() => check(request, 'after'));
    };
    await up({ ...options, send: mortal }).catch((error: unknown) => {
      if (!(error instanceof Killed)) throw error;
    });
    return isDead;
  }

  const readOnly: Send = (request) =>
    request.body === undefined ? send(request) : assert.fail(`wrote to ${request.path}`);
  return {
    ...{ a, b, folder, description, call, send, readOnly, up, interrupted, restart, write },
    read: (name: string) => readFileSync(join(folder, name), 'utf8').trim(),
    output: () => host.out() + host.err(),
    state: () => readState(folder, description),
  };
}
