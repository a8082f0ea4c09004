/** Helpers for all login methods: sending the login, and prompting for a missing secret. */
import type { Client } from '../../client/client.ts';
import type { Secret } from '../../client/secret.ts';
import type { BaseCall } from '../../command.ts';
import { RequestError } from '../../failure.ts';
import { askHidden } from '../../input/hidden.ts';
import type { Tree } from '../../output/tree.ts';

/** Sends a login request. Throws RequestError, also for an empty response. */
export async function logIn(client: Client, path: string, body: Tree): Promise<Secret> {
  const secret = await client.write(path, body);
  if (secret === undefined) throw new RequestError('empty response from credential provider');
  return secret;
}

/** Returns the `given` value of `name`, or prompts for it as `what`. Throws RequestError when no prompt is possible. */
export async function valueOrPrompt(
  call: BaseCall,
  name: string,
  given: string | undefined,
  what: string,
): Promise<string> {
  if (given) return given;
  if (call.nonInteractive) throw new RequestError(`'${name}' not supplied and refusing to pull from stdin`);
  return askHidden(call.host, {
    text: `${what} (will be hidden): `,
    to: 'stderr',
    what: `the ${name}`,
    instead: `If you want to pipe the value, give "${name}=-" as the argument to read from stdin.`,
  });
}
