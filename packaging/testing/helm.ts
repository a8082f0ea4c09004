/** Runs the pods of the Helm chart in the image, with the steps that HashiCorp's guides give to an operator. */
import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { POD_FOLDER } from '../../server/src/outside/pod-files.ts';
import { Lan } from '../../tests/chaos/namespaces.ts';
import { type Kubernetes, startKubernetes } from '../../tests/proof/platforms/kube-apiserver.ts';
import type { AnyJson } from '../../tools/cluster/api.ts';
import type { Cleanup } from '../../tools/cluster/builder.ts';
import { until } from '../../tools/cluster/node.ts';
import type { Chart, Container, Mode } from './helm-chart.ts';
import type { Image } from './image.ts';
import { Pod } from './pod.ts';

const PODS = ['vault-0', 'vault-1', 'vault-2'];
/** The address that vault-0 gets when it is scheduled again. */
const MOVED = 'moved';

export type Stage = {
  readonly t: Cleanup;
  readonly image: Image;
  readonly chart: Chart;
  readonly folder: string;
  readonly lan: Lan;
  readonly kubernetes: Kubernetes;
};

export async function helmStage(t: Cleanup, image: Image, chart: Chart, folder: string): Promise<Stage> {
  const lan = Lan.make(t, ['api', ...PODS, MOVED]);
  const kubernetes = await startKubernetes(t, lan.address('api'), lan.enter('api'));
  for (const name of PODS) await kubernetes.addPod({ name });
  return { t, image, chart, folder, lan, kubernetes };
}

export async function runDev(stage: Stage): Promise<void> {
  const server = await Server.start(stage, 'dev', 'vault-0');
  assert.equal(await server.readiness(), 0);
  await server.vault('kv put secret/app password=dev');
  await server.shell('wget -q -O - http://127.0.0.1:8200/v1/sys/health');
  await server.delete();
}

export async function runStandalone(stage: Stage): Promise<void> {
  const first = await Server.start(stage, 'standalone', 'vault-0');
  assert.equal(await first.readiness(), 2);
  await first.helmTest();
  const key = await first.initialize();
  assert.equal(await first.readiness(), 0);
  await first.delete();

  const second = await Server.start(stage, 'standalone', 'vault-0', MOVED);
  await second.vault(`operator unseal ${key}`);
  await second.hasSecret();
  await second.delete();
}

export async function runRaft(stage: Stage): Promise<void> {
  const [first, ...others] = await Promise.all(PODS.map((name) => Server.start(stage, 'raft', name)));
  assert.ok(first !== undefined);
  const key = await first.initialize();
  for (const server of others) {
    await server.answer('operator raft join http://vault-0.vault-internal:8200');
    await server.vault(`operator unseal ${key}`);
    await until(`${server.name} is ready`, async () => (await server.readiness()) === 0);
  }
  await first.hasVoters(3);
  await hasActive(stage, PODS);

  await first.delete();
  await hasActive(stage, ['vault-1', 'vault-2']);
  const moved = await Server.start(stage, 'raft', 'vault-0', MOVED);
  await moved.vault(`operator unseal ${key}`);
  await until('vault-0 is ready', async () => (await moved.readiness()) === 0);
  await moved.hasSecret();
  await moved.hasVoters(3);
  await hasActive(stage, PODS);
}

/** Waits until the service vault-active selects one pod, which is among `candidates`. */
async function hasActive({ kubernetes }: Stage, candidates: readonly string[]): Promise<void> {
  await until(`one of ${candidates} is labelled as active`, async () => {
    const labels = await Promise.all(PODS.map((name) => kubernetes.labelsOf(name)));
    const [active = '', second] = PODS.filter((_, at) => labels[at]?.['vault-active'] === 'true');
    return candidates.includes(active) && second === undefined;
  });
}

/** A pod of the chart's StatefulSet. Its data and its home, with the operator's token, outlast it. */
class Server {
  readonly name: string;
  readonly #pod: Pod;
  readonly #container: Container;

  private constructor(name: string, pod: Pod, container: Container) {
    this.name = name;
    this.#pod = pod;
    this.#container = container;
  }

  static async start(stage: Stage, mode: Mode, name: string, host = name): Promise<Server> {
    const { t, image, lan, kubernetes } = stage;
    const container = stage.chart(mode, { name, address: lan.address(host) });
    const own = (what: string) => join(stage.folder, mode, name, what);
    for (const folder of [own('config'), own('data/lost+found')]) mkdirSync(folder, { recursive: true });
    for (const [file, text] of Object.entries(container.config)) writeFileSync(own(`config/${file}`), text);
    await kubernetes.layAccount(own('account'));
    // All pods mount this one file, so each sees the new address.
    const hosts = join(stage.folder, 'hosts');
    const names = PODS.map(
      (pod) => `${lan.address(pod === name ? host : pod)} ${pod} ${pod}.vault-internal\n`,
    );
    writeFileSync(hosts, `127.0.0.1 localhost\n${names.join('')}`, { mode: 0o644 });
    const pod = new Pod(t, image, {
      ...{ name, hosts, enter: lan.enter(host), command: container.command },
      variables: { ...kubernetes.variables, ...container.variables },
      volumes: { '/vault/data': own('data'), '/home/vault': own('home') },
      readOnlyVolumes: { '/vault/config': own('config'), [POD_FOLDER]: own('account') },
    });
    await pod.start(/server started/);
    return new Server(name, pod, container);
  }

  shell(line: string): Promise<string> {
    return this.#must(['/bin/sh', '-c', line]);
  }

  vault(words: string): Promise<string> {
    return this.#must(['vault', ...words.split(' ')]);
  }

  /** The exit code of the probe. */
  async readiness(): Promise<number> {
    return (await this.#pod.exec(this.#container.readinessProbe)).code;
  }

  helmTest(): Promise<string> {
    return this.#must(this.#container.test);
  }

  /** Initializes, unseals, logs in and writes a secret. Returns the unseal key. */
  async initialize(): Promise<string> {
    const init = JSON.parse(await this.vault('operator init -key-shares=1 -key-threshold=1 -format=json'));
    const [key] = init.unseal_keys_hex;
    await this.vault(`operator unseal ${key}`);
    await this.vault(`login ${init.root_token}`);
    await this.vault('secrets enable -path=secret kv-v2');
    await this.vault('kv put secret/app password=kept');
    return key;
  }

  async hasSecret(): Promise<void> {
    assert.equal((await this.answer('kv get -field=password secret/app')).trim(), 'kept');
  }

  async hasVoters(count: number): Promise<void> {
    await until(`the cluster has ${count} voters`, async () => {
      const { data } = JSON.parse(await this.answer('operator raft list-peers -format=json'));
      return data.config.servers.filter(({ voter }: AnyJson) => voter).length === count;
    });
  }

  /** The hook alone has to end the server in good order: the shell of the container passes no signal on. */
  async delete(): Promise<void> {
    const { process } = this.#pod;
    // The end of the container may cut the hook off, so only its complaints count.
    assert.equal((await this.#pod.exec(this.#container.preStop)).stderr, '');
    await until(`${this.name} has stopped`, async () => process.exitCode !== null);
    assert.equal(process.exitCode, 0, process.output);
  }

  /** Repeats the command until it succeeds: an election may be under way. */
  answer(words: string): Promise<string> {
    return until(
      () => `vault ${words} succeeds:\n${this.#pod.process.output}`,
      () => this.vault(words).catch(() => false as const),
    );
  }

  async #must(command: readonly string[]): Promise<string> {
    const { code, stdout, stderr } = await this.#pod.exec(command);
    assert.equal(code, 0, `${command.join(' ')}: ${stderr}\n${this.#pod.process.output}`);
    return stdout;
  }
}
