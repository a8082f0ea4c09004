/** The operator on call for a production deployment, who has the CLI and the on-call token, and can call the key holders. */
import assert from 'node:assert/strict';
import { type RunbookSection, runbookPath } from '@holdfast/api/manual';
import type { AnyJson } from '../../tools/cluster/api.ts';
import type { CliResult } from '../../tools/cluster/cli.ts';
import { Cluster, eventually } from '../../tools/cluster/cluster.ts';
import { type CommandOptions, type Deployment, startProduction } from '../../tools/cluster/production.ts';
import { insist, type Site } from '../../tools/cluster/site.ts';
import { TimeoutError } from '../../tools/retryable.ts';
import type { Cleanup } from '../acceptance/site.ts';
import { isOutage, poll } from './waiting.ts';
import { Writers } from './writers.ts';

/** A cluster stands for one of its standby nodes: an operator does not know which node is active. */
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

  static async start(t: Cleanup): Promise<OnCall> {
    const deployment = await startProduction(t, { witness: true, description: PATIENT });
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
    const server = at instanceof Cluster ? await standbyOf(at) : at;
    const result = await this.deployment.cli(server, command.split(' '), options);
    const output = result.stdout + result.stderr;
    // A busy machine may cause an election. The runner then repeats the file once, and reports it as flaky.
    if (result.status !== 0 && isOutage(output)) throw new TimeoutError(`holdfast ${command}:\n${output}`);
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
    const output = JSON.parse(await this.run(at, `${command} -format=json`, options));
    return output.data ?? output;
  }

  /** Repeats an idempotent command until it succeeds with this output. */
  async watch(at: Target, command: string, expected: RegExp): Promise<void> {
    await poll(async () => assert.match(await this.run(at, command), expected));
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
    return (await poll(() => cluster.operate('GET', 'sys/replication/dr/status'))).data;
  }

  /** A new cluster refuses the on-call token until it has the data of the deployment. */
  async acceptedBy(cluster: Cluster): Promise<void> {
    const options = { token: this.deployment.onCallToken };
    for (const server of cluster.servers)
      await eventually(() => server.must('GET', 'sys/storage/raft/autopilot/state', undefined, options));
  }

  swapRoles(): void {
    [this.primary, this.secondary] = [this.secondary, this.primary];
  }

  /** Waits until the secondary has every write that the primary has acknowledged so far. */
  async replicated(): Promise<void> {
    const { last_wal } = await this.status(this.primary);
    await poll(async () => {
      const status = await this.status(this.secondary);
      const isStreaming = status.state === 'stream-wals' && status.connection_state === 'ready';
      assert.ok(isStreaming && status.last_remote_wal >= last_wal, JSON.stringify(status));
    });
  }

  /** What has to hold before and after each procedure. Returns the number of acknowledged writes. */
  async assertProtected(): Promise<number> {
    await Promise.all([this.primary.healthy(), this.secondary.healthy()]);
    await this.writers.nextWrite();
    // This comes first, so that a timeout below cannot hide a loss.
    const count = await this.writers.assertNothingLost();
    await this.replicated();
    await poll(async () => {
      const { nodes, findings } = (await this.json(this.primary, 'operator dr doctor')).deployment;
      assert.equal(nodes.length, 6);
      assert.equal((await this.status(this.secondary)).verdict.can_take_over, true);
      // Readiness also warns of what a busy machine causes, such as lag or slow storage.
      assert.deepEqual(
        findings.filter(({ name, state }: AnyJson) => name !== 'readiness' || state !== 'warn'),
        [],
      );
    });
    return count;
  }
}

export async function standbyOf(cluster: Cluster): Promise<Site> {
  const active = await cluster.active();
  return cluster.servers.find((server) => server !== active) ?? assert.fail();
}
