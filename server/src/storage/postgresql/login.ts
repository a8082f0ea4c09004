/**
 * Logs in at a server, and enforces `require_auth` and `channel_binding`. The driver alone would accept any method that the
 * server requests.
 */
import type pg from 'pg';
import type { AuthMethod, DatabaseAddress } from '../../config/database-address.ts';
import { DatabaseProblem } from './problem.ts';

const WITH_BINDING = 'SCRAM-SHA-256-PLUS';

/** Connects `client`, whose `enableChannelBinding` must match the rules. No password is sent by a method that is not allowed. */
export async function logIn(client: pg.Client, rules: DatabaseAddress['auth']): Promise<void> {
  const { connection } = client;
  let refusal: DatabaseProblem | undefined;
  let exchange: 'none' | 'begun' | 'done' = 'none';
  const refuse = (why: string): void => {
    refusal ??= new DatabaseProblem('rejected', why);
    connection.stream.destroy();
  };
  const checkMethod = (method: AuthMethod, binds = false): void => {
    if (rules.bindsChannel && !binds)
      refuse('"channel_binding" is "require", and the server does not offer SCRAM authentication over TLS');
    if (!rules.methods.includes(method))
      refuse(`the server uses the authentication method "${method}", which "require_auth" does not allow`);
    exchange = method === 'scram-sha-256' ? 'begun' : 'done';
  };
  // These listeners run before the driver's own, which `connect` adds.
  connection.on('authenticationCleartextPassword', () => checkMethod('password'));
  connection.on('authenticationMD5Password', () => checkMethod('md5'));
  connection.on('authenticationSASL', ({ mechanisms }: { readonly mechanisms: readonly string[] }) =>
    checkMethod('scram-sha-256', mechanisms.includes(WITH_BINDING)),
  );
  // The driver checks the signature of the server in this message.
  connection.on('authenticationSASLFinal', () => {
    exchange = 'done';
  });
  connection.once('readyForQuery', () => {
    if (exchange === 'none') checkMethod('none');
    if (exchange === 'begun') refuse('the server did not complete SCRAM authentication');
  });
  await client.connect().catch((error: unknown) => {
    throw refusal ?? error;
  });
  if (refusal !== undefined) throw refusal;
}
