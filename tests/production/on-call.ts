/** The operator on call for a production deployment, who has the CLI and the on-call token, and can call the key holders. */
import assert from 'node:assert/strict';
import { type RunbookSection, runbookPath } from '@holdfast/api/manual';
import { type AnyJson, UnavailableError } from '../../tools/cluster/api.ts';
import type { Cleanup } from '../../tools/cluster/builder.ts';
import type { CliResult } from '../../tools/cluster/cli.ts';
import { Cluster } from '../../tools/cluster/cluster.ts';
import { eventually } from '../../tools/cluster/eventually.ts';
import {
  type CommandOptions,
  type Deployment,
  type ProductionOptions,
  startProduction,
} from '../../tools/cluster/production.ts';
import { settled } from '../../tools/cluster/settled.ts';
import { insist, type Site } from '../../tools/cluster/site.ts';
import { isOutage, untilOutput } from './waiting.ts';
import { Writers } from './writers.ts';

/** A cluster stands for one of its standby nodes, because an operator does not know which node is active. Pods have one address. */
type Target = Cluster | Site;

/** Up to nine nodes share one machine. At the default timing they would start elections that no procedure has caused. */
export const PATIENT = 'config { raft { performance_multiplier = 3 } }';

const APP_POLICY = 'path "+/data/*" { capabilities = ["create", "update", "read"] }';
const APP_PASSWORD = 'correct horse';

export class OnCall {
  readonly deployment: Deployment;
  readonly writers: Writers;
  /** The commands that have succeeded with the on-call token, or with the throwaway token of a new server. */
  readonly history: string[] = [];
  primary: Cluster;
  secondary: Cluster;

  private constructor(deployment: Deployment, writers: Writers) {
    this.deployment = deployment;
    this.writers = writers;
    [this.primary, this.secondary] = deployment.sites;
  }

  static async start(t: Cleanup, options: ProductionOptions = {}): Promise<OnCall> {
    return OnCall.of(t, await startProduction(t, { witness: true, description: PATIENT, ...options }));
  }

  /** Starts the application of a deployment that is up. */
  static async of(t: Cleanup, deployment: Deployment): Promise<OnCall> {
    const active = await deployment.sites[0].active();
    await insist(active, 'sys/mounts/apps', { type: 'kv-v2' });
    await insist(active, 'sys/policy/app', { policy: APP_POLICY });
    await insist(active, 'auth/userpass/users/app', { password: APP_PASSWORD, token_policies: 'app' });
    const writers = new Writers(deployment, await deployment.logIn('app', APP_PASSWORD), 'apps');
    t.after(() => writers.stop());
    writers.start();
    return new OnCall(deployment, writers);
  }

  /** A quorum of the key shares. */
  get shares(): readonly string[] {
    return this.primary.keys.slice(0, this.primary.threshold);
  }

  /** Returns a new token of the application. */
  logIn(): Promise<string> {
    return this.deployment.logIn('app', APP_PASSWORD);
  }

  /** Runs `holdfast COMMAND`, whose arguments contain no spaces. */
  async attempt(at: Target, command: string, options: CommandOptions = {}): Promise<CliResult> {
    const server = at instanceof Cluster ? await this.#entranceOf(at) : at;
    const result = await this.deployment.cli(server, command.split(' '), options);
    const output = result.stdout + result.stderr;
    // A caller may expect a refusal, and an outage must not pass for one.
    if (result.status !== 0 && isOutage(output))
      throw new UnavailableError(`holdfast ${command}:\n${output}`);
    return result;
  }

  /** The command has to succeed. Returns its output. */
  async run(at: Target, command: string, options: CommandOptions = {}): Promise<string> {
    const { status, stdout, stderr } = await this.attempt(at, command, options);
    assert.equal(status, 0, `holdfast ${command}:\n${stdout}${stderr}`);
    this.history.push(command);
    return stdout.trim();
  }

  /** For a command without positional arguments. Returns the data of its output. */
  async json(at: Target, command: string, options: CommandOptions = {}): Promise<AnyJson> {
    return dataOf(await this.run(at, `${command} -format=json`, options));
  }

  /** Repeats an idempotent command until it succeeds with this output. */
  async watch(at: Target, command: string, expected: RegExp): Promise<void> {
    await this.#repeat(at, command, (output) => expected.test(output));
  }

  /** Like `watch`, for the data of `json`. */
  async watchJson(at: Target, command: string, isExpected: (data: AnyJson) => boolean): Promise<void> {
    await this.#repeat(at, `${command} -format=json`, (output) => isExpected(dataOf(output)));
  }

  /** Waits until the status names this section of the runbook. */
  isSentTo(at: Target, section: RunbookSection): Promise<void> {
    return this.watch(at, 'operator dr status', new RegExp(`^Runbook: +\\S+${runbookPath(section)}$`, 'm'));
  }

  /** Has an administrator run a command on the primary. */
  async askAdministrator(command: string): Promise<string> {
    const output = await this.run(this.primary, command, { token: this.primary.token });
    this.history.pop();
    return output;
  }

  async status(cluster: Cluster): Promise<AnyJson> {
    return (await eventually(() => cluster.operate('GET', 'sys/replication/dr/status'))).data;
  }

  /** Waits until `cluster` accepts the on-call token. A new cluster refuses it until it has the data of the deployment. */
  async acceptedBy(cluster: Cluster): Promise<void> {
    const options = { token: this.deployment.onCallToken };
    for (const server of cluster.servers)
      await eventually(
        () => server.call('GET', 'sys/storage/raft/autopilot/state', undefined, options),
        ({ status }) => status === 200,
      );
  }

  swapRoles(): void {
    [this.primary, this.secondary] = [this.secondary, this.primary];
  }

  /** Checks what must hold before and after each procedure. Returns the number of acknowledged writes. */
  async assertProtected(): Promise<number> {
    await Promise.all([settled(this.primary), settled(this.secondary)]);
    await this.writers.nextWrite();
    // This comes first, so that a timeout below cannot hide a loss.
    const count = await this.writers.assertNothingLost();
    await settled(this.primary, this.secondary);
    // The doctor reports what the last heartbeats and checks have found.
    await this.watchJson(this.primary, 'operator dr doctor', ({ deployment: { nodes, findings } }) => {
      // Readiness also warns of what a busy machine causes, such as lag or slow storage.
      const isHarmless = ({ name, state }: AnyJson) => name === 'readiness' && state === 'warn';
      return nodes.length === 6 && findings.every(isHarmless);
    });
    await eventually(
      () => this.status(this.secondary),
      ({ verdict }) => verdict.can_take_over,
    );
    return count;
  }

  async #entranceOf(cluster: Cluster): Promise<Site | string> {
    const standby = await standbyOf(cluster);
    return this.deployment.podsOf(cluster)?.reached() ?? standby;
  }

  async #repeat(at: Target, command: string, isExpected: (output: string) => boolean): Promise<void> {
    await untilOutput(
      () => this.attempt(at, command),
      ({ status, stdout }) => status === 0 && isExpected(stdout.trim()),
    );
    this.history.push(command);
  }
}

function dataOf(output: string): AnyJson {
  const parsed = JSON.parse(output);
  return parsed.data ?? parsed;
}

export async function standbyOf(cluster: Cluster): Promise<Site> {
  const active = await cluster.active();
  return cluster.servers.find((server) => server !== active) ?? assert.fail();
}
