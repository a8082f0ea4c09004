/**
 * Installs `on-call-failover`, the smaller on-call policy, and its token role. A deployment that was created by 0.4.0 gets them
 * from a later run of `operator deploy up`.
 */
import {
  ON_CALL_FAILOVER,
  ON_CALL_FAILOVER_POLICY,
  ON_CALL_FAILOVER_ROLE,
} from '@holdfast/api/operator-policies';
import { LAYOUT } from '@holdfast/server/deploy/layout';
import { Failure, RequestError } from '../../../../failure.ts';
import { passwordOf } from './access.ts';
import { lockDeployment, readOptional } from './files.ts';
import { allowing, reasonOf } from './requests.ts';
import type { Run } from './run.ts';

type Login = { readonly auth?: { readonly client_token?: string } | null };

export const FAILOVER_ROLE_PATH: string = `auth/token/roles/${ON_CALL_FAILOVER}`;

/** Returns the text of the policy. A directory that 0.4.0 has generated lacks the file. */
export function failoverPolicy(folder: string): string {
  return readOptional(folder, LAYOUT.policy(ON_CALL_FAILOVER)) ?? ON_CALL_FAILOVER_POLICY;
}

/**
 * Adds the policy and the role at the primary's active node, as the first administrator whose password is still in the directory.
 * A refused login is not repeated by later runs, which would lock that user out. Returns whether it has written anything; a
 * failure is a warning.
 */
export async function addFailoverRole(run: Run, address: string): Promise<boolean> {
  const { folder, description, send, call, isDryRun } = run.options;
  if (run.state.hasFailoverRole || isDryRun) return false;
  const warn = (reason: string) =>
    call.terminal.warn(
      `WARNING: The policy and the token role "${ON_CALL_FAILOVER}" were not installed: ${reason}. An administrator can add them, as the manual's page "The on-call token" describes.`,
    );
  let hasWritten = false;
  try {
    using _lock = lockDeployment(folder);
    const name = description.administrators.find((one) => passwordOf(run, one) !== '');
    if (name === undefined) throw new Failure(1, "the directory holds no administrator's password");
    const body = { password: passwordOf(run, name) };
    const login = await send<Login>({ address, path: `auth/userpass/login/${name}`, body }).catch(
      allowing(400, 403),
    );
    const token = login?.auth?.client_token;
    if (token) {
      const items = {
        [`sys/policies/acl/${ON_CALL_FAILOVER}`]: { policy: failoverPolicy(folder) },
        [FAILOVER_ROLE_PATH]: ON_CALL_FAILOVER_ROLE,
      };
      try {
        for (const [path, item] of Object.entries(items)) {
          if (await send({ address, path, token }).catch(allowing(404))) continue;
          await send({ address, path, token, body: item });
          hasWritten = true;
        }
      } finally {
        await send({ address, path: 'auth/token/revoke-self', token, body: {} });
      }
    } else warn(`"${name}" cannot log in with the password in ${run.pathOf(LAYOUT.administrator(name))}`);
    run.state.hasFailoverRole = true;
    run.save();
  } catch (error) {
    if (!(error instanceof Failure || error instanceof RequestError)) throw error;
    warn(error instanceof RequestError ? reasonOf(error) : error.message);
  }
  return hasWritten;
}
