/**
 * The I/O side of self-initialization, in which a new node initializes itself from the `initialize` blocks of its configuration.
 * It reads the environment variables and files that the blocks refer to (their sources), and polls the nodes of `retry_join` to
 * choose the founder: the one node that initializes the cluster.
 */
import { readFileSync } from 'node:fs';
import { messageOf } from '@holdfast/api/values';
import type { Env, Signal } from '@holdfast/core/base/env';
import { FailureLog } from '@holdfast/core/base/failure-log';
import { uuid } from '@holdfast/core/base/ids';
import { Fault } from '@holdfast/core/base/refusal';
import type { JoinTarget } from '@holdfast/core/model/ha/join-target';
import { assessRound, type Reply } from '@holdfast/core/node/self-init/founder';
import { selfInitialize } from '@holdfast/core/node/self-init/run';
import { checkedSources } from '@holdfast/core/node/self-init/steps';
import type { Sources } from '@holdfast/core/node/self-init/values';
import type { Vault } from '@holdfast/core/node/vault';
import { isUnfinished, UNFINISHED } from '@holdfast/core/storage/seal/self-init-marker';
import type { Environment } from './config/assemble.ts';
import type { ServerConfig } from './config/server-config.ts';

const ROUND_MS = 500;
const CALL_MS_MAX = 5000;
/** How long a start waits for another node of a shared storage to finish. */
const OTHER_NODE_MS_MAX = 60_000;

/**
 * Checks the configuration for a node without data, and throws if it cannot start, as with a missing secret (`unobeyed`).
 * Returns the sources if the node initializes itself immediately. One with `retry_join` may only join, and then needs none of
 * them.
 */
export function checkNewNode(config: ServerConfig, env: Env, environment: Environment): Sources | undefined {
  if (config.unobeyed !== undefined)
    throw new Fault(
      `a new node does not start with settings that it cannot use:\n${config.unobeyed.join('\n')}`,
    );
  return config.initialize && joinTargetsOf(config).length === 0
    ? sourcesOf(config, env, environment)
    : undefined;
}

/**
 * Resolves the environment variables and files that the `initialize` blocks refer to. Each file is read once, so that it can be a
 * pipe.
 */
export function sourcesOf({ initialize = [] }: ServerConfig, env: Env, environment: Environment): Sources {
  const files = new Map<string, string>();
  return checkedSources(initialize, env, {
    variable: (name) => environment[name],
    file(path) {
      return files.getOrInsertComputed(path, () => readFileSync(path, 'utf8'));
    },
  });
}

export class SelfInit {
  /**
   * What this node reports to the other nodes while they choose a founder: a random ID and, for a candidate only, `sees`, which
   * summarizes the nodes that it found in its last round. See `CoreConfig.selfInit`.
   */
  readonly shown: { readonly id: string; sees?: string };
  readonly #config: ServerConfig;
  readonly #env: Env;

  constructor(config: ServerConfig, env: Env) {
    this.#config = config;
    this.#env = env;
    const isNonVoter = config.storage.type === 'raft' && config.storage.raft.nonVoter;
    const isCandidate = config.initialize !== undefined && !isNonVoter && joinTargetsOf(config).length > 0;
    this.shown = { id: uuid(env.entropy), ...(isCandidate && { sees: '' }) };
  }

  /** Runs before the node serves clients. */
  async atStart(vault: Vault): Promise<void> {
    const { clock, timers } = this.#env;
    const { storage, initialize } = this.#config;
    const sources =
      vault.core.nodeState() === 'uninitialized' && checkNewNode(this.#config, this.#env, process.env);
    if (sources) await this.run(vault, sources);
    // Shared storage may be unreachable now. Skipping the check is safe: no node becomes active on storage whose initialization
    // is unfinished.
    if (storage.kind !== 'embedded' && initialize === undefined) return;
    const deadline = clock.monotonic() + (storage.kind === 'embedded' ? 0 : OTHER_NODE_MS_MAX);
    while (await isUnfinished(vault.core.barrier.ledger).catch(() => false)) {
      if (clock.monotonic() >= deadline) throw new Fault(UNFINISHED);
      await timers.sleep(ROUND_MS);
    }
  }

  /** Whether this Raft node may still become the founder of its cluster. */
  isCandidate(vault: Vault): boolean {
    return this.shown.sees !== undefined && vault.core.nodeState() === 'uninitialized';
  }

  /** Waits until this Raft node is the founder of its cluster. False once it has data, or is joining. */
  async isFounder(vault: Vault, signal: Signal): Promise<boolean> {
    const waiting = new FailureLog(this.#env.clock, this.#env.log.named('raft'));
    while (this.isCandidate(vault)) {
      const replies = await Promise.all(
        joinTargetsOf(this.#config).map((target) => fetchInitStatus(target, signal)),
      );
      const { sees, obstacle } = assessRound(this.shown.id, replies);
      this.shown.sees = sees;
      if (obstacle === undefined) return !signal.aborted;
      waiting.failed('info', 'self-initialization is waiting', obstacle);
      await this.#env.timers.sleep(ROUND_MS, signal);
    }
    return false;
  }

  run(vault: Vault, sources: Sources = sourcesOf(this.#config, this.#env, process.env)): Promise<void> {
    return selfInitialize(vault, this.shown.id, this.#config.initialize ?? [], sources);
  }
}

function joinTargetsOf({ storage }: ServerConfig): readonly JoinTarget[] {
  return storage.type === 'raft' ? storage.raft.retryJoin : [];
}

async function fetchInitStatus(target: JoinTarget, signal: Signal): Promise<Reply> {
  if (target.kind !== 'address')
    return {
      address: 'a node that "auto_join" misses',
      problem: 'list each node with "leader_api_addr", or run "operator init"',
    };
  const { address, tls } = target;
  const { call } = await import('./raft/join-calls.ts');
  return call({ address, tls, path: 'sys/init', timeoutMs: CALL_MS_MAX }, signal).then(
    ({ status, json }) => ({ address, json, problem: `status ${status}` }),
    (error: unknown) => ({ address, problem: messageOf(error) }),
  );
}
