/** A node, with the key shares and the token that its operator holds. */
import { type Answer, type AnyJson, type ApiOptions, successOf } from './api.ts';
import { type CliResult, runCli } from './cli.ts';
import { type ClusterNode, until } from './node.ts';

export class Site {
  readonly node: ClusterNode;
  /** Base64 unseal keys that open this site now: the primary's once it follows one. */
  keys: readonly string[] = [];
  /** An administrator's token where the root token was revoked. */
  rootToken = '';
  threshold = 0;

  constructor(node: ClusterNode) {
    this.node = node;
  }

  /** Takes the key shares and the token of a site that this one has joined, follows or was copied from. */
  useKeysOf({ keys, rootToken, threshold }: Site): this {
    return Object.assign(this, { keys, rootToken, threshold });
  }

  /** A call with the root token, unless `options.token` says otherwise (`''` sends none). */
  call(method: string, path: string, body?: unknown, options: Partial<ApiOptions> = {}): Promise<Answer> {
    const token = options.token ?? this.rootToken;
    const { token: _, ...others } = options;
    return this.node.call(method, path, body, { ...others, ...(token !== '' && { token }) });
  }

  /** Like `call`, and throws unless the status is 2xx. */
  async must(
    method: string,
    path: string,
    body?: unknown,
    options: Partial<ApiOptions> = {},
  ): Promise<AnyJson> {
    return successOf(`${method} ${path}`, await this.call(method, path, body, options));
  }

  cli(
    args: readonly string[],
    options: { token?: string; stdin?: string; program?: 'holdfast' | 'vault' } = {},
  ): Promise<CliResult> {
    const { token = this.rootToken, ...others } = options;
    return runCli(args, { env: this.node.clientEnv(token === '' ? undefined : token), ...others });
  }

  async unseal(keys: readonly string[] = this.keys): Promise<void> {
    for (const key of keys.slice(0, this.threshold))
      await this.must('PUT', 'sys/unseal', { key }, { token: '' });
  }

  async stop(signal?: 'SIGKILL'): Promise<void> {
    await this.node.stop(signal);
  }

  /** Starts and unseals the stopped node. */
  async resume(): Promise<void> {
    await this.node.start();
    await this.unseal();
  }

  async restart(signal?: 'SIGKILL'): Promise<void> {
    await this.node.stop(signal);
    await this.resume();
  }

  async drStatus(): Promise<AnyJson> {
    return (await this.must('GET', 'sys/replication/dr/status', undefined, { token: '' })).data;
  }
}

/** Sends a request, and retries after a 503: on a busy machine a node may briefly lose its database or its lease. */
export async function insist(site: Site, path: string, body: unknown, method = 'PUT'): Promise<AnyJson> {
  const taken = await until(`${site.node.name} takes ${path}`, async () => {
    const answer = await site.call(method, path, body);
    return answer.status !== 503 && answer;
  });
  return successOf(path, taken);
}
