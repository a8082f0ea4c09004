/** HashiCorp's Helm chart with its own defaults and our image, and the steps that HashiCorp's guides give to an operator. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import type { AnyJson } from '../../../tools/cluster/api.ts';
import { holdfastImage } from '../../../tools/cluster/kubernetes/images.ts';
import { isReady, Kubernetes, needCluster } from '../../../tools/cluster/kubernetes/kubernetes.ts';
import { until } from '../../../tools/cluster/node.ts';
import { Workspace } from '../../../tools/cluster/workspace.ts';

const MODES = { dev: runDev, standalone: runStandalone, raft: runRaft };
const PODS = ['vault-0', 'vault-1', 'vault-2'] as const;
const [FIRST] = PODS;

test('the chart runs the image', async (t) => {
  needCluster();
  const workspace = new Workspace(t, 'chart');
  const options = { namespaces: Object.keys(MODES), images: [holdfastImage()] };
  const kubernetes = await Kubernetes.start(workspace, options);
  for (const [mode, run] of Object.entries(MODES))
    await t.test(`in ${mode} mode`, () => run(new Release(kubernetes, mode, workspace.folder)));
});

async function runDev(release: Release): Promise<void> {
  await release.install([], 'server.dev.enabled=true');
  await release.becomesReady(FIRST);
  await release.vault(FIRST, 'kv put secret/app password=kept');
  await release.hasSecret(FIRST);
  const health = await release.exec(FIRST, 'wget', '-q', '-O', '-', 'http://127.0.0.1:8200/v1/sys/health');
  assert.equal(JSON.parse(health).sealed, false);
  await release.delete(FIRST);
  await release.helm('uninstall');
}

async function runStandalone(release: Release): Promise<void> {
  await release.install([FIRST]);
  await release.answers(FIRST);
  assert.ok(!isReady(await release.pod(FIRST)));
  await release.helm('test');
  const key = await release.initialize();
  await release.delete(FIRST);
  await release.unseal(FIRST, key);
  await release.hasSecret(FIRST);
  await release.helm('uninstall');
}

/** This mode has no `retry_join` and no `node_id`. A deleted pod returns with another address. */
async function runRaft(release: Release): Promise<void> {
  await release.install(PODS, 'server.ha.enabled=true', 'server.ha.raft.enabled=true', 'server.affinity=');
  const key = await release.initialize();
  for (const pod of PODS.slice(1)) {
    await release.answers(pod);
    await release.insist(pod, 'operator raft join http://vault-0.vault-internal:8200');
    await release.unseal(pod, key);
  }
  await release.hasVoters();
  await release.hasActive(PODS);

  await release.delete(FIRST);
  await release.hasActive(PODS.slice(1));
  await release.unseal(FIRST, key);
  await release.hasSecret(FIRST);
  await release.hasVoters();
  await release.hasActive(PODS);
}

class Release {
  readonly #kubernetes: Kubernetes;
  readonly #namespace: string;
  readonly #folder: string;
  #token = 'root';

  constructor(kubernetes: Kubernetes, namespace: string, folder: string) {
    this.#kubernetes = kubernetes;
    this.#namespace = namespace;
    this.#folder = folder;
  }

  /** `pods` get a volume. */
  async install(pods: readonly string[], ...values: readonly string[]): Promise<void> {
    for (const pod of pods) {
      const disk = `${this.#namespace}-${pod}`;
      await this.#kubernetes.addVolume(this.#namespace, `data-${pod}`, join(this.#folder, disk), disk);
      await this.#kubernetes.setAttached(disk, true);
    }
    const [repository, tag] = holdfastImage().name.split(':');
    const image = [`server.image.repository=${repository}`, `server.image.tag=${tag}`];
    // The injector has an image of HashiCorp's.
    const all = [...image, 'injector.enabled=false', ...values];
    await this.helm('install', this.#kubernetes.chart, ...all.map((value) => `--set=${value}`));
  }

  helm(command: string, ...args: readonly string[]): Promise<string> {
    return this.#kubernetes.helm(command, 'vault', `--namespace=${this.#namespace}`, ...args);
  }

  pod(name: string): Promise<AnyJson> {
    return this.#kubernetes.pod(this.#namespace, name);
  }

  exec(pod: string, ...command: readonly string[]): Promise<string> {
    return this.#kubectl('exec', pod, '--', ...command);
  }

  vault(pod: string, words: string): Promise<string> {
    return this.exec(pod, 'env', `VAULT_TOKEN=${this.#token}`, 'vault', ...words.split(' '));
  }

  /** Repeats the command until it succeeds: the pod may be starting, or an election under way. */
  insist(pod: string, words: string): Promise<string> {
    let failure: unknown;
    const note = (error: unknown) => {
      failure = error;
      return undefined;
    };
    return until(
      () => `vault ${words} succeeds in ${pod}: ${failure}`,
      () => this.vault(pod, words).catch(note),
    );
  }

  async answers(pod: string): Promise<void> {
    await this.insist(pod, 'read sys/seal-status');
  }

  async becomesReady(pod: string): Promise<void> {
    await until(`${pod} is ready`, async () => isReady(await this.pod(pod)));
  }

  async unseal(pod: string, key: string): Promise<void> {
    await this.answers(pod);
    await this.vault(pod, `operator unseal ${key}`);
    await this.becomesReady(pod);
  }

  /** Also writes a secret. Returns the unseal key. */
  async initialize(): Promise<string> {
    await this.answers(FIRST);
    const init = JSON.parse(
      await this.vault(FIRST, 'operator init -key-shares=1 -key-threshold=1 -format=json'),
    );
    this.#token = init.root_token;
    await this.unseal(FIRST, init.unseal_keys_hex[0]);
    await this.vault(FIRST, 'secrets enable -path=secret kv-v2');
    await this.vault(FIRST, 'kv put secret/app password=kept');
    return init.unseal_keys_hex[0];
  }

  async hasSecret(pod: string): Promise<void> {
    assert.equal((await this.insist(pod, 'kv get -field=password secret/app')).trim(), 'kept');
  }

  async hasVoters(): Promise<void> {
    await until('every pod is a voter', async () => {
      const { data } = JSON.parse(await this.insist(FIRST, 'operator raft list-peers -format=json'));
      return data.config.servers.filter(({ voter }: AnyJson) => voter).length === PODS.length;
    });
  }

  /** Waits until the service vault-active selects one pod, which is among `candidates`. */
  async hasActive(candidates: readonly string[]): Promise<void> {
    await until(`one of ${candidates} is labelled as active`, async () => {
      const names = await this.#kubectl('get', 'pods', '--selector=vault-active=true', '--output=name');
      return candidates.some((pod) => names.trim() === `pod/${pod}`);
    });
  }

  /** The chart's hook alone has to end the server in good order: the shell of the container passes no signal on. */
  async delete(pod: string): Promise<void> {
    // A finalizer keeps the pod, with the exit code of its container.
    const keep = (finalizers: readonly string[]) =>
      this.#kubectl(
        'patch',
        'pod',
        pod,
        '--type=merge',
        `--patch=${JSON.stringify({ metadata: { finalizers } })}`,
      );
    await keep(['holdfast.test/exit-code']);
    await this.#kubectl('delete', 'pod', pod, '--wait=false');
    const { exitCode } = await until(
      `${pod} has ended`,
      async () => (await this.pod(pod)).status.containerStatuses[0].state.terminated,
    );
    assert.equal(exitCode, 0);
    await keep([]);
  }

  #kubectl(...args: readonly string[]): Promise<string> {
    return this.#kubernetes.kubectl([`--namespace=${this.#namespace}`, ...args]);
  }
}
