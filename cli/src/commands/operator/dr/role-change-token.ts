/**
 * The token of a role change: that of -dr-token, else the caller's batch token if the server accepts it, else one from key shares.
 * It is obtained as late as possible, so that nobody enters a share for a plan that is refused. A hardened listener needs it for the plan.
 */
import type { Workflow } from '@holdfast/api/failover';
import type { Client } from '../../../client/client.ts';
import { isStatusClosed } from '../../../client/dr-status.ts';
import { ApiError, TransportError } from '../../../client/errors.ts';
import { RequestError } from '../../../failure.ts';
import { askDr } from './answers.ts';
import { ATTEMPT, makeToken } from './make-token.ts';
import { type DrTokenCall, isBatchToken } from './secret-flag.ts';

type RoleChangeCall = DrTokenCall & {
  readonly flags: { readonly 'dry-run'?: boolean; readonly 'key-link'?: boolean };
};

export class RoleChangeToken {
  readonly #call: RoleChangeCall;
  readonly #workflow: Workflow;
  readonly #readFlag: () => Promise<string>;
  #reader: Client;
  #prepared: Promise<string> | undefined;
  #generated: string | undefined;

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
      this.#reader = this.#reader.with({ token: await this.get() });
      return ask(this.#reader);
    }
  }

  /** '' when key shares are needed. */
  prepared(): Promise<string> {
    this.#prepared ??= this.#readFlag().then((given) => given || this.#ownToken());
    return this.#prepared;
  }

  async get(): Promise<string> {
    const prepared = await this.prepared();
    if (prepared !== '') return prepared;
    this.#generated ??= await makeToken(this.#call, this.#reader, this.#call.flags['key-link']);
    return this.#generated;
  }

  /** Deletes a generated token, which nobody else knows. A promotion has already deleted it. */
  async discard(): Promise<void> {
    if (this.#generated === undefined) return;
    await this.#reader
      .write('sys/replication/dr/secondary/operation-token/delete', { dr_operation_token: this.#generated })
      .catch(() => {});
  }

  async #ownToken(): Promise<string> {
    const { token } = this.#reader.settings;
    if (!isBatchToken(token) || this.#call.flags['key-link']) return '';
    try {
      await askDr(this.#reader, this.#workflow, { dry_run: true });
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

  /** A primary generates no operation tokens. A ceremony that needs a token explains that itself. */
  #hasCeremony(): Promise<boolean> {
    return this.#reader.json('GET', ATTEMPT).then(
      () => true,
      (error: unknown) => error instanceof ApiError && error.status === 403,
    );
  }
}
