/** The steps of `operator deploy up` that set up audit devices, logins and tokens on the primary. Each function is idempotent. */
import { randomBytes } from 'node:crypto';
import { ADMIN, ON_CALL, ON_CALL_ROLE, ON_CALL_TTL } from '@holdfast/api/operator-policies';
import { LAYOUT } from '@holdfast/server/deploy/layout';
import { Failure } from '../../../../failure.ts';
import type { Cluster } from './cluster.ts';
import { readOptional, writeSecret } from './files.ts';
import { allowing, Pending } from './requests.ts';
import type { Run } from './run.ts';

type Login = {
  readonly auth: { readonly client_token: string };
  readonly warnings?: readonly string[] | null;
};

const PASSWORD_BYTES = 20;
const LOGIN_TTL = '8h';

export async function enableAudit(primary: Cluster): Promise<void> {
  for (const file_path of primary.run.options.description.auditFiles) {
    const devices = await primary.read<Record<string, { options: { file_path?: string } }>>('sys/audit');
    if (Object.values(devices).some(({ options }) => options.file_path === file_path)) continue;
    let name = file_path === 'stdout' ? 'stdout' : 'file';
    for (let number = 2; `${name}/` in devices; number += 1) name = `file-${number}`;
    await primary.send(`sys/audit/${name}`, { type: 'file', options: { file_path } });
  }
}

/**
 * Creates a userpass login for each administrator, and tests it. A password file that exists is used, and the password of a user
 * who exists is never changed.
 */
export async function createAdministrators(primary: Cluster): Promise<void> {
  const { run } = primary;
  if (!('userpass/' in (await primary.read<object>('sys/auth'))))
    await primary.send('sys/auth/userpass', { type: 'userpass' });
  for (const name of run.options.description.administrators) {
    const path = `auth/userpass/users/${name}`;
    if (!(await primary.read(path).catch(allowing(404)))) {
      const password = passwordOf(run, name) || randomBytes(PASSWORD_BYTES).toString('hex');
      writeSecret(run.options.folder, LAYOUT.administrator(name), password);
      await primary.send(path, { password, token_policies: [ADMIN], token_ttl: LOGIN_TTL });
    }
    await checkLogin(primary, name);
  }
}

/** Creates the on-call token and its role, and writes the token to the deployment directory, unless a valid one exists. */
export async function createOnCallToken(primary: Cluster): Promise<void> {
  const token = onCallToken(primary.run);
  if (token !== '' && (await primary.send('auth/token/lookup', { token }).catch(allowing(400, 403)))) return;
  const role = `auth/token/roles/${ON_CALL}`;
  if (!(await primary.read(role).catch(allowing(404)))) await primary.send(role, ON_CALL_ROLE);
  const { auth, warnings } = await primary.send<Login>(`auth/token/create/${ON_CALL}`, {
    ttl: ON_CALL_TTL,
    display_name: `${ON_CALL}-${onCallHolder(primary.run)}`,
  });
  writeSecret(primary.run.options.folder, LAYOUT.onCallToken, auth.client_token);
  // A `max_lease_ttl` may have shortened the token's TTL.
  for (const text of warnings ?? [])
    primary.run.options.call.terminal.warn(`WARNING: The on-call token: ${text}`);
}

export async function checkOnCallToken(primary: Cluster): Promise<void> {
  const { run } = primary;
  if (await primary.read('auth/token/lookup-self', onCallToken(run)).catch(allowing(400, 403))) return;
  throw new Failure(
    2,
    `${run.pathOf(LAYOUT.onCallToken)} must hold a valid on-call token, to check the replication.`,
  );
}

export async function revokeRootToken(primary: Cluster): Promise<void> {
  await primary.send('auth/token/revoke-self', {}).catch(allowing(403));
  if (await primary.read('auth/token/lookup-self').catch(allowing(403)))
    throw new Pending('the root token is still valid');
}

/**
 * Returns the on-call token of this run: the one obtained for a rebuild, or else the one in the deployment directory; '' without
 * either.
 */
export function onCallToken({ options, tokens }: Run): string {
  return tokens?.onCall ?? readOptional(options.folder, LAYOUT.onCallToken)?.trim() ?? '';
}

function onCallHolder({ options }: Run): string {
  return options.onCallHolder ?? options.description.administrators[0] ?? ADMIN;
}

/** Reads an administrator's password from the deployment directory; '' if the file is missing. */
export function passwordOf({ options }: Run, name: string): string {
  return readOptional(options.folder, LAYOUT.administrator(name))?.replace(/\r?\n$/, '') ?? '';
}

/** Logs in, and returns the token. Undefined for a wrong password, and for a login that needs a second factor. */
export async function logIn(primary: Cluster, name: string, password: string): Promise<string | undefined> {
  if (password === '') return undefined;
  const login = await primary
    .send<Login>(`auth/userpass/login/${name}`, { password }, '')
    .catch(allowing(400, 403));
  return login?.auth.client_token || undefined;
}

/**
 * Checks that the administrator can log in and write policies. Once the root token is revoked, nobody else could repair a mistake
 * in them.
 */
async function checkLogin(primary: Cluster, name: string): Promise<void> {
  const { run } = primary;
  const token = await logIn(primary, name, passwordOf(run, name));
  if (!token)
    throw new Failure(
      2,
      `"${name}" cannot log in with the password in ${run.pathOf(LAYOUT.administrator(name))}.`,
    );
  const path = `sys/policies/acl/${ADMIN}`;
  const { data } = await primary.send<{ data: { capabilities: string[] } }>('sys/capabilities', {
    token,
    paths: [path],
  });
  await primary.send('auth/token/revoke', { token });
  if (!data.capabilities.includes('update'))
    throw new Failure(
      2,
      `"${name}" could not replace the root token: ${run.pathOf(LAYOUT.policy(ADMIN))} must allow "update" on ${path}.`,
    );
}
