/** One node of a run. Every response and log line passes through here, so that no 500 or error goes unnoticed. */
import assert from 'node:assert/strict';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import type { Agent } from 'node:https';
import { setTimeout as pause } from 'node:timers/promises';
import { type Answer, type AnyJson, type ApiOptions, keptAlive, successOf } from '../../tools/cluster/api.ts';
import { POLL_MS } from '../../tools/cluster/eventually.ts';
import { type ClusterNode, until } from '../../tools/cluster/node.ts';
import { Site } from '../../tools/cluster/site.ts';

const WAIT_MS_MAX = 90_000;

/** Unless a step explains it, a warning of damage is a failure even if the server repairs it. */
const ALARM = /\[ERROR\]|\[WARN\].*(?:damaged|corrupt|being rebuilt)/;

export class Server extends Site {
  /** Whether it runs a release. The faults of a release cannot be fixed, so its errors do not count. */
  isReleased = false;
  /** `CLUSTER-NUMBER`, with which its errors begin. */
  label: string = this.node.name;
  /** The address of its listener with `chroot_namespace`. */
  readonly chrootAddress: string | undefined;
  readonly #agent: Agent;
  readonly #config: string;
  readonly #errors: string[] = [];
  #logBytes = 0;

  constructor(node: ClusterNode, chrootAddress?: string) {
    super(node);
    this.chrootAddress = chrootAddress;
    this.#agent = keptAlive(node.tls.caFile);
    this.#config = readFileSync(node.configFile, 'utf8');
  }

  override async call(
    method: string,
    path: string,
    body?: unknown,
    options: Partial<ApiOptions> = {},
  ): Promise<Answer> {
    const answer = await super.call(method, path, body, { agent: this.#agent, ...options });
    if (answer.status === 500 && !this.isReleased)
      this.#errors.push(`${method} ${path}: 500 ${answer.text.trim()}`);
    return answer;
  }

  /** Calls again while the cluster is unavailable, as during an election on a busy machine. */
  async insist(
    method: string,
    path: string,
    body?: unknown,
    options: Partial<ApiOptions> = {},
  ): Promise<Answer> {
    // After a 502 the request may have run. The model allows a client's write to run twice.
    const mayRepeat = method === 'GET' || !path.includes('sys/') || /merkle-check|reindex|rotate/.test(path);
    let last = '';
    const once = async () => {
      const answer = await this.call(method, path, body, options);
      last = `${this.node.name}: ${method} ${path}: ${answer.status} ${answer.text}`;
      const isPassing = [307, 503].includes(answer.status) || (answer.status === 502 && mayRepeat);
      return isPassing ? pause(POLL_MS, undefined) : answer;
    };
    return until(() => last, once, WAIT_MS_MAX);
  }

  override async must(
    method: string,
    path: string,
    body?: unknown,
    options: Partial<ApiOptions> = {},
  ): Promise<AnyJson> {
    return successOf(`${this.node.name}: ${method} ${path}`, await this.insist(method, path, body, options));
  }

  /** Writes the configuration of the next start. */
  configure(stanzas: string, raftSetting: string): void {
    writeFileSync(
      this.node.configFile,
      this.#config.replace('storage "raft" {', `$&\n${raftSetting}`) + stanzas,
    );
  }

  override async stop(signal: 'SIGTERM' | 'SIGKILL' = 'SIGTERM'): Promise<void> {
    assert.ok(this.node.running, `${this.node.name} has exited by itself`);
    const hung = setTimeout(() => void this.node.retire(), WAIT_MS_MAX);
    const code = await this.node.stop(signal);
    clearTimeout(hung);
    this.#agent.destroy();
    this.#readLog();
    assert.ok(
      signal === 'SIGKILL' || code === 0,
      `${this.node.name} did not stop cleanly: exit code ${code}`,
    );
  }

  /** Empties the disk of the stopped node. */
  wipe(): Promise<void> {
    return rm(this.node.dataFolder, { recursive: true });
  }

  /** The 500s and alarming log lines since the last call. */
  takeErrors(): readonly string[] {
    this.#readLog();
    return this.#errors.splice(0).map((error) => `${this.label}: ${error}`);
  }

  #readLog(): void {
    if (!existsSync(this.node.logFile)) return;
    const log = readFileSync(this.node.logFile);
    const end = log.lastIndexOf('\n') + 1;
    const lines = log.toString('utf8', this.#logBytes, end).split('\n');
    this.#logBytes = end;
    if (!this.isReleased) this.#errors.push(...lines.filter((line) => ALARM.test(line)));
  }
}
