/** `ssh -mode=otp`: gets a one-time password, runs ssh with it, and revokes it afterwards. */
import { existsSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { oneAddress } from '@holdfast/server/outside/dial';
import type { Client } from '../../client/client.ts';
import type { ExitCode } from '../../command.ts';
import { Failure, orFail, RequestError } from '../../failure.ts';
import { numberOf, textOf, textsOf } from '../../output/tree.ts';
import { printWritten } from '../write.ts';
import type { Destination } from './destination.ts';
import type { SshCall } from './flags.ts';
import { runSession, sshArguments } from './session.ts';

export async function loginByPassword(call: SshCall, { user, host, port }: Destination): Promise<ExitCode> {
  const { role, 'mount-point': mount } = call.flags;
  const ip = await addressOf(host);
  const client = await call.connect();
  const path = `${mount}/creds/${role || (await onlyRole(client, mount, ip))}`;
  const generating = orFail('failed to generate credential', client.write(path, { username: user, ip }));
  if (call.flags['no-exec']) return printWritten(call, path, generating);
  const secret = await generating;
  if (secret?.data === undefined) throw new Failure(2, 'the response contains no password');
  const words = sshArguments(
    call,
    port === undefined ? ['-p', String(numberOf(secret.data.get('port')))] : [],
  );
  try {
    return await withPassword(call, words, textOf(secret.data.get('key')));
  } finally {
    await client.write('sys/leases/revoke', { lease_id: secret.leaseId }).catch((error: unknown) => {
      if (!(error instanceof RequestError)) throw error;
      call.terminal.warn(
        `The lease ${secret.leaseId} could not be revoked. An unused password stays valid until the lease expires.`,
      );
    });
  }
}

function withPassword(
  { host: { env }, terminal }: SshCall,
  words: readonly string[],
  password: string,
): Promise<ExitCode> {
  if (env['PATH']?.split(delimiter).some((folder) => existsSync(join(folder, 'sshpass')))) {
    return runSession(['sshpass', '-e', ...words], { ...env, SSHPASS: password });
  }
  terminal.warn('Enter this password at the ssh prompt. Install "sshpass" to have it entered automatically.');
  terminal.output(`OTP for the session is: ${password}`);
  return runSession(words, env);
}

async function addressOf(host: string): Promise<string> {
  try {
    return await oneAddress(host);
  } catch {
    throw new Failure(1, `Error resolving the ssh hostname: "${host}" has no address`);
  }
}

async function onlyRole(client: Client, mount: string, ip: string): Promise<string> {
  const found = await orFail(
    `failed to find a role for ${ip}`,
    client.forPreflight().write(`${mount}/lookup`, { ip }),
  );
  const [role, ...others] = textsOf(found?.data?.get('roles'));
  if (role === undefined) throw new Failure(1, `No role issues passwords for ${ip}.`);
  if (others.length > 0)
    throw new Failure(1, `Several roles match ${ip}. Choose one with -role: ${[role, ...others].join(', ')}`);
  return role;
}
