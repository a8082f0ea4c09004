/**
 * The production shape: two sites of three hosts, from `deploy generate` and `deploy up`. The servers run from the content of the
 * release archive, as a user who is not root, on the generated files unchanged. HAProxy is in front, and no root token exists.
 * By default each host has a loopback address, so that the test process and a browser reach it. production/on-kubernetes.ts puts
 * sites into pods.
 */
import assert from 'node:assert/strict';
import { createPrivateKey, X509Certificate } from 'node:crypto';
import { chmodSync, mkdirSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { API_PORT, CLUSTER_PORT } from '../../server/src/config/address.ts';
import { LAYOUT, NODE_FILES } from '../../server/src/deploy/layout.ts';
import { startEtcd } from '../../server/src/storage/etcd/testing/etcd-cluster.ts';
import { needBundledEtcd, needRoot } from '../need.ts';
import { type Answer, type ApiOptions, callApi, successOf } from './api.ts';
import type { TlsFiles } from './certificates.ts';
import { type CliResult, runCli } from './cli.ts';
import { Cluster } from './cluster.ts';
import { eventually } from './eventually.ts';
import type { ClusterNode } from './node.ts';
import { freePort } from './ports.ts';
import { environmentOf, giveToUser, type Hosts, NAMESPACES } from './production/host.ts';
import { install } from './production/install.ts';
import { PodNode, type PodSite } from './production/pods.ts';
import type { BackupFault, ThirdSite } from './production/third-site.ts';
import { Site } from './site.ts';
import type { Cleanup } from './workspace.ts';

type End = () => Promise<void>;
type Ports = Readonly<Record<'api' | 'cluster' | 'metrics' | 'balancer' | 'witness', number>>;

export type ProductionOptions = {
  /** `frankfurt` and `dublin` by default. */
  readonly names?: readonly [string, string];
  /** `static` by default. */
  readonly seal?: 'static' | 'shamir' | { readonly stanza: string };
  /** Whether the description names a witness, which is a real etcd. */
  readonly witness?: boolean;
  /** `bin/holdfast` of another checkout, whose release the servers run. */
  readonly program?: string;
  /** The program that generates the deployment and brings it up; this tree's by default. */
  readonly cli?: string;
  /** Mount namespaces by default. */
  readonly hosts?: Hosts;
  /** Lines added to the description. */
  readonly description?: string;
  readonly network?: Network;
  /** The sites that run on Kubernetes, by name. They have no hosts in `network`. */
  readonly pods?: ReadonlyMap<string, PodSite>;
  /** It has the witness, and the backups, which are otherwise in a directory. */
  readonly thirdSite?: ThirdSite;
};

export type Network = {
  /** The addresses of each site. */
  readonly hosts: readonly (readonly string[])[];
  /** The address from which HAProxy connects. */
  readonly balancer: string;
  /** The address at which it listens; one of loopback by default. */
  readonly publicHost?: string;
  /** Called before the directories of `host` are created below `root`. Returns the command prefix that enters its network. */
  prepare(host: string, root: string): readonly string[];
};

export type CommandOptions = {
  /** The on-call token by default; `''` is none. */
  readonly token?: string;
  readonly stdin?: string;
};

const DESCRIPTION = 'deployment.hcl';
/** Six servers share one machine, where a command can take longer than the CLI's default of a minute. */
const CLIENT_TIMEOUT = '180s';
const LOG_LINES_MAX = 15;
const BALANCER_HOST = '127.10.0.1';
const WITNESS_HOST = '127.10.3.1';
/** The chart has fixed ports, and the test has a network of its own. */
const POD_PORTS: Ports = {
  api: API_PORT,
  cluster: CLUSTER_PORT,
  metrics: 8210,
  balancer: 8443,
  witness: 2379,
};
const LOOPBACK: Network = {
  hosts: [1, 2].map((site) => [1, 2, 3].map((node) => `127.10.${site}.${node}`)),
  // Every connection on loopback comes from there.
  balancer: '127.0.0.1',
  prepare: () => [],
};

/** A replicating pair behind its load balancer. */
export async function startProduction(t: Cleanup, options: ProductionOptions = {}): Promise<Deployment> {
  const deployment = await Deployment.create(t, options);
  await Promise.all(deployment.sites.map((site) => deployment.start(site)));
  await deployment.up();
  return deployment;
}

/** Whether the response is the primary's. The load balancer needs a few health checks to notice a change of roles. */
export function isServed({ status, text }: Answer): boolean {
  return ![502, 503, 504].includes(status) && !text.includes('DR secondary mode');
}

export class Deployment {
  /** The first primary, and its DR secondary. After `up`, their token is the administrator's. */
  readonly sites: readonly [Cluster, Cluster];
  /** Has the description and the generated files. */
  readonly folder: string;
  readonly backupDirectory: string;
  readonly caFile: string;
  readonly publicAddress: string;
  /** The installed program that runs the commands. */
  program: string;
  readonly #hosts: Hosts;
  readonly #root: string;
  readonly #ports: Ports;
  readonly #options: ProductionOptions;
  readonly #network: Network;
  readonly #ends: End[] = [];

  private constructor(ports: Ports, options: ProductionOptions) {
    const [first, second] = options.names ?? ['frankfurt', 'dublin'];
    this.sites = [new Cluster(first, []), new Cluster(second, [])];
    this.#root = mkdtempSync(join(tmpdir(), 'holdfast-production-'));
    this.program = options.cli ?? install();
    this.#hosts = options.hosts ?? NAMESPACES;
    this.#ports = ports;
    this.#options = options;
    this.#network = options.network ?? LOOPBACK;
    this.folder = join(this.#root, 'deployment');
    this.backupDirectory = join(this.#root, 'backups');
    this.caFile = join(this.folder, LAYOUT.ca);
    this.publicAddress = `https://${this.#network.publicHost ?? BALANCER_HOST}:${ports.balancer}`;
  }

  /** Generates the files and ships them to the hosts. Starts only the witness. */
  static async create(t: Cleanup, options: ProductionOptions = {}): Promise<Deployment> {
    needRoot('each host is a mount namespace');
    const ports = options.pods
      ? POD_PORTS
      : {
          api: await freePort(),
          cluster: await freePort(),
          metrics: await freePort(),
          balancer: await freePort(),
          witness: await freePort(),
        };
    const deployment = new Deployment(ports, options);
    t.after(() => deployment.#remove());
    await deployment.#prepare();
    return deployment;
  }

  get keys(): readonly string[] {
    return this.sites[0].keys;
  }

  get onCallToken(): string {
    return this.sites[0].onCallToken ?? '';
  }

  set onCallToken(token: string) {
    for (const site of this.sites) site.onCallToken = token;
  }

  /** The password of the user `admin`. */
  get adminPassword(): string {
    return this.#read(LAYOUT.administrator('admin'));
  }

  /** The backups, as `-from` takes them. */
  get backupLocation(): string {
    return this.#options.thirdSite?.backupLocation ?? this.backupDirectory;
  }

  /** Undefined for a site on hosts. */
  podsOf(site: Cluster): PodSite | undefined {
    return this.#options.pods?.get(site.name);
  }

  /** Starts the servers of one site. */
  async start(site: Cluster): Promise<void> {
    await Promise.all(site.servers.map(({ node }) => node.start()));
  }

  /** Starts HAProxy, runs `deploy up`, and logs the administrator in. */
  async up(): Promise<void> {
    this.#ends.push(await this.#hosts.startBalancer(join(this.folder, LAYOUT.haproxy)));
    await this.deploy('up');
    this.onCallToken = this.#read(LAYOUT.onCallToken);
    const token = await this.logIn();
    const { n, t } = (await this.call('GET', 'sys/seal-status')).json;
    const keys = Array.from({ length: n }, (_, at) => this.#read(LAYOUT.keyShare(at + 1)));
    for (const site of this.sites) site.use(keys, token, t);
  }

  /** Runs a command of `operator deploy` on the description, and returns its output. */
  async deploy(...args: readonly string[]): Promise<string> {
    const command = ['operator', 'deploy', ...args, DESCRIPTION];
    const { status, stdout, stderr } = await this.#run(command, {});
    assert.equal(
      status,
      0,
      `${command.join(' ')}:\n${stdout}${stderr}\n${status === 0 ? '' : await this.logs()}`,
    );
    return stdout;
  }

  /** Returns a token. Waits until the load balancer has found the primary. */
  async logIn(user = 'admin', password: string = this.adminPassword): Promise<string> {
    const path = `auth/userpass/login/${user}`;
    const answer = await eventually(() => this.call('POST', path, { password }), isServed);
    return successOf(path, answer).auth.client_token;
  }

  /** A call through the load balancer, without a token by default. */
  call(method: string, path: string, body?: unknown, options: Partial<ApiOptions> = {}): Promise<Answer> {
    return callApi({ address: this.publicAddress, caFile: this.caFile, ...options }, method, path, body);
  }

  /** Runs the installed CLI against a node or an address. It reaches a single pod through `kubectl port-forward`. */
  async cli(at: Site | string, args: readonly string[], options: CommandOptions = {}): Promise<CliResult> {
    const { token = this.onCallToken, stdin } = options;
    await using forwards = new AsyncDisposableStack();
    const addressOf = ({ node }: Site) =>
      node instanceof PodNode ? node.forward({ after: (end) => forwards.defer(end) }) : node.address;
    const env = {
      VAULT_ADDR: typeof at === 'string' ? at : await addressOf(at),
      VAULT_CACERT: typeof at === 'string' ? this.caFile : at.node.tls.caFile,
      VAULT_CLIENT_TIMEOUT: CLIENT_TIMEOUT,
      ...(token !== '' && { VAULT_TOKEN: token }),
    };
    return await this.#run(args, env, stdin);
  }

  /** The end of each server's log, without audit entries. */
  async logs(): Promise<string> {
    const nodes = this.sites.flatMap(({ name, servers }) => servers.map(({ node }) => ({ name, node })));
    const ends = nodes.map(async ({ name, node }) => {
      const lines = (await node.log()).split('\n').filter((line) => !line.startsWith('{'));
      return `== ${name}: ${node.name}\n${lines.slice(-LOG_LINES_MAX).join('\n')}\n`;
    });
    return (await Promise.all(ends)).join('');
  }

  /** Copies the generated files to a host. */
  ship({ node }: Site): Promise<void> {
    const folders = [LAYOUT.node(node.host), LAYOUT.nodeSecrets(node.host)];
    return this.#hosts.ship(
      node,
      folders.map((folder) => join(this.folder, folder)),
    );
  }

  /** Edits the description, and generates the files. */
  async redescribe(old: string | RegExp, text: string): Promise<void> {
    writeFileSync(join(this.folder, DESCRIPTION), this.#read(DESCRIPTION).replace(old, text));
    await this.deploy('generate');
  }

  /** Makes every backup fail. */
  async breakBackups(): Promise<BackupFault> {
    if (this.#options.thirdSite) return this.#options.thirdSite.stopBucket();
    const { mode } = statSync(this.backupDirectory);
    chmodSync(this.backupDirectory, 0o500);
    return { error: 'EACCES', repair: async () => chmodSync(this.backupDirectory, mode) };
  }

  /** Describes `host` in the place of `old`, generates the files, and returns its server, which has none yet. */
  async replace(old: Site, host: string): Promise<Site> {
    await this.redescribe(`"${old.node.host}"`, `"${host}"`);
    const server = new Site(this.#createNode(host)).useKeysOf(old);
    for (const site of this.sites) site.servers = site.servers.map((one) => (one === old ? server : one));
    return server;
  }

  /** Empties the data directory of a stopped server. */
  wipe({ node }: Site): void {
    assert.ok(!node.running, `${node.name} is running`);
    removeFolder(node.dataFolder);
    // The kubelet gives a volume to the pod's group.
    if (node instanceof PodNode) mkdirSync(node.dataFolder);
    else giveToUser(node.dataFolder);
  }

  async #prepare(): Promise<void> {
    chmodSync(this.#root, 0o755);
    mkdirSync(this.folder, { mode: 0o700 });
    const { thirdSite } = this.#options;
    const witness = thirdSite?.witness ?? (this.#options.witness ? await this.#startWitness() : '');
    writeFileSync(join(this.folder, DESCRIPTION), this.#describe(witness));
    await this.deploy('generate');
    await thirdSite?.start(this.#authority());
    for (const [at, site] of this.sites.entries()) {
      site.isHardened = true;
      const pods = await this.podsOf(site)?.install(
        this.folder,
        join(this.#root, site.name),
        this.#authority(),
      );
      for (const pod of pods ?? []) this.#ends.push(() => pod.retire());
      const nodes = pods ?? (this.#network.hosts[at] ?? []).map((host) => this.#createNode(host));
      site.servers = nodes.map((node) => new Site(node));
      if (pods === undefined) await Promise.all(site.servers.map((server) => this.ship(server)));
    }
  }

  #describe(witness: string): string {
    const { seal = 'static', description = '' } = this.#options;
    const { api, cluster, metrics } = this.#ports;
    const sites = this.sites.map((site, at) => {
      const nodes = this.podsOf(site)?.stanza ?? `hosts = ${JSON.stringify(this.#network.hosts[at])}`;
      return `site "${site.name}" {\n${nodes}\n}`;
    });
    const directory = `backup { to = "${this.#hosts.backupPath ?? this.backupDirectory}" }`;
    return `public_addr    = "${this.publicAddress}"
load_balancers = ["${this.#network.balancer}"]
ports { api = ${api}, cluster = ${cluster}, metrics = ${metrics} }
${typeof seal === 'string' ? `seal "${seal}" {}` : seal.stanza}
${sites.join('\n')}
${this.#options.thirdSite?.backup ?? directory}
${witness}
${description}
`;
  }

  /** Starts the witness, and returns its stanza. */
  async #startWitness(): Promise<string> {
    const address = `http://${WITNESS_HOST}:${this.#ports.witness}`;
    const etcd = await startEtcd(needBundledEtcd(), 1, [`--listen-client-urls=unix://client:0,${address}`]);
    this.#ends.push(() => etcd.stop());
    return `witness "etcd" { address = "${address}" }`;
  }

  #createNode(host: string): ClusterNode {
    const folder = join(this.#root, host);
    const { program } = this.#options;
    const node = this.#hosts.create(
      {
        name: host,
        host,
        folder,
        apiPort: this.#ports.api,
        clusterPort: this.#ports.cluster,
        dataFolder: join(folder, 'var/lib/holdfast'),
        tls: {
          caFile: this.caFile,
          certFile: join(folder, 'etc/holdfast', NODE_FILES.certificate),
          keyFile: join(folder, 'etc/holdfast', NODE_FILES.key),
          authority: this.#authority(),
        },
        launch: {
          prefix: this.#network.prepare(host, folder),
          program: program === undefined ? this.program : install(resolve(program, '../..')),
          // The server has to find the etcd of its installation.
          env: { ...environmentOf(this.#read(join(LAYOUT.node(host), NODE_FILES.unit))), HOLDFAST_ETCD: '' },
        },
      },
      this.backupDirectory,
    );
    this.#ends.push(() => node.retire());
    return node;
  }

  #authority(): TlsFiles['authority'] {
    return {
      certificate: new X509Certificate(this.#read(LAYOUT.ca)).raw,
      privateKey: createPrivateKey(this.#read(LAYOUT.caKey)).export({ type: 'pkcs8', format: 'der' }),
    };
  }

  #run(args: readonly string[], env: Readonly<Record<string, string>>, stdin = ''): Promise<CliResult> {
    return runCli(args, {
      env: { HOME: this.#root, ...this.#options.thirdSite?.variables, ...env },
      stdin,
      bin: dirname(this.program),
      cwd: this.folder,
    });
  }

  #read(path: string): string {
    return readFileSync(join(this.folder, path), 'utf8').trim();
  }

  async #remove(): Promise<void> {
    await Promise.all(this.#ends.map((end) => end()));
    removeFolder(this.#root);
  }
}

/** The etcd of a killed server may write for another moment. */
function removeFolder(folder: string): void {
  rmSync(folder, { recursive: true, force: true, maxRetries: 10 });
}
