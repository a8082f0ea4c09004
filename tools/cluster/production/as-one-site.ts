/** What `startSite` returns under `HOLDFAST_TEST_SHAPE=production`: three generated, hardened nodes that a test operates as one. */
import { cpSync, mkdtempSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ADMIN, ADMIN_POLICY, ON_CALL, ON_CALL_POLICY } from '@holdfast/api/operator-policies';
import type { Answer, ApiOptions } from '../api.ts';
import type { Cleanup, SiteOptions } from '../builder.ts';
import type { Cluster } from '../cluster.ts';
import { ClusterNode } from '../node.ts';
import { Deployment } from '../production.ts';
import { settled } from '../settled.ts';
import { insist, Site } from '../site.ts';
import { reasonToFallBack } from './fallback.ts';
import { giveToUser } from './host.ts';

const CEREMONY = /^sys\/(?:rekey|generate-root|replication\/dr\/secondary\/generate-operation-token)/;
const STATUS = /^sys\/(?:replication\/|health|leader|seal-status|ha-status)/;
/** The auth mount of their administrator would conflict with that of the target. */
const IMPORT_SOURCES: readonly string[] = ['old', 'source'];

/** The on-call token that belongs to each administrator's token. */
const onCallTokens = new Map<string, string>();
const folders = new Set<string>();
const fallenBack = new WeakSet<Cleanup>();

/** Undefined if the test needs another shape. */
export async function startProductionSite(
  t: Cleanup,
  name: string,
  options: SiteOptions,
): Promise<Site | undefined> {
  const reason = reasonToFallBack(t, options);
  if (reason !== undefined) fallenBack.add(t);
  // Sites that start together fall back together.
  await Promise.resolve();
  if (fallenBack.has(t)) {
    console.log(
      `FALLBACK: "${name}" is a single node, because ${reason ?? 'another site of the test is one'}`,
    );
    return undefined;
  }
  if (IMPORT_SOURCES.includes(name)) {
    console.log(`FALLBACK: "${name}" is a single node, because it is the source of an import`);
    return undefined;
  }
  const description = `config {\n${options.extraConfig ?? ''}\n}`;
  const deployment = await Deployment.create(t, { names: [name, 'unused'], description });
  const [cluster] = deployment.sites;
  // The other nodes start after the initialization, so that their first attempt to join succeeds.
  const { servers } = cluster;
  cluster.servers = servers.slice(0, 1);
  await deployment.start(cluster);
  await cluster.initialize(options);
  const token = await replaceRootToken(await cluster.active());
  cluster.servers = servers;
  cluster.use(cluster.keys, token);
  await cluster.resume(servers.slice(1));
  await settled(cluster);

  const folder = mkdtempSync(join(tmpdir(), `holdfast-${name}-`));
  folders.add(folder);
  t.after(async () => {
    folders.delete(folder);
    rmSync(folder, { recursive: true, force: true });
  });
  const site = new ProductionSite(new AllNodes(cluster, (await cluster.active()).node, folder));
  return Object.assign(site, { keys: cluster.keys, threshold: cluster.threshold, rootToken: token });
}

/** Returns an administrator's token. The auth mount has a path that no test uses. */
async function replaceRootToken(site: Site): Promise<string> {
  const login = { password: 'acceptance' };
  await insist(site, `sys/policies/acl/${ADMIN}`, { policy: ADMIN_POLICY });
  await insist(site, `sys/policies/acl/${ON_CALL}`, { policy: ON_CALL_POLICY });
  await insist(site, 'sys/auth/operators', { type: 'userpass' });
  await insist(site, 'auth/operators/users/admin', { ...login, policies: ADMIN });
  const { auth } = await insist(site, 'auth/operators/login/admin', login);
  const onCall = await insist(site, 'auth/token/create-orphan', { type: 'batch', policies: [ON_CALL] });
  await insist(site, 'auth/token/revoke-self', {});
  onCallTokens.set(auth.client_token, onCall.auth.client_token);
  return auth.client_token;
}

/** The test runs as root, so the servers could not use what it has created in a site's folder. */
function shareFolders(request: unknown): void {
  const text = JSON.stringify(request) ?? '';
  for (const folder of folders) if (text.includes(folder)) giveToUser(folder);
}

class ProductionSite extends Site {
  /** The static seal has already unsealed a node that was restarted. */
  override async unseal(keys?: readonly string[]): Promise<void> {
    if ((await this.must('GET', 'sys/seal-status')).sealed) await super.unseal(keys);
  }

  override cli(...command: Parameters<Site['cli']>): ReturnType<Site['cli']> {
    shareFolders(command);
    return super.cli(...command);
  }

  /** Sends the on-call token where only hardening asks for a token. */
  override async call(
    method: string,
    path: string,
    body?: unknown,
    options: Partial<ApiOptions> = {},
  ): Promise<Answer> {
    // A promotion opens the files and sockets that earlier requests have named.
    shareFolders(path.endsWith('/promote') ? [...folders] : body);
    const isClosed = CEREMONY.test(path)
      ? !options.token
      : method === 'GET' && STATUS.test(path) && options.token === '';
    if (!isClosed) return super.call(method, path, body, options);
    // An activation or a restore replaces the valid token with another site's, also between two attempts.
    const tokens = new Set([
      onCallTokens.get(this.rootToken) ?? this.rootToken,
      ...[...onCallTokens.values()].reverse(),
    ]);
    for (const token of [...tokens, ...tokens]) {
      const answer = await super.call(method, path, body, { ...options, token });
      if (!/permission denied|disabled path/.test(answer.text)) return answer;
    }
    return super.call(method, path, body, options);
  }
}

/** Starts and signals reach all nodes. Requests go to the one that was active after the last start. */
class AllNodes extends ClusterNode {
  readonly #cluster: Cluster;
  #active: ClusterNode;

  /** The servers of every site can read and write in `folder`. */
  constructor(cluster: Cluster, active: ClusterNode, folder: string) {
    super({ ...active, name: cluster.name, folder, tls: { ...active.tls, caFile: join(folder, 'ca.pem') } });
    cpSync(active.tls.caFile, this.tls.caFile);
    giveToUser(folder);
    this.#cluster = cluster;
    this.#active = active;
    this.#linkData();
  }

  override get logFile(): string {
    return this.#active.logFile;
  }

  override get running(): boolean {
    return this.#active.running;
  }

  override async start(): Promise<void> {
    await this.#cluster.resume();
    this.#active = (await this.#cluster.active()).node;
    Object.assign(this, { host: this.#active.host, dataFolder: this.#active.dataFolder });
    this.#linkData();
  }

  override async stop(signal?: NodeJS.Signals): Promise<number | null> {
    const codes = await Promise.all(this.#cluster.servers.map(({ node }) => node.stop(signal)));
    return codes.reduce((first, code) => (first === 0 ? code : first));
  }

  override signal(signal: NodeJS.Signals): void {
    for (const { node } of this.#cluster.servers) node.signal(signal);
  }

  /** Tests look for the data where a single node keeps it. */
  #linkData(): void {
    const link = join(this.folder, 'data');
    rmSync(link, { force: true });
    symlinkSync(this.dataFolder, link);
  }
}
