/** The question before a command replaces data. Only the right answer or -yes continues (docs/decisions/0148-confirmations.md). */
import { pastedText } from '@holdfast/api/text';
import type { Client } from '../client/client.ts';
import type { BaseCall } from '../command.ts';
import { Failure, RequestError } from '../failure.ts';
import { flags } from '../flags/flag.ts';
import { textOf } from '../output/tree.ts';
import { wrap } from '../output/wrap.ts';
import { askForAnswer } from './hidden.ts';

export type ConfirmedCall = BaseCall & { readonly flags: { readonly yes: boolean } };

export type Question = {
  /** What is replaced, in sentences. */
  readonly effect: string;
  /** The whole cluster is at stake, so the user must type its name, if the server reports it. */
  readonly byName?: true;
  /** A dry run, shown first. */
  readonly preview?: string;
  /** Ends the prompt in place of "continue". */
  readonly verb?: string;
  /** Replaces the message after any other answer. */
  readonly declined?: string;
};

export const yesFlag = flags({
  yes: { kind: 'bool', usage: 'Do not ask for confirmation. It overrides no check.' },
});

/** Whether there is nothing to ask: with -yes, when the request is only printed, or without a terminal. */
export function isConfirmed(call: ConfirmedCall, client: Client | undefined): boolean {
  return needsNoAnswer(call, client) || !isAtTerminal(call);
}

/** Whether any standard stream is a terminal. A person may pipe a token in, or the output out. */
export function isAtTerminal({ host: { stdin, stdout, stderr } }: Pick<BaseCall, 'host'>): boolean {
  return [stdin, stdout, stderr].some(({ isTerminal }) => isTerminal);
}

/** Asks at a terminal. `client` is undefined for work without a server. Throws Failure 1 without the right answer. */
export async function confirm(
  call: ConfirmedCall,
  client: Client | undefined,
  question: Question,
): Promise<void> {
  if (!isConfirmed(call, client)) await confirmAnywhere(call, client, question);
}

/** For the commands that Vault has too. Vault never asks, so they do not ask under its name. */
export async function confirmUnlessVault(
  call: ConfirmedCall,
  client: Client | undefined,
  question: Question,
): Promise<void> {
  if (call.program !== 'vault') await confirm(call, client, question);
}

/** Like `confirm`, but also asks a script, on its standard input. */
export async function confirmAnywhere(
  call: ConfirmedCall,
  client: Client | undefined,
  { effect, byName, preview, verb = 'continue', declined }: Question,
): Promise<void> {
  if (needsNoAnswer(call, client)) return;
  const { host, terminal, nonInteractive } = call;
  const name = await clusterName(client);
  const expected = (byName && name) || 'yes';
  if (preview !== undefined) host.stderr.write(`${preview}\n\n`);
  if (client !== undefined) terminal.warn(targetText(client, name));
  terminal.warn(wrap(effect));
  const answer = nonInteractive ? '' : await askForAnswer(host, `Type "${expected}" to ${verb}: `);
  // The typed text stays out of the message: it may be a key share or a token.
  if (pastedText(answer).toLowerCase() !== expected.toLowerCase())
    throw new Failure(1, declined ?? `Nothing has changed. Confirm with "${expected}", or add -yes.`);
  // A load balancer or an address list may have moved to another cluster while the question was open.
  if (name !== '' && (await clusterName(client)) !== name)
    throw new Failure(
      1,
      `Nothing has changed: the server no longer answers as ${name}. Check the address and your token.`,
    );
}

function needsNoAnswer({ flags }: ConfirmedCall, client: Client | undefined): boolean {
  return flags.yes || client?.settings.generate !== undefined;
}

function targetText({ addressText, namespace }: Client, name: string): string {
  return `Cluster: ${name === '' ? addressText : `${name} (${addressText})`}${namespace && `, namespace ${namespace}`}`;
}

/** Returns the cluster's name; '' when unknown. A hardened listener shows the name only to a valid token, and spends no use of it. */
async function clusterName(client: Client | undefined): Promise<string> {
  try {
    return textOf(
      (await client?.forPreflight().inNamespace('').json('GET', 'sys/seal-status'))?.get('cluster_name'),
    );
  } catch (error) {
    if (error instanceof RequestError) return '';
    throw error;
  }
}
