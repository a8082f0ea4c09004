/**
 * Obtains the token that authorizes a role change: that of -dr-token, else the caller's batch token if the server accepts it,
 * else one generated from key shares. It is obtained as late as possible, so that nobody enters a share for a plan that is
 * refused. The plan is the server's preview of the change. A hardened listener shows it only to a valid token, so there the token
 * is obtained earlier. A token in the environment does not show that anybody intends to promote a cluster, so using it needs a
 * confirmation.
 */
import type { Plan, Workflow } from '@holdfast/api/failover';
import { isKeyShare } from '@holdfast/server/seal/key-share';
import type { Client } from '../../../client/client.ts';
import { isStatusClosed } from '../../../client/dr-status.ts';
import { ApiError, TransportError } from '../../../client/errors.ts';
import { Failure, RequestError } from '../../../failure.ts';
import { checkName, isNameOf, promptForClusterName } from './cluster-name.ts';
import { ATTEMPT, generateOperationToken } from './generate-token.ts';
import { requestDr } from './responses.ts';
import { type DrTokenCall, isBatchToken } from './secret-flag.ts';

type RoleChangeCall = DrTokenCall & {
  readonly flags: {
    readonly yes: boolean;
    readonly cluster?: string;
    readonly 'dry-run'?: boolean;
    readonly 'key-link'?: boolean;
  };
};

export class RoleChangeToken {
  readonly #call: RoleChangeCall;
  readonly #workflow: Workflow;
  readonly #readFlag: () => Promise<string>;
  #reader: Client;
  #prepared: Promise<string> | undefined;
  #generated: string | undefined;
  /** The dry run that accepted the caller's own token. */
  #ownPlan: Plan | undefined;

  constructor(call: RoleChangeCall, client: Client, workflow: Workflow, readFlag: () => Promise<string>) {
    this.#call = call;
    this.#workflow = workflow;
    this.#readFlag = readFlag;
    this.#reader = client.forPreflight();
  }

  /** The client that may read the status, once `read` has succeeded. */
  get reader(): Client {
    return this.#reader;
  }

  /** Reads a status endpoint, if necessary with the token of the role change. */
  async read<T>(ask: (client: Client) => Promise<T>): Promise<T> {
    try {
      return await ask(this.#reader);
    } catch (error) {
      if (!isStatusClosed(error)) throw error;
      if ((await this.prepared()) === '') {
        // A new operation token replaces the previous one, and a dry run changes nothing.
        if (this.#call.flags['dry-run'] || !(await this.#hasCeremony())) throw error;
        this.#call.terminal.warn(
          'This listener shows the plan only to a valid token. Key shares can generate one.',
        );
      }
      this.#reader = this.#reader.with({ token: await this.#obtain() });
      return ask(this.#reader);
    }
  }

  /** Returns a token that is available without key shares; '' when they are needed. */
  prepared(): Promise<string> {
    this.#prepared ??= this.#readFlag().then((given) => given || this.#ownToken());
    return this.#prepared;
  }

  /**
   * Returns the token. `isConfirmed`: the operator has already agreed at a prompt. Throws Failure 1 if a required confirmation is
   * not given.
   */
  async get({ isConfirmed }: { readonly isConfirmed: boolean }): Promise<string> {
    const token = await this.#obtain();
    const plan = this.#ownPlan;
    const { yes, cluster } = this.#call.flags;
    // A rejoin promotes no cluster and discards no write.
    if (plan === undefined || isConfirmed || yes || this.#workflow === 'follow') return token;
    const answer = cluster || (await promptForClusterName(this.#call, plan));
    if (answer === '') {
      const flags = cluster === undefined ? '-yes' : `-cluster=${plan.cluster.cluster_name} or -yes`;
      throw new Failure(1, `Nothing has changed. In a script, confirm with ${flags}.`);
    }
    // A script may pipe key shares whatever its token is. They then authorize the change, so the server verifies them.
    if (!isNameOf(plan, answer) && isKeyShare(answer)) return this.#generate(answer);
    checkName(plan, answer);
    return token;
  }

  /** Deletes a generated token, which nobody else knows. A promotion has already deleted it. */
  async discard(): Promise<void> {
    if (this.#generated === undefined) return;
    await this.#reader
      .write('sys/replication/dr/secondary/operation-token/delete', { dr_operation_token: this.#generated })
      .catch(() => {});
  }

  async #obtain(): Promise<string> {
    return (await this.prepared()) || this.#generate();
  }

  async #generate(first?: string): Promise<string> {
    this.#generated ??= await generateOperationToken(this.#call, this.#reader, {
      byLink: this.#call.flags['key-link'],
      first,
    });
    return this.#generated;
  }

  async #ownToken(): Promise<string> {
    const { token } = this.#reader.settings;
    if (!isBatchToken(token) || this.#call.flags['key-link']) return '';
    try {
      this.#ownPlan = await requestDr<Plan>(this.#reader, this.#workflow, { dry_run: true });
      return token;
    } catch (error) {
      // Only a refusal, or a release without workflows, leads to key shares. Any other failure says nothing about the token.
      if (!(error instanceof RequestError) || error instanceof TransportError) throw error;
      if (error instanceof ApiError && ![400, 403, 404].includes(error.status)) throw error;
      if (error instanceof ApiError && error.status === 403)
        this.#call.terminal.warn(
          'Your batch token has expired, was revoked, or does not allow this operation.',
        );
      return '';
    }
  }

  /**
   * Whether this server can generate an operation token from key shares, which a primary cannot. A 403 counts as yes: the key
   * ceremony then explains itself that it needs a token.
   */
  #hasCeremony(): Promise<boolean> {
    return this.#reader.json('GET', ATTEMPT).then(
      () => true,
      (error: unknown) => error instanceof ApiError && error.status === 403,
    );
  }
}
