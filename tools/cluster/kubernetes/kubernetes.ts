/**
 * A Kubernetes cluster of one node, with its control plane, a kubelet, containerd, kube-proxy and CoreDNS. Its users take the place of
 * a cloud's controllers: they create the volumes, and give load balancers their addresses.
 */
import { spawn } from 'node:child_process';
import { mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { stringify } from 'yaml';
import {
  needCoreDns,
  needEtcd,
  needHelm,
  needKubectl,
  needKubernetes,
  needPrograms,
  needUnpacked,
  needVaultChart,
} from '../../need.ts';
import type { AnyJson } from '../api.ts';
import { expectExit, resultOf } from '../cli.ts';
import { Daemon } from '../daemon.ts';
import { until } from '../node.ts';
import { type Cleanup, Workspace } from '../workspace.ts';
import { ADMIN_TOKEN, type ApiServer, startApiServer } from './api-server.ts';
import { BUSYBOX, busyboxImage, type ImageFile } from './images.ts';
import { moveOutside, OUTSIDE } from './outside.ts';
import { layPodNetwork, POD_IPS } from './pod-network.ts';
import { needWorker, startWorker, WORKER_NAME, type Worker } from './worker.ts';

export type KubernetesOptions = {
  /** It creates these, and runs pods in no other. */
  readonly namespaces: readonly string[];
  readonly images: readonly ImageFile[];
  /** The address of each name that DNS knows, inside and outside of the cluster. */
  readonly names?: Readonly<Record<string, string>>;
};

type Programs = ReturnType<typeof needCluster>;

/** Installs the programs. Throws Needs if this machine cannot run a cluster, or lacks the chart. */
export function needCluster() {
  needWorker();
  const chart = needVaultChart();
  needPrograms('ip', 'nft');
  needEtcd();
  const { root: runtime } = needUnpacked('containerd', 'runc', 'containernetworking-plugins');
  const [kubectl, helm, coreDns] = [needKubectl(), needHelm(), needCoreDns()];
  return { chart, runtime, kubectl, helm, coreDns, servers: needKubernetes(), sandbox: busyboxImage() };
}

export class Kubernetes {
  readonly api: ApiServer;
  readonly worker: Worker;
  /** HashiCorp's Helm chart. */
  readonly chart: string;
  /** The command `kubectl`, as the administrator. */
  readonly kubectlCommand: readonly string[];
  readonly #workspace: Workspace;
  readonly #programs: Programs;
  readonly kubeconfig: string;

  private constructor(workspace: Workspace, programs: Programs, worker: Worker, api: ApiServer) {
    this.#workspace = workspace;
    this.#programs = programs;
    this.worker = worker;
    this.api = api;
    this.chart = programs.chart;
    const name = 'test';
    this.kubeconfig = this.#writeYaml('kubeconfig', {
      ...{ apiVersion: 'v1', kind: 'Config', 'current-context': name },
      contexts: [{ name, context: { cluster: name, user: name } }],
      clusters: [{ name, cluster: { server: api.server, 'certificate-authority': api.caFile } }],
      users: [{ name, user: { token: ADMIN_TOKEN } }],
    });
    const cache = `--cache-dir=${workspace.folder}/cache`;
    this.kubectlCommand = [programs.kubectl, `--kubeconfig=${this.kubeconfig}`, cache];
  }

  /** Moves this process into a network of its own: see outside.ts. */
  static async start(t: Cleanup, { namespaces, images, names = {} }: KubernetesOptions): Promise<Kubernetes> {
    const programs = needCluster();
    const workspace = new Workspace(t, 'kubernetes');
    await moveOutside(workspace, names);
    const worker = await startWorker(workspace);
    const kubernetes = new Kubernetes(workspace, programs, worker, await startApiServer(workspace, worker));
    await kubernetes.#startRuntime(namespaces, [programs.sandbox, ...images]);
    await kubernetes.#startComponents();
    for (const name of namespaces) await kubernetes.kubectl(['create', 'namespace', name]);
    return kubernetes;
  }

  /** Returns the output. The command has to succeed. */
  kubectl(args: readonly string[], stdin = ''): Promise<string> {
    return this.#run([...this.kubectlCommand, ...args], stdin);
  }

  helm(...args: readonly string[]): Promise<string> {
    return this.#run([this.#programs.helm, `--kubeconfig=${this.kubeconfig}`, ...args]);
  }

  async apply(...items: readonly object[]): Promise<void> {
    await this.kubectl(['apply', '-f', '-'], JSON.stringify({ apiVersion: 'v1', kind: 'List', items }));
  }

  /** Undefined if it does not exist. */
  async pod(namespace: string, name: string): Promise<AnyJson> {
    const { status, json } = await this.api.call('GET', podPath(namespace, name));
    return status === 200 ? json : undefined;
  }

  /** Creates the volume of a claim from `folder`. A pod that needs it can run only while `disk` is attached. */
  async addVolume(namespace: string, claim: string, folder: string, disk: string): Promise<void> {
    mkdirSync(folder, { recursive: true });
    const attached = { matchExpressions: [{ key: `disk/${disk}`, operator: 'Exists' }] };
    await this.api.must('POST', '/api/v1/persistentvolumes', {
      metadata: { name: `${namespace}-${claim}` },
      spec: {
        ...{ capacity: { storage: '20Gi' }, accessModes: ['ReadWriteOnce'], local: { path: folder } },
        claimRef: { namespace, name: claim },
        nodeAffinity: { required: { nodeSelectorTerms: [attached] } },
      },
    });
  }

  async setAttached(disk: string, isAttached: boolean): Promise<void> {
    const labels = { [`disk/${disk}`]: isAttached ? 'attached' : null };
    await this.api.must('PATCH', `/api/v1/nodes/${WORKER_NAME}`, { metadata: { labels } });
  }

  async #startRuntime(namespaces: readonly string[], images: readonly ImageFile[]): Promise<void> {
    const { folder } = this.#workspace;
    const cni = join(folder, 'cni');
    layPodNetwork(this.worker, cni, join(this.#programs.runtime, 'usr/lib/cni'), namespaces);
    const settings = `version = 2
disabled_plugins = ["io.containerd.internal.v1.opt", "io.containerd.snapshotter.v1.aufs"]
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "${BUSYBOX}"
disable_apparmor = true
restrict_oom_score_adj = true
cni = { bin_dir = "${cni}", conf_dir = "${cni}" }
`;
    const { enterAll } = this.worker;
    const ctr = (...args: readonly string[]) => this.#run([...enterAll, 'ctr', '-n', 'k8s.io', ...args]);
    const file = this.#workspace.write('containerd.toml', settings);
    await this.#daemon([...enterAll, 'containerd', `--config=${file}`]).start(() => ctr('version'));
    for (const image of images) await ctr('images', 'import', image.file);
  }

  async #startComponents(): Promise<void> {
    const { enter, enterAll, address } = this.worker;
    const { folder, caFile } = this.api;
    const { servers, coreDns } = this.#programs;
    const component = (prefix: readonly string[], name: string, ...flags: readonly string[]) =>
      this.#daemon([...prefix, join(servers, name), `--kubeconfig=${this.kubeconfig}`, ...flags]);
    const alone = ['--leader-elect=false', '--secure-port=0'];
    // A test may be unable to lower its OOM score, or to raise its limits.
    const oomScoreAdj = Number(readFileSync('/proc/self/oom_score_adj', 'utf8'));
    const settings = this.#writeYaml('kubelet.yaml', {
      ...{ apiVersion: 'kubelet.config.k8s.io/v1beta1', kind: 'KubeletConfiguration' },
      ...{ oomScoreAdj, maxOpenFiles: 0, protectKernelDefaults: true, makeIPTablesUtilChains: false },
      ...{ failSwapOn: false, failCgroupV1: false, volumePluginDir: `${folder}/plugins` },
      ...{ clusterDNS: [address], clusterDomain: 'cluster.local', resolvConf: '' },
      // A changed secret otherwise takes a minute to reach the pods.
      syncFrequency: '10s',
      // No registry could replace an image that it deletes.
      ...{ imageGCHighThresholdPercent: 100, evictionHard: { 'nodefs.available': '200Mi' } },
      authentication: { x509: { clientCAFile: caFile } },
      authorization: { mode: 'AlwaysAllow' },
    });
    // The TTL and the cache are those of kubeadm.
    const dns = `. {
bind ${address}
kubernetes cluster.local {
kubeconfig ${this.kubeconfig} test
ttl 30
}
forward . ${OUTSIDE.dns}
cache 30
}`;
    const proxy = ['--proxy-mode=nftables', `--cluster-cidr=${POD_IPS}`, '--conntrack-max-per-core=0'];
    const controllers = [`--root-ca-file=${caFile}`, `--flex-volume-plugin-dir=${folder}/plugins`];
    const daemons = [
      component(enter, 'kube-controller-manager', ...alone, ...controllers),
      component(enter, 'kube-scheduler', ...alone),
      component(enterAll, 'kubelet', `--config=${settings}`, `--node-ip=${address}`),
      component(enterAll, 'kube-proxy', ...proxy, `--oom-score-adj=${oomScoreAdj}`),
      this.#daemon([...enter, coreDns, '-conf', this.#workspace.write('cluster.coredns', dns)]),
    ];
    for (const daemon of daemons) await daemon.start();
    await until('the node takes pods', async () => {
      const stopped = daemons.find(({ exitCode }) => exitCode !== null);
      if (stopped) throw new Error(`a component of Kubernetes has stopped:\n${stopped.output}`);
      const { status, json } = await this.api.call('GET', `/api/v1/nodes/${WORKER_NAME}`);
      return status === 200 && json.spec.taints === undefined;
    });
  }

  #daemon(command: readonly string[]): Daemon {
    return new Daemon(this.#workspace, command, { env: this.#environment });
  }

  async #run([program = '', ...args]: readonly string[], stdin = ''): Promise<string> {
    const child = spawn(program, args, { env: this.#environment });
    child.stdin.on('error', () => undefined).end(stdin);
    return expectExit(await resultOf(child)).stdout;
  }

  get #environment(): Readonly<Record<string, string>> {
    const { runtime } = this.#programs;
    return {
      HOME: this.#workspace.folder,
      PATH: `${runtime}/usr/bin:${runtime}/usr/sbin:${process.env['PATH']}`,
    };
  }

  #writeYaml(name: string, content: object): string {
    return this.#workspace.write(name, stringify(content));
  }
}

export function podPath(namespace: string, name: string): string {
  return `/api/v1/namespaces/${namespace}/pods/${name}`;
}

export function isReady(pod: AnyJson): boolean {
  return pod?.status.conditions?.some(({ type, status }: AnyJson) => type === 'Ready' && status === 'True');
}
