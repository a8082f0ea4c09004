/** Requests the responses that `@holdfast/api/failover` declares, and prints what they have in common. */
import type { Check } from '@holdfast/api/failover';
import type { Client } from '../../../client/client.ts';
import { parseBody } from '../../../client/secret.ts';
import { RequestError } from '../../../failure.ts';
import { compactJson } from '../../../output/json.ts';
import { mapOf, type Tree } from '../../../output/tree.ts';
import { wrap } from '../../../output/wrap.ts';

/** Returns the `data` of a path below sys/replication/dr/. With a body, the request is a write. */
export async function requestDr<T>(client: Client, path: string, body?: Tree): Promise<T> {
  const at = `sys/replication/dr/${path}`;
  const answer = await (body === undefined ? client.request('GET', at) : client.request('PUT', at, { body }));
  const data = mapOf(parseBody(answer.body)).get('data') ?? null;
  if (data === null) throw new RequestError('data from server response is empty');
  return toPlain(data);
}

/** Converts a tree to plain JSON values. The caller names the type that the API declares for it. */
export function toPlain<T>(tree: Tree): T {
  return JSON.parse(compactJson(tree));
}

/** Wraps `text` with a hanging indent after `lead`. */
export function hangingIndent(lead: string, text: string): string {
  return lead + wrap(text, lead.length).slice(lead.length);
}

export function checksText(checks: readonly Check<string>[]): string {
  return checks
    .map(({ state, name, subject, reason, remedy }) =>
      hangingIndent(
        `  ${state.padEnd(6)}${name.padEnd(14)}`,
        `${subject && `${subject}: `}${reason} ${remedy}`,
      ),
    )
    .join('\n');
}
