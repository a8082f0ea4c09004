/** A site as a release of HashiCorp's Helm chart, which is installed and changed with the commands of docs/kubernetes.md. */
import { readFileSync, writeFileSync } from 'node:fs';
import { Agent } from 'node:https';
import { join } from 'node:path';
import { parse } from 'yaml';
import { API_PORT, CLUSTER_PORT } from '../../../server/src/config/address.ts';
import { HELM, LAYOUT, NODE_FILES } from '../../../server/src/deploy/layout.ts';
import { procFile, signalIfAlive } from '../../processes.ts';
import { type Answer, type AnyJson, type ApiOptions, callApi, UnavailableError } from '../api.ts';
import type { TlsFiles } from '../certificates.ts';
import { Daemon } from '../daemon.ts';
import { eventually } from '../eventually.ts';
import { type Kubernetes, podPath } from '../kubernetes/kubernetes.ts';
import { OUTSIDE } from '../kubernetes/outside.ts';
import { ClusterNode, until } from '../node.ts';
import type { Cleanup } from '../workspace.ts';

export type PodSiteOptions = {
  /** Also its namespace. */
  readonly name: string;
  /** The name of its load balancer in DNS, and the address behind it. */
  readonly host: string;
  readonly ip: string;
  readonly image: string;
};

const PODS = [0, 1, 2].map((ordinal) => `${HELM.release}-${ordinal}`);
const SERVICE = `${HELM.release}-active`;
/** A pod that has ended answers no connection, and refuses none. */
const POLL_TIMEOUT_MS = 2000;

export class PodSite {
  readonly kubernetes: Kubernetes;
  readonly name: string;
  readonly host: string;
  readonly address: string;
  /** The block of the description. */
  readonly stanza: string;
  /** The operator's own values below `server`. All pods share one small node. */
  readonly ownValues: Record<string, unknown> = {
    affinity: '',
    resources: { requests: { cpu: '100m', memory: '256Mi' } },
  };
  readonly #ip: string;
  #folder = '';
  #edit: Promise<void> | (() => Promise<void>) | undefined;

  constructor(kubernetes: Kubernetes, { name, host, ip, image }: PodSiteOptions) {
    this.kubernetes = kubernetes;
    this.name = name;
    this.host = host;
    this.address = `https://${host}:${API_PORT}`;
    this.stanza = `kubernetes {\naddress = "${host}"\nimage = "${image}"\nnamespace = "${name}"\n}`;
    this.#ip = ip;
  }

  /** `folder` has the generated files, and `root` gets the volumes. No pod runs before its `start`. */
  async install(folder: string, root: string, authority: TlsFiles['authority']): Promise<readonly PodNode[]> {
    this.#folder = folder;
    const tls = {
      caFile: join(folder, LAYOUT.ca),
      certFile: join(folder, LAYOUT.node(this.host), NODE_FILES.certificate),
      keyFile: join(folder, LAYOUT.nodeSecrets(this.host), NODE_FILES.key),
      authority,
    };
    const nodes = PODS.map((name) => new PodNode(this, name, join(root, name), tls));
    for (const { name, folder: own, disk } of nodes) {
      for (const volume of ['data', 'audit'])
        await this.kubernetes.addVolume(this.name, `${volume}-${name}`, join(own, volume), disk);
    }
    await this.apply();
    const status = { loadBalancer: { ingress: [{ ip: this.#ip }] } };
    const service = `/api/v1/namespaces/${this.name}/services/${SERVICE}/status`;
    await this.kubernetes.api.must('PATCH', service, { status });
    return nodes;
  }

  kubectl(...args: readonly string[]): Promise<string> {
    return this.kubernetes.kubectl([`--namespace=${this.name}`, ...args]);
  }

  /** Updates the secret with the certificate and the keys. */
  async applySecret(): Promise<void> {
    const files = [LAYOUT.node(this.host), LAYOUT.nodeSecrets(this.host)];
    const secret = await this.kubectl(
      ...['create', 'secret', 'generic', 'holdfast-files', '--dry-run=client', '--output=yaml'],
      ...files.map((path) => `--from-file=${join(this.#folder, path)}`),
    );
    await this.kubernetes.kubectl(['apply', '-f', '-'], secret);
  }

  /** Applies all generated files. */
  async apply(): Promise<void> {
    const { kubernetes } = this;
    const own = join(this.#folder, `own-${this.name}.yaml`);
    writeFileSync(own, JSON.stringify({ server: this.ownValues }));
    await this.applySecret();
    await this.kubectl('apply', '-f', join(this.#folder, LAYOUT.helmService(this.name)));
    const values = [this.#generatedValues, own].map((file) => `--values=${file}`);
    await kubernetes.helm(
      'upgrade',
      '--install',
      HELM.release,
      kubernetes.chart,
      `--namespace=${this.name}`,
      ...values,
    );
  }

  /** Edits the configuration of all pods, which get it when the next one starts. */
  reconfigure(old: string | RegExp, text: string): void {
    const { config } = parse(readFileSync(this.#generatedValues, 'utf8')).server.ha.raft;
    this.ownValues['ha'] = { raft: { config: config.replace(old, text) } };
    this.#edit = () => this.apply();
  }

  async applyEdit(): Promise<void> {
    if (typeof this.#edit === 'function') this.#edit = this.#edit();
    await this.#edit;
  }

  /** A call to the site's address, on a connection of its own. */
  call(method: string, path: string, body?: unknown, options: Partial<ApiOptions> = {}): Promise<Answer> {
    return callApi({ ...this.clientOf(this.#ip), ...options }, method, path, body);
  }

  /** Waits until the site's address leads to the active node, and returns it. */
  async reached(): Promise<string> {
    await eventually(
      () => this.call('GET', 'sys/leader', undefined, { timeoutMs: POLL_TIMEOUT_MS }),
      ({ json }) => json.is_self,
    );
    return this.address;
  }

  /** The pods that the site's address leads to. */
  async endpoints(): Promise<readonly string[]> {
    const slices = `/apis/discovery.k8s.io/v1/namespaces/${this.name}/endpointslices`;
    const selector = `labelSelector=kubernetes.io/service-name=${SERVICE}`;
    const { items } = await this.kubernetes.api.must('GET', `${slices}?${selector}`);
    return items
      .flatMap(({ endpoints }: AnyJson) => endpoints ?? [])
      .filter(({ conditions }: AnyJson) => conditions.ready)
      .map(({ targetRef }: AnyJson) => targetRef.name);
  }

  /** The options of a call to the service or a pod, which all have the certificate of the site's name. */
  clientOf(ip: string): ApiOptions {
    const caFile = join(this.#folder, LAYOUT.ca);
    const agent = new Agent({ ca: readFileSync(caFile), servername: this.host });
    return { address: `https://${ip}:${API_PORT}`, caFile, agent };
  }

  get #generatedValues(): string {
    return join(this.#folder, LAYOUT.helm(this.name));
  }
}

/** A pod of the StatefulSet, under its name. While it is stopped, its volumes are detached, so its successor cannot be scheduled. */
export class PodNode extends ClusterNode {
  readonly site: PodSite;
  readonly disk: string;
  #isStarted = false;
  /** That of the last pod that was stopped. */
  #lastLog = '';

  constructor(site: PodSite, name: string, folder: string, tls: TlsFiles) {
    const prefix = [...site.kubernetes.kubectlCommand, `--namespace=${site.name}`, 'exec', name, '--'];
    const host = `${name}.${HELM.release}-internal`;
    super({
      name,
      host,
      folder,
      tls,
      apiPort: API_PORT,
      clusterPort: CLUSTER_PORT,
      launch: { prefix, program: 'holdfast' },
    });
    this.site = site;
    this.disk = `${site.name}-${name}`;
  }

  override get address(): string {
    return this.site.address;
  }

  /** In the pod. */
  override get configFile(): string {
    return '/tmp/storageconfig.hcl';
  }

  override get running(): boolean {
    return this.#isStarted;
  }

  /** Undefined between two pods of this name. */
  pod(): Promise<AnyJson> {
    return this.site.kubernetes.pod(this.site.name, this.name);
  }

  override async log(): Promise<string> {
    const { status, text } = await this.site.kubernetes.api.call('GET', `${this.#path}/log`);
    return status === 200 ? text : this.#lastLog;
  }

  override reconfigure(old: string | RegExp, text: string): void {
    this.site.reconfigure(old, text);
  }

  override async start(): Promise<void> {
    await this.site.applyEdit();
    await this.site.kubernetes.setAttached(this.disk, true);
    this.#isStarted = true;
    await eventually(
      () => this.call('GET', 'sys/seal-status', undefined, { timeoutMs: POLL_TIMEOUT_MS }),
      ({ status }) => status === 200,
    ).catch(async (cause) => {
      throw new Error(`${await this.site.kubectl('describe', 'pod', this.name)}\n${await this.log()}`, {
        cause,
      });
    });
  }

  /** Deletes the pod. With SIGKILL its processes end first, as on a node that is lost. */
  override async stop(signal: NodeJS.Signals = 'SIGTERM'): Promise<null> {
    if (!this.#isStarted) return null;
    this.#isStarted = false;
    const { kubernetes } = this.site;
    const pod = await this.pod();
    const processes = signal === 'SIGKILL' ? this.#processesIn(pod) : [];
    // If they ended now, the kubelet could start them again.
    for (const pid of processes) signalIfAlive(pid, 'SIGSTOP');
    this.#lastLog = await this.log();
    await kubernetes.setAttached(this.disk, false);
    await kubernetes.api.call(
      'DELETE',
      `${this.#path}${signal === 'SIGKILL' ? '?gracePeriodSeconds=0' : ''}`,
    );
    for (const pid of processes) signalIfAlive(pid, 'SIGKILL');
    await until(`${this.name} has ended`, async () => {
      const successor = await this.pod();
      return successor?.metadata.uid !== pod?.metadata.uid && this.#processesIn(pod).length === 0;
    });
    return null;
  }

  override async retire(): Promise<void> {
    await this.stop('SIGKILL');
  }

  /** Stops the server with SIGSTOP. Its etcd and its container go on. */
  async hang(): Promise<void> {
    const isServer = (pid: number) => procFile(pid, 'comm') === 'vault\n';
    const server = this.#processesIn(await this.pod()).find(isServer);
    if (server === undefined) throw new Error(`${this.name} has no server`);
    process.kill(server, 'SIGSTOP');
  }

  /** Goes straight to the pod, which only the test can do. */
  override async call(
    method: string,
    path: string,
    body?: unknown,
    options: Partial<ApiOptions> = {},
  ): Promise<Answer> {
    const ip = (await this.pod())?.status.podIP;
    if (ip === undefined) throw new UnavailableError(`${this.name} has no address`);
    return callApi(
      { ...this.site.clientOf(ip), localAddress: OUTSIDE.observer, ...options },
      method,
      path,
      body,
    );
  }

  /** Runs `kubectl port-forward` until `t` ends, and returns the address. */
  async forward(t: Cleanup): Promise<string> {
    const { kubernetes, name } = this.site;
    const command = [
      ...kubernetes.kubectlCommand,
      `--namespace=${name}`,
      'port-forward',
      this.name,
      `:${API_PORT}`,
    ];
    const daemon = new Daemon(t, command);
    const listening = () => /127\.0\.0\.1:\d+(?= )/.exec(daemon.output)?.[0];
    await daemon.start(async () => listening());
    return `https://${listening()}`;
  }

  get #path(): string {
    return podPath(this.site.name, this.name);
  }

  #processesIn(pod: AnyJson): readonly number[] {
    const id = pod?.status.containerStatuses?.[0].containerID?.replace('containerd://', '');
    return id === undefined ? [] : this.site.kubernetes.worker.processesOf(id);
  }
}
