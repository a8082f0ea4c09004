/** Finds the API path of a server's stranded sets, which differs between a primary and a DR secondary. */
import type { Client } from '../../../../client/client.ts';
import { DR_STATUS, drStatusIn } from '../../../../client/dr-status.ts';
import { ApiError } from '../../../../client/errors.ts';
import { Failure, RequestError } from '../../../../failure.ts';
import { type DrTokenCall, drTokenOf, isBatchToken } from '../secret-flag.ts';

export type StrandedClient = {
  readonly client: Client;
  /** API path of the list of sets. */
  readonly base: string;
  /** Returns the response. A refusal for lack of a DR operation token becomes a Failure that says what is missing. */
  withTokenHint<T>(response: Promise<T>): Promise<T>;
};

/** The roles in which nobody can log in, by the error that the server returns in each. */
const WITHOUT_LOGIN = [
  ['path disabled in replication DR secondary mode', 'is a DR secondary'],
  ['this cluster is fenced', 'was replaced by another primary'],
] as const;
const NOT_SECONDARY = 'Not a DR secondary.';

/** Connects, and chooses the API path by the cluster's role and the kind of token. */
export async function strandedClient(call: DrTokenCall): Promise<StrandedClient> {
  const token = await drTokenOf(call);
  const connected = await call.connect();
  const program = call.program;
  const client = token === '' ? connected : connected.with({ token });
  // A batch token is valid in every role, so the role decides the path.
  const isSecondary = isBatchToken(client.settings.token)
    ? ((await hasNoLogins(client)) ?? token !== '')
    : token !== '';
  return {
    client,
    base: `sys/replication/dr/${isSecondary ? 'secondary/' : ''}stranded`,
    async withTokenHint(response) {
      try {
        return await response;
      } catch (error) {
        if (!(error instanceof ApiError)) throw error;
        const { message } = error;
        const state = WITHOUT_LOGIN.find(([refusal]) => message.includes(refusal))?.[1];
        if (state !== undefined && token === '') {
          throw new Failure(
            2,
            `This server ${state}: pass a DR operation token with -dr-token.\nKey holders can generate one with "${program} operator dr token".`,
          );
        }
        if (error.message.includes(NOT_SECONDARY)) {
          throw new Failure(
            2,
            'This server is not a DR secondary: omit -dr-token and use a token with the sudo capability.',
          );
        }
        throw error;
      }
    },
  };
}

/**
 * Whether the cluster is a DR secondary or fenced, where nobody can log in. Undefined when the status is unreadable; the request
 * itself then reports why.
 */
async function hasNoLogins(client: Client): Promise<boolean | undefined> {
  try {
    const { mode, role } = drStatusIn(await client.forPreflight().read(DR_STATUS));
    return mode && (mode === 'secondary' || role === 'fenced');
  } catch (error) {
    if (error instanceof RequestError) return undefined;
    throw error;
  }
}
