/**
 * The guided task that sets up and tests an AppRole login for an application. `propose` fills in the form's defaults, `check`
 * validates them, and the plan lists the API writes. A step's `existing` says how to detect that its item exists, and what
 * replacing it would do.
 */
import {
  approleLogin,
  approleRole,
  approleRoleId,
  approleSecretId,
  approleSecretIdDestroy,
} from '@holdfast/api/endpoints/approle';
import { tokenRevokeSelf } from '@holdfast/api/endpoints/auth-token';
import { kvV1Secret } from '@holdfast/api/endpoints/kv-v1';
import { kvV2Data, kvV2Metadata } from '@holdfast/api/endpoints/kv-v2';
import { sysPoliciesAclName } from '@holdfast/api/endpoints/sys-policies';
import { call } from '../../api/call.ts';
import { authMountRoute, entryRoute, folderRoute, policyRoute, secretRoute } from '../../route-paths.ts';
import { dataPath, type Folder, folderPolicy } from './application-policy.ts';
import { checkFolder, checkMount, checkName, durationLabel, usualPath } from './input.ts';
import { type Action, inMount, type Mounts, mountAt, mounting, type Plan, presenceOf } from './plan.ts';
import type { Start } from './task-page.tsx';
import type { TaskSetup } from './use-task.ts';

export type ApplicationValues = Readonly<
  Record<'name' | 'mount' | 'folder' | 'access' | 'secret' | 'auth' | 'ttl' | 'secretIdTtl', string>
>;

export type Login = { readonly role_id: string; readonly secret_id: string };

const TOKEN_MAX_TTL = '24h';
const BUILT_IN_POLICIES = ['root', 'default', 'response-wrapping', 'control-group'];
const EXAMPLE = { example: 'Replace this with a real secret.' };

export function applicationTask({ mounts, wanted }: Start): TaskSetup<ApplicationValues, Login> {
  return {
    propose: ({ name = 'my-app', ...typed }) => ({
      // The server lowercases the names of policies and roles.
      name: name.toLowerCase(),
      mount: wanted ?? usualPath(mounts.secret, 'kv', 'secret'),
      folder: name.toLowerCase(),
      access: 'readonly',
      secret: 'config',
      auth: usualPath(mounts.auth, 'approle'),
      ttl: '1h',
      secretIdTtl: '0',
      ...typed,
    }),
    check: ({ name, mount, folder, secret, auth }) => ({
      name: BUILT_IN_POLICIES.includes(name) ? 'This is the name of a built-in policy.' : checkName(name),
      mount: checkMount(mounts.secret, mount, 'kv'),
      folder: checkFolder(folder),
      secret: checkName(secret),
      auth: checkMount(mounts.auth, auth, 'approle'),
    }),
    plan: (values) => planOf(values, folderOf(mounts, values)),
  };
}

/** Returns the application's KV folder. A mount that does not exist yet will be of version 2. */
export function folderOf(mounts: Mounts, { mount, folder }: ApplicationValues): Folder {
  return { mount, folder, version: mountAt(mounts.secret, mount)?.version ?? 2 };
}

function planOf(values: ApplicationValues, target: Folder): Plan<Login> {
  const { name, mount, folder, access, auth, ttl, secretIdTtl } = values;
  const method = { mount: `auth/${auth}/` };
  const role = { role_name: name };
  const mayWrite = access === 'readwrite';
  return [
    mounting(
      'secret',
      mount,
      { type: 'kv', options: { version: '2' } },
      { title: `KV engine, version ${target.version}`, to: folderRoute(mount) },
    ),
    firstSecret(target, values.secret),
    {
      path: `sys/policies/acl/${name}`,
      title: 'Policy',
      detail: `${mayWrite ? 'Reads and writes' : 'Reads'} the secrets below ${mount}/${folder}/.`,
      to: policyRoute(name),
      existing: {
        find: () => presenceOf(call(sysPoliciesAclName, 'read', { name })),
        replacing: 'every token that has this policy gets the new rules at once.',
      },
      run: () => call(sysPoliciesAclName, 'update', { name, policy: folderPolicy(target, mayWrite) }),
    },
    mounting('auth', auth, { type: 'approle' }, { title: 'AppRole auth method', to: authMountRoute(auth) }),
    {
      path: `${method.mount}role/${name}`,
      title: 'Role',
      detail: `Its tokens have the policies ${name} and default, and last ${durationLabel(ttl)} between renewals.`,
      to: entryRoute(auth, 'role', name),
      existing: {
        find: inMount('auth', auth, () => presenceOf(call(approleRole, 'read', role, method))),
        replacing:
          'the role gets this policy and these TTLs, requires a secret ID, and is no longer periodic. Its other settings and its secret IDs stay.',
      },
      run: () =>
        call(
          approleRole,
          'update',
          {
            ...role,
            token_policies: [name],
            token_ttl: ttl,
            token_max_ttl: TOKEN_MAX_TTL,
            secret_id_ttl: secretIdTtl,
            token_period: '0',
            bind_secret_id: true,
          },
          method,
        ),
    },
    {
      path: `${method.mount}role/${name}/secret-id`,
      title: 'Secret ID and test login',
      detail: 'Logs in, reads the secret, and revokes the test token.',
      run: async () => {
        const { role_id } = (await call(approleRoleId, 'read', role, method)).data;
        const { secret_id } = (await call(approleSecretId, 'update', role, method)).data;
        const login = { role_id: String(role_id), secret_id: String(secret_id) };
        await tryLogin(login, values, target).catch(async (error: unknown) => {
          // Destroy the secret ID, which will never be shown. Ignore a failure of that, so that the error of the test login is
          // reported.
          await Promise.allSettled([call(approleSecretIdDestroy, 'update', { ...role, secret_id }, method)]);
          throw error;
        });
        return login;
      },
    },
  ];
}

function firstSecret(target: Folder, name: string): Action {
  const mount = `${target.mount}/`;
  const path = `${target.folder}/${name}`;
  // Check through the metadata or a listing, so that the values of an existing secret are not read.
  const find = () =>
    target.version === 2
      ? presenceOf(call(kvV2Metadata, 'read', { path }, { mount }))
      : presenceOf(call(kvV1Secret, 'list', { path: `${target.folder}/` }, { mount }), ({ keys }) =>
          [keys].flat().includes(name),
        );
  return {
    path: dataPath(target, name),
    title: 'First secret',
    detail: 'Holds an example value for the test.',
    to: secretRoute(mount, path),
    existing: { find: inMount('secret', target.mount, find) },
    run: () =>
      target.version === 2
        ? call(kvV2Data, 'update', { path, data: EXAMPLE, options: { cas: 0 } }, { mount })
        : call(kvV1Secret, 'update', { path }, { mount, document: EXAMPLE }),
  };
}

/**
 * Logs in, reads the secret, and revokes the test token. A 404 for a deleted secret counts as success, because the server returns
 * it only to a token that may read the path.
 */
async function tryLogin(login: Login, { auth, secret }: ApplicationValues, target: Folder): Promise<void> {
  const answer = await call(approleLogin, 'update', login, { mount: `auth/${auth}/`, token: null });
  const token = String(answer.auth?.['client_token'] ?? '');
  if (token === '')
    throw new Error('The login returned no token. Check whether login MFA applies to this method.');
  const endpoint = target.version === 2 ? kvV2Data : kvV1Secret;
  const path = `${target.folder}/${secret}`;
  const presence = await presenceOf(
    call(endpoint, 'read', { path }, { mount: `${target.mount}/`, token }),
  ).finally(() => call(tokenRevokeSelf, 'update', {}, { token }));
  if (presence === 'unknown')
    throw new Error(`The login works, but its token cannot read ${dataPath(target, secret)}.`);
}
