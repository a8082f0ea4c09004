/** A node, with the key shares and the token that its operator holds. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { type Answer, type AnyJson, type ApiOptions, successOf } from './api.ts';
import { type CliResult, expectExit, runCli } from './cli.ts';
import { type ClusterNode, until } from './node.ts';

type CliOptions = {
  readonly token?: string;
  readonly stdin?: string;
  readonly program?: 'holdfast' | 'vault';
  /** Further variables. */
  readonly env?: Readonly<Record<string, string>>;
};

export const KV = { type: 'kv', options: { version: '2' } };

const OPERATION = 'sys/replication/dr/secondary/generate-operation-token';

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

  /** The `data` of a successful read. */
  async read(path: string, token = this.rootToken): Promise<AnyJson> {
    return (await this.must('GET', path, undefined, { token })).data;
  }

  /** The HTTP status of a read. */
  async statusOf(path: string, token = this.rootToken): Promise<number> {
    return (await this.call('GET', path, undefined, { token })).status;
  }

  /** A login without a token. */
  tryLogin(path: string, body: object): Promise<Answer> {
    return this.call('POST', path, body, { token: '' });
  }

  /** Returns the `auth` of a successful login. */
  async logIn(path: string, body: object): Promise<AnyJson> {
    return (await this.must('POST', path, body, { token: '' })).auth;
  }

  /** Returns a child of the root token. */
  async createToken(request: object): Promise<string> {
    return (await this.must('POST', 'auth/token/create', request)).auth.client_token;
  }

  async putPolicy(name: string, policy: string): Promise<void> {
    await this.must('PUT', `sys/policies/acl/${name}`, { policy });
  }

  /** Enables the audit device `file`, and returns the path of its log. */
  async auditToFile(file_path = join(this.node.folder, 'audit.log')): Promise<string> {
    await this.must('PUT', 'sys/audit/file', { type: 'file', options: { file_path } });
    return file_path;
  }

  /** Mounts KV version 2 at `secret`, for `put` and `get`. */
  async mountSecrets(): Promise<void> {
    await this.must('POST', 'sys/mounts/secret', KV);
  }

  put(path: string, value: unknown): Promise<Answer> {
    return this.call('POST', `secret/data/${path}`, { data: { value } });
  }

  /** The value of a secret, or undefined if it does not exist. */
  async get(path: string, token = this.rootToken): Promise<unknown> {
    const answer = await this.call('GET', `secret/data/${path}`, undefined, { token });
    if (answer.status === 404) return undefined;
    assert.equal(answer.status, 200, answer.text);
    return answer.json.data.data.value;
  }

  /** Runs the CLI with the root token, unless `options.token` says otherwise. */
  cli(args: readonly string[], options: CliOptions = {}): Promise<CliResult> {
    const { token = this.rootToken, env, ...others } = options;
    return runCli(args, {
      env: { ...this.node.clientEnv(token === '' ? undefined : token), ...env },
      ...others,
    });
  }

  /** Runs a command that must succeed, and returns its standard output. */
  async command(...words: readonly string[]): Promise<string> {
    return expectExit(await this.cli(words)).stdout;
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

  sealStatus(): Promise<AnyJson> {
    return this.must('GET', 'sys/seal-status', undefined, { token: '' });
  }

  async becomesUnsealed(): Promise<void> {
    await until(`${this.node.name} is unsealed`, async () => !(await this.sealStatus()).sealed);
  }

  async drStatus(): Promise<AnyJson> {
    return (await this.must('GET', 'sys/replication/dr/status', undefined, { token: '' })).data;
  }

  /** Enables it as a DR primary unless it is one, and returns an activation token for `id`. */
  async activationToken(id: string, ttl?: string): Promise<string> {
    if ((await this.drStatus()).mode === 'disabled')
      await this.must('POST', 'sys/replication/dr/primary/enable', {});
    const request = { id, ...(ttl && { ttl }) };
    return (await this.must('POST', 'sys/replication/dr/primary/secondary-token', request)).wrap_info.token;
  }

  /** Generates a DR operation token with a quorum of its keys. A hardened listener also asks for `token`. */
  async operationToken(token = ''): Promise<string> {
    const open = { token, ...ownAddress(this) };
    const attempt = await this.must('PUT', `${OPERATION}/attempt`, {}, open);
    let answer = attempt;
    for (const key of this.keys.slice(0, this.threshold))
      answer = await this.must('PUT', `${OPERATION}/update`, { key, nonce: attempt.nonce }, open);
    assert.equal(answer.complete, true);
    return decodeModern(answer.encoded_token, attempt.otp);
  }

  /** Cancels the generation of an operation token, if one is in progress, as a caller without a token can. */
  async cancelOperationToken(): Promise<void> {
    await this.call('DELETE', `${OPERATION}/attempt`, undefined, { token: '' });
  }

  /** A request that only a DR operation token authorizes. */
  tryOperation(path: string, dr_operation_token: string, fields: object = {}): Promise<Answer> {
    return this.call('POST', path, { dr_operation_token, ...fields }, { token: '' });
  }

  /** Like `tryOperation`, and throws unless the status is 2xx. */
  operate(path: string, dr_operation_token: string, fields: object = {}): Promise<AnyJson> {
    return this.must('POST', path, { dr_operation_token, ...fields }, { token: '' });
  }

  /** Promotes this DR secondary, and waits until it serves as a primary. */
  async promote(token?: string, fields: object = {}): Promise<AnyJson> {
    const path = 'sys/replication/dr/secondary/promote';
    const answer = await this.operate(path, token ?? (await this.operationToken()), fields);
    await until(`${this.node.name} serves`, async () => {
      const health = await this.call('GET', 'sys/health', undefined, { token: '' });
      return health.status === 200 && health.json.replication_dr_mode === 'primary';
    });
    return answer;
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

/** XOR of the ASCII OTP with the unpadded base64 response (the form since Vault 0.11.2). */
export function decodeModern(encoded: string, otp: string): string {
  const bytes = Buffer.from(encoded, 'base64');
  return Buffer.from(bytes.map((byte, i) => byte ^ otp.charCodeAt(i))).toString('latin1');
}

let ceremonies = 0;

/**
 * Linux treats every address in 127/8 as local. Each key ceremony uses another one, because the server limits the attempts per
 * address.
 */
function ownAddress(site: Site): { readonly localAddress?: string } {
  if (process.platform !== 'linux' || !/^127\.(?:0\.0\.1$|10\.)/.test(site.node.host)) return {};
  ceremonies += 1;
  return { localAddress: `127.1.${(ceremonies >> 8) & 255}.${ceremonies & 255}` };
}
