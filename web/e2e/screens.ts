/**
 * Every screen, by the URL it belongs to: what has to be done so that it shows. Looked at by the tests of
 * accessibility and by the screenshots.
 */

import { readFileSync } from 'node:fs';
import { generateKey } from 'openpgp';
import { givePrepared } from './pair.ts';
import type { Scene } from './scene.ts';
import type { Visitor } from './visitor.ts';

/** Which of the scene's clusters, in the order in which the screens must come. */
export type Place = 'lisbon' | 'frankfurt' | 'dublin' | 'fenced';

export type Screen = {
  readonly name: string;
  /** As in `routes.tsx`; `none` for pages that no address leads to. */
  readonly route: string;
  readonly at: Place;
  /** Below /ui; the route itself when absent, and `undefined` stays where the last screen ended. */
  readonly path?: string | ((scene: Scene) => string | Promise<string>) | undefined;
  readonly act?: (visitor: Visitor, scene: Scene) => Promise<void>;
  /** A dialog is open: Escape closes it when the screen was seen. */
  readonly dialog?: true;
};

const ATTEMPT = 'sys/replication/dr/secondary/generate-operation-token/attempt';

const STAY = { path: undefined } as const;

/** Opens the dialog behind a button. */
function opened(button: string): Pick<Screen, 'act' | 'dialog'> {
  return {
    dialog: true,
    act: async (visitor) => {
      await visitor.press(button);
      await visitor.dialog.waitFor();
    },
  };
}

/** The tour's token may do everything. So a list is refused in the browser, whenever the page at `path` asks for it. */
function unlisted(path: string, list: string, shown: string): Pick<Screen, 'path' | 'act'> {
  return {
    path,
    act: async (visitor) => {
      await visitor.page.route(`**/v1/${list}?*`, (route) =>
        visitor.page.url().endsWith(path)
          ? route.fulfill({ status: 403, json: { errors: ['permission denied'] } })
          : route.continue(),
      );
      await visitor.walk(path);
      await visitor.see(shown);
    },
  };
}

const DATABASE = '/secrets/kv/secret';

/** The keys of the third cluster, on the screen once. */
let lisbonKeys: readonly string[] = [];
let lisbonToken = '';

const LISBON: readonly Screen[] = [
  { name: 'init-join', route: '/init/join', at: 'lisbon' },
  { name: 'init', route: '/init', at: 'lisbon' },
  {
    name: 'init-pgp',
    route: '/init',
    at: 'lisbon',
    act: async (visitor) => {
      await visitor.fill('Key shares', '2');
      await visitor.fill('Key threshold', '2');
      await visitor.page.getByLabel('Encrypt the shares with PGP').check();
    },
  },
  {
    name: 'init-keys',
    route: '/init',
    at: 'lisbon',
    act: async (visitor) => {
      await visitor.press('Initialize');
      await visitor.heading('Save these keys now');
      const text = await visitor.copy('Copy all');
      lisbonKeys = [...text.matchAll(/Unseal Key \d+: (\S+)/g)].map((found) => found[1] ?? '');
      lisbonToken = /Root Token: (\S+)/.exec(text)?.[1] ?? '';
    },
  },
  {
    name: 'unseal',
    route: '/unseal',
    at: 'lisbon',
    ...STAY,
    act: async (visitor) => {
      await visitor.page.getByLabel('I have saved the keys and the root token').check();
      await visitor.press('Continue to unseal');
      await visitor.fill('Unseal key', lisbonKeys[0] ?? '');
      await visitor.press('Unseal');
      await visitor.see('1 / 3 keys provided');
    },
  },
  {
    name: 'login',
    route: '/login',
    at: 'lisbon',
    ...STAY,
    act: async (visitor) => {
      for (const key of lisbonKeys.slice(1, 3)) {
        await visitor.fill('Unseal key', key);
        await visitor.press('Unseal');
      }
      await visitor.heading('Log in');
    },
  },
  {
    name: 'login-refused',
    route: '/login',
    at: 'lisbon',
    act: async (visitor) => {
      await visitor.fill('Token', 'hvs.wrong');
      await visitor.press('Log in');
      await visitor.alert.waitFor();
    },
  },
  {
    name: 'login-userpass',
    route: '/login',
    at: 'lisbon',
    path: '/login',
    act: async (visitor) => {
      await visitor.page.getByLabel('Method').selectOption({ label: 'Username' });
      await visitor.page.getByLabel('Password', { exact: true }).waitFor();
    },
  },
  ...(['AppRole', 'OIDC', 'Kubernetes'] as const).map(
    (label): Screen => ({
      name: `login-${label.toLowerCase()}`,
      route: '/login',
      at: 'lisbon',
      path: '/login',
      act: async (visitor) => {
        await visitor.page.getByLabel('Method').selectOption({ label });
        await visitor.page
          .getByLabel(label === 'AppRole' ? 'Secret ID' : 'Role', { exact: false })
          .first()
          .waitFor();
      },
    }),
  ),
  {
    name: 'login-returned',
    route: '/vault/auth/*/callback',
    at: 'lisbon',
    path: '/vault/auth/oidc/oidc/callback?state=nobody&code=none',
    act: (visitor) => visitor.see('The page that started this login was closed.'),
  },
  {
    name: 'overview-alone',
    route: '/',
    at: 'lisbon',
    path: '/login',
    act: async (visitor) => {
      await visitor.page.getByLabel('Stay logged in').check();
      await visitor.fill('Token', lisbonToken);
      await visitor.press('Log in');
      await visitor.heading('Overview');
    },
  },
  { name: 'replication-alone', route: '/replication', at: 'lisbon' },
  { name: 'task-dr-secondary', route: '/tasks/dr-secondary', at: 'lisbon' },
  { name: 'task-region', route: '/tasks/region', at: 'lisbon' },
  { name: 'enable-primary', route: '/replication/enable', at: 'lisbon' },
  {
    name: 'enable-secondary',
    route: '/replication/enable',
    at: 'lisbon',
    path: '/replication/enable?mode=secondary',
  },
  {
    name: 'enable-secondary-dialog',
    route: '/replication/enable',
    at: 'lisbon',
    path: '/replication/enable?mode=secondary',
    dialog: true,
    act: async (visitor, scene) => {
      const { wrap_info: made } = await scene.frankfurt.must(
        'POST',
        'sys/replication/dr/primary/secondary-token',
        { id: 'lisbon' },
      );
      await visitor.fill(/^Secondary activation token/, made.token);
      await visitor.press('Enable replication');
      await visitor.dialog.waitFor();
    },
  },
  { name: 'plugins-empty', route: '/secrets/plugins', at: 'lisbon' },
  { name: 'audit-empty', route: '/audit', at: 'lisbon' },
  { name: 'leases-empty', route: '/leases', at: 'lisbon' },
  { name: 'not-found', route: 'none', at: 'lisbon', path: '/no/such/page' },
];

const PERFORMANCE = '/replication/performance';
const MANAGE = { route: `${PERFORMANCE}/manage`, at: 'lisbon' } as const;

/** The third cluster becomes a performance primary, and is then demoted. */
const PERFORMANCE_ROLES: readonly Screen[] = [
  { name: 'performance-disabled', route: PERFORMANCE, at: 'lisbon' },
  {
    name: 'performance-primary',
    route: PERFORMANCE,
    at: 'lisbon',
    path: async ({ lisbon }) => {
      const asRoot = { token: lisbonToken };
      await lisbon.call('POST', 'sys/mounts/eu-data', { type: 'kv' }, asRoot);
      await lisbon.call('POST', `sys${PERFORMANCE}/primary/enable`, {}, asRoot);
      return PERFORMANCE;
    },
    act: (visitor) => visitor.see('Last shared WAL entry'),
  },
  {
    name: 'performance-secondary-add',
    route: `${PERFORMANCE}/secondaries/add`,
    at: 'lisbon',
    act: async (visitor) => {
      await visitor.page.getByLabel('Configure performance mount filtering').check();
      await visitor.page.getByLabel('eu-data/').check();
    },
  },
  {
    name: 'performance-secondary-token',
    route: `${PERFORMANCE}/secondaries/add`,
    at: 'lisbon',
    act: async (visitor) => {
      await visitor.fill(/^Secondary ID/, 'virginia');
      await visitor.press('Generate token');
      await visitor.see('is shown only now.');
    },
  },
  { name: 'performance-secondaries', route: `${PERFORMANCE}/secondaries`, at: 'lisbon' },
  {
    name: 'performance-filter-dialog',
    route: `${PERFORMANCE}/secondaries/filter/:name`,
    at: 'lisbon',
    path: `${PERFORMANCE}/secondaries/filter/virginia`,
    dialog: true,
    act: async (visitor) => {
      await visitor.page.getByLabel('Configure performance mount filtering').check();
      await visitor.page.getByLabel('eu-data/').check();
      await visitor.press('Review the change');
      await visitor.dialog.waitFor();
    },
  },
  { name: 'performance-history', route: `${PERFORMANCE}/history`, at: 'lisbon' },
  { name: 'performance-recovery', route: `${PERFORMANCE}/recovery`, at: 'lisbon' },
  { name: 'performance-demote-dialog', ...MANAGE, ...opened('Demote cluster') },
  {
    name: 'performance-secondary-manage',
    ...MANAGE,
    path: async ({ lisbon }) => {
      await lisbon.call('POST', `sys${PERFORMANCE}/primary/demote`, {}, { token: lisbonToken });
      return MANAGE.route;
    },
    act: (visitor) => visitor.see('This performance secondary has no primary.'),
  },
  { name: 'performance-promote-dialog', ...MANAGE, ...opened('Promote cluster') },
  { name: 'performance-doctor', route: `${PERFORMANCE}/doctor`, at: 'lisbon' },
];

const FRANKFURT: readonly Screen[] = [
  {
    name: 'overview',
    route: '/',
    at: 'frankfurt',
    act: async (visitor) => {
      await visitor.see('does not expire');
      await visitor.page.getByRole('region', { name: 'Deployment' }).locator('.tag').first().waitFor();
    },
  },
  {
    name: 'session-menu',
    route: '/',
    at: 'frankfurt',
    dialog: true,
    act: async (visitor) => {
      await visitor.press(/^root · /);
      await visitor.see('Your session');
    },
  },
  {
    name: 'search-dialog',
    route: '/',
    at: 'frankfurt',
    dialog: true,
    act: async (visitor) => {
      await visitor.press(/^Search or go to/);
      await visitor.dialog.getByRole('combobox').fill('pay');
      await visitor.dialog.getByRole('option', { name: /payments\/stripe/ }).waitFor();
    },
  },
  { name: 'replication', route: '/replication', at: 'frankfurt' },
  {
    name: 'primary-details',
    route: '/replication/dr',
    at: 'frankfurt',
    act: (visitor) => visitor.see('Equal'),
  },
  { name: 'primary-manage', route: '/replication/dr/manage', at: 'frankfurt' },
  ...(
    [
      ['demote', 'Demote cluster'],
      ['disable', 'Disable replication'],
      ['recover', 'Recover'],
      ['reindex', 'Reindex'],
    ] as const
  ).map(
    ([name, button]): Screen => ({
      name: `primary-${name}-dialog`,
      route: '/replication/dr/manage',
      at: 'frankfurt',
      ...opened(button),
    }),
  ),
  { name: 'secondaries', route: '/replication/dr/secondaries', at: 'frankfurt' },
  {
    name: 'secondaries-revoke-dialog',
    route: '/replication/dr/secondaries',
    at: 'frankfurt',
    dialog: true,
    act: async (visitor) => {
      await visitor.page.getByRole('row').filter({ hasText: 'dublin' }).getByRole('button').click();
      await visitor.dialog.waitFor();
    },
  },
  { name: 'stranded', route: '/replication/dr/stranded', at: 'frankfurt' },
  { name: 'secondary-add', route: '/replication/dr/secondaries/add', at: 'frankfurt' },
  {
    name: 'secondary-token',
    route: '/replication/dr/secondaries/add',
    at: 'frankfurt',
    act: async (visitor) => {
      await visitor.fill(/^Secondary ID/, 'madrid');
      await visitor.press('Generate token');
      await visitor.see('is shown only now.');
    },
  },
  { name: 'secrets', route: '/secrets', at: 'frankfurt' },
  {
    name: 'secrets-search',
    route: '/secrets/search',
    at: 'frankfurt',
    path: '/secrets/search?q=pay',
    act: (visitor) => visitor.see(/secrets? found/),
  },
  { name: 'secrets-enable', route: '/secrets/enable', at: 'frankfurt' },
  { name: 'secrets-mount', route: '/secrets/mount/:mount', at: 'frankfurt', path: '/secrets/mount/secret' },
  {
    name: 'secrets-mount-edit',
    route: '/secrets/mount/:mount',
    at: 'frankfurt',
    path: '/secrets/mount/secret?edit=engine',
  },
  {
    name: 'secrets-mount-v1',
    route: '/secrets/mount/:mount',
    at: 'frankfurt',
    path: '/secrets/mount/legacy',
  },
  { name: 'secrets-list', route: '/secrets/kv/:mount/list', at: 'frankfurt', path: `${DATABASE}/list` },
  {
    name: 'secrets-unlisted',
    route: '/secrets/kv/:mount/list/*',
    at: 'frankfurt',
    ...unlisted(`${DATABASE}/list/web`, 'secret/metadata/web/', 'Open a folder or secret by its path'),
  },
  {
    name: 'secrets-folder',
    route: '/secrets/kv/:mount/list/*',
    at: 'frankfurt',
    path: `${DATABASE}/list/payments`,
  },
  {
    name: 'secret-create',
    route: '/secrets/kv/:mount/create',
    at: 'frankfurt',
    path: `${DATABASE}/create`,
  },
  {
    name: 'secret-create-folder',
    route: '/secrets/kv/:mount/create/*',
    at: 'frankfurt',
    path: `${DATABASE}/create/payments`,
    act: async (visitor) => {
      await visitor.fill('Path', 'payments/refunds');
      await visitor.fill('Key 1', 'username');
      await visitor.fill('Value 1', 'refunds');
      await visitor.press('Add a row');
    },
  },
  {
    name: 'secret',
    route: '/secrets/kv/:mount/show/*',
    at: 'frankfurt',
    path: `${DATABASE}/show/payments/database`,
  },
  {
    name: 'secret-shown',
    route: '/secrets/kv/:mount/show/*',
    at: 'frankfurt',
    path: `${DATABASE}/show/payments/database`,
    act: (visitor) => visitor.press('Show all values'),
  },
  {
    name: 'secret-destroyed',
    route: '/secrets/kv/:mount/show/*',
    at: 'frankfurt',
    path: `${DATABASE}/show/payments/database?version=1`,
  },
  {
    name: 'secret-edit',
    route: '/secrets/kv/:mount/edit/*',
    at: 'frankfurt',
    path: `${DATABASE}/edit/payments/stripe`,
  },
  {
    name: 'secret-edit-json',
    route: '/secrets/kv/:mount/edit/*',
    at: 'frankfurt',
    path: `${DATABASE}/edit/payments/database`,
    act: (visitor) => visitor.press('JSON'),
  },
  { name: 'bookmark-without-page', route: '/vault/*?', at: 'frankfurt', path: '/vault/license' },
  {
    name: 'bookmark-without-engine',
    route: '/secrets/open/:mount/*?',
    at: 'frankfurt',
    path: '/secrets/open/gone/list',
  },
  {
    name: 'secret-versions',
    route: '/secrets/kv/:mount/versions/*',
    at: 'frankfurt',
    path: `${DATABASE}/versions/payments/database`,
  },
  {
    name: 'secret-destroy-dialog',
    route: '/secrets/kv/:mount/versions/*',
    at: 'frankfurt',
    path: `${DATABASE}/versions/payments/database`,
    dialog: true,
    act: async (visitor) => {
      const row = visitor.page.getByRole('row').filter({ hasText: 'Version 3' });
      await row.getByRole('button', { name: 'Destroy' }).click();
      await visitor.dialog.waitFor();
    },
  },
  {
    name: 'secret-diff',
    route: '/secrets/kv/:mount/diff/*',
    at: 'frankfurt',
    path: `${DATABASE}/diff/payments/database?from=3&to=4`,
    act: (visitor) => visitor.press('Show all values'),
  },
  {
    name: 'secret-metadata',
    route: '/secrets/kv/:mount/metadata/*',
    at: 'frankfurt',
    path: `${DATABASE}/metadata/payments/database`,
  },
  {
    name: 'secret-metadata-edit',
    route: '/secrets/kv/:mount/metadata/*',
    at: 'frankfurt',
    path: `${DATABASE}/metadata/payments/database?edit=settings`,
  },
  { name: 'ssh-roles', route: '/secrets/ssh/:mount', at: 'frankfurt', path: '/secrets/ssh/ssh' },
  {
    name: 'ssh-authority',
    route: '/secrets/ssh/:mount/authority',
    at: 'frankfurt',
    path: '/secrets/ssh/ssh/authority',
  },
  {
    name: 'ssh-create',
    route: '/secrets/ssh/:mount/create',
    at: 'frankfurt',
    path: '/secrets/ssh/ssh/create',
  },
  {
    name: 'ssh-credentials',
    route: '/secrets/ssh/:mount/role/:name',
    at: 'frankfurt',
    path: '/secrets/ssh/ssh/role/admins',
  },
  {
    name: 'ssh-role',
    route: '/secrets/ssh/:mount/role/:name/settings',
    at: 'frankfurt',
    path: '/secrets/ssh/ssh/role/admins/settings',
  },
  {
    name: 'ssh-role-edit',
    route: '/secrets/ssh/:mount/role/:name/settings',
    at: 'frankfurt',
    path: '/secrets/ssh/ssh/role/admins/settings?edit=settings',
  },
  { name: 'totp-keys', route: '/secrets/totp/:mount', at: 'frankfurt', path: '/secrets/totp/totp' },
  {
    name: 'totp-create',
    route: '/secrets/totp/:mount/create',
    at: 'frankfurt',
    path: '/secrets/totp/totp/create',
  },
  {
    name: 'totp-key',
    route: '/secrets/totp/:mount/key/:name',
    at: 'frankfurt',
    path: '/secrets/totp/totp/key/admins',
  },
  {
    name: 'aws-configuration',
    route: '/secrets/aws/:mount/configuration',
    at: 'frankfurt',
    path: '/secrets/aws/aws/configuration',
  },
  {
    name: 'aws-configuration-edit',
    route: '/secrets/aws/:mount/configuration',
    at: 'frankfurt',
    path: '/secrets/aws/aws/configuration?edit=root-credentials',
  },
  { name: 'aws-roles', route: '/secrets/aws/:mount/:tab', at: 'frankfurt', path: '/secrets/aws/aws/roles' },
  {
    name: 'aws-unlisted',
    route: '/secrets/aws/:mount/:tab',
    at: 'frankfurt',
    ...unlisted('/secrets/aws/aws/static-roles', 'aws/static-roles', 'Open a static role by its name'),
  },
  {
    name: 'aws-create',
    route: '/secrets/aws/:mount/:tab/create',
    at: 'frankfurt',
    path: '/secrets/aws/aws/static-roles/create',
  },
  {
    name: 'aws-role',
    route: '/secrets/aws/:mount/:tab/show/:name',
    at: 'frankfurt',
    path: '/secrets/aws/aws/roles/show/deploy',
  },
  {
    name: 'aws-role-edit',
    route: '/secrets/aws/:mount/:tab/show/:name',
    at: 'frankfurt',
    path: '/secrets/aws/aws/roles/show/deploy?edit=settings',
  },
  {
    name: 'ldap-configuration',
    route: '/secrets/ldap/:mount/configuration',
    at: 'frankfurt',
    path: '/secrets/ldap/ldap/configuration',
  },
  {
    name: 'ldap-configuration-edit',
    route: '/secrets/ldap/:mount/configuration',
    at: 'frankfurt',
    path: '/secrets/ldap/ldap/configuration?edit=directory',
  },
  {
    name: 'ldap-roles',
    route: '/secrets/ldap/:mount/:tab',
    at: 'frankfurt',
    path: '/secrets/ldap/ldap/roles',
  },
  {
    name: 'ldap-folder',
    route: '/secrets/ldap/:mount/:tab/in/:name',
    at: 'frankfurt',
    path: '/secrets/ldap/ldap/roles/in/shop',
  },
  {
    name: 'ldap-create',
    route: '/secrets/ldap/:mount/:tab/create',
    at: 'frankfurt',
    path: '/secrets/ldap/ldap/libraries/create',
  },
  {
    name: 'ldap-role',
    route: '/secrets/ldap/:mount/:tab/show/:name',
    at: 'frankfurt',
    path: '/secrets/ldap/ldap/roles/show/shop~2Freader',
  },
  {
    name: 'ldap-role-edit',
    route: '/secrets/ldap/:mount/:tab/show/:name',
    at: 'frankfurt',
    path: '/secrets/ldap/ldap/roles/show/shop~2Freader?edit=settings',
  },
  { name: 'tasks', route: '/tasks', at: 'frankfurt' },
  {
    name: 'task-application',
    route: '/tasks/application',
    at: 'frankfurt',
    act: (visitor) => visitor.see('Exists, kept'),
  },
  { name: 'task-certificate', route: '/tasks/certificate', at: 'frankfurt' },
  { name: 'task-database', route: '/tasks/database', at: 'frankfurt' },
  {
    name: 'database-roles',
    route: '/secrets/database/:mount/:tab',
    at: 'frankfurt',
    path: '/secrets/database/database/roles',
  },
  {
    name: 'database-create',
    route: '/secrets/database/:mount/:tab/create',
    at: 'frankfurt',
    path: '/secrets/database/database/connections/create',
  },
  {
    name: 'database-role',
    route: '/secrets/database/:mount/:tab/show/:name',
    at: 'frankfurt',
    path: '/secrets/database/database/roles/show/reader',
  },
  {
    name: 'database-role-edit',
    route: '/secrets/database/:mount/:tab/show/:name',
    at: 'frankfurt',
    path: '/secrets/database/database/roles/show/reader?edit=settings',
  },
  {
    name: 'pki-issuers',
    route: '/secrets/pki/:mount/:tab',
    at: 'frankfurt',
    path: '/secrets/pki/pki/issuers',
  },
  {
    name: 'pki-import',
    route: '/secrets/pki/:mount/new/:tab',
    at: 'frankfurt',
    path: '/secrets/pki/pki/new/import',
  },
  {
    name: 'pki-issue',
    route: '/secrets/pki/:mount/new/:tab/:name',
    at: 'frankfurt',
    path: '/secrets/pki/pki/new/issue/web',
  },
  {
    name: 'pki-issuer',
    route: '/secrets/pki/:mount/issuer/:name',
    at: 'frankfurt',
    path: '/secrets/pki/pki/issuer/default',
  },
  {
    name: 'pki-issuer-edit',
    route: '/secrets/pki/:mount/issuer/:name',
    at: 'frankfurt',
    path: '/secrets/pki/pki/issuer/default?edit=settings',
  },
  {
    name: 'pki-role',
    route: '/secrets/pki/:mount/role/:name',
    at: 'frankfurt',
    path: '/secrets/pki/pki/role/web',
  },
  {
    name: 'pki-certificates',
    route: '/secrets/pki/:mount/:tab',
    at: 'frankfurt',
    path: '/secrets/pki/pki/certificates',
  },
  {
    name: 'pki-certificate',
    route: '/secrets/pki/:mount/certificate/:name',
    at: 'frankfurt',
    ...STAY,
    act: async (visitor) => {
      await visitor.follow('Example Root');
      await visitor.heading('Example Root');
    },
  },
  {
    name: 'transit-keys',
    route: '/secrets/transit/:mount',
    at: 'frankfurt',
    path: '/secrets/transit/transit',
  },
  {
    name: 'transit-random',
    route: '/secrets/transit/:mount/tools/:tab',
    at: 'frankfurt',
    path: '/secrets/transit/transit/tools/random',
    act: async (visitor) => {
      await visitor.press('Generate random bytes');
      await visitor.press('Show Random bytes');
    },
  },
  {
    name: 'transit-hash',
    route: '/secrets/transit/:mount/tools/:tab',
    at: 'frankfurt',
    path: '/secrets/transit/transit/tools/hash',
  },
  {
    name: 'transit-create',
    route: '/secrets/transit/:mount/create',
    at: 'frankfurt',
    path: '/secrets/transit/transit/create',
  },
  {
    name: 'transit-restore',
    route: '/secrets/transit/:mount/create',
    at: 'frankfurt',
    path: '/secrets/transit/transit/create',
    act: (visitor) => visitor.page.getByLabel('A backup').check(),
  },
  {
    name: 'transit-key',
    route: '/secrets/transit/:mount/key/:name',
    at: 'frankfurt',
    path: '/secrets/transit/transit/key/orders',
  },
  {
    name: 'transit-key-edit',
    route: '/secrets/transit/:mount/key/:name',
    at: 'frankfurt',
    path: '/secrets/transit/transit/key/orders?edit=settings',
  },
  {
    name: 'transit-export-dialog',
    route: '/secrets/transit/:mount/key/:name',
    at: 'frankfurt',
    path: '/secrets/transit/transit/key/receipts',
    ...opened('Export key'),
  },
  {
    name: 'transit-trim-dialog',
    route: '/secrets/transit/:mount/key/:name',
    at: 'frankfurt',
    path: '/secrets/transit/transit/key/orders',
    ...opened('Delete old versions'),
  },
  {
    name: 'transit-encrypt',
    route: '/secrets/transit/:mount/use/:name/:tab',
    at: 'frankfurt',
    path: '/secrets/transit/transit/use/orders/encrypt',
    act: async (visitor) => {
      await visitor.fill('Plaintext', '4111 1111 1111 1111');
      await visitor.press('Encrypt');
      await visitor.see(/^vault:v2:/);
    },
  },
  {
    name: 'transit-sign',
    route: '/secrets/transit/:mount/use/:name/:tab',
    at: 'frankfurt',
    path: '/secrets/transit/transit/use/receipts/sign',
  },
  { name: 'auth', route: '/auth', at: 'frankfurt' },
  { name: 'auth-enable', route: '/auth/enable', at: 'frankfurt' },
  { name: 'auth-locked', route: '/auth/locked', at: 'frankfurt', act: (visitor) => visitor.see('dimitri') },
  {
    name: 'auth-settings',
    route: '/auth/mount/:mount/:tab',
    at: 'frankfurt',
    path: '/auth/mount/userpass/settings',
    act: (visitor) => visitor.see('After repeated failed logins'),
  },
  {
    name: 'auth-settings-edit',
    route: '/auth/mount/:mount/:tab',
    at: 'frankfurt',
    path: '/auth/mount/userpass/settings?edit=method',
  },
  {
    name: 'auth-lockout-edit',
    route: '/auth/mount/:mount/:tab',
    at: 'frankfurt',
    path: '/auth/mount/userpass/settings?edit=lockout',
    act: (visitor) => visitor.see('Lockout threshold'),
  },
  {
    name: 'auth-config',
    route: '/auth/mount/:mount/:tab',
    at: 'frankfurt',
    path: '/auth/mount/oidc/config',
  },
  {
    name: 'auth-config-edit',
    route: '/auth/mount/:mount/:tab',
    at: 'frankfurt',
    path: '/auth/mount/oidc/config?edit=configuration',
  },
  { name: 'users', route: '/auth/mount/:mount', at: 'frankfurt', path: '/auth/mount/userpass' },
  {
    name: 'user-create',
    route: '/auth/mount/:mount/:tab/create',
    at: 'frankfurt',
    path: '/auth/mount/userpass/users/create',
  },
  {
    name: 'user',
    route: '/auth/mount/:mount/:tab/edit/:name',
    at: 'frankfurt',
    path: '/auth/mount/userpass/users/edit/carla',
  },
  {
    name: 'user-edit',
    route: '/auth/mount/:mount/:tab/edit/:name',
    at: 'frankfurt',
    path: '/auth/mount/userpass/users/edit/carla?edit=settings',
  },
  {
    name: 'role-create',
    route: '/auth/mount/:mount/:tab/create',
    at: 'frankfurt',
    path: '/auth/mount/oidc/role/create',
  },
  {
    name: 'role',
    route: '/auth/mount/:mount/:tab/edit/:name',
    at: 'frankfurt',
    path: '/auth/mount/approle/role/edit/billing',
  },
  {
    name: 'role-edit',
    route: '/auth/mount/:mount/:tab/edit/:name',
    at: 'frankfurt',
    path: '/auth/mount/approle/role/edit/billing?edit=settings',
  },
  {
    name: 'secret-id-form',
    route: '/auth/mount/:mount/:tab/edit/:name',
    at: 'frankfurt',
    path: '/auth/mount/approle/role/edit/billing',
    act: (visitor) => visitor.press('New secret ID'),
  },
  {
    name: 'secret-id',
    route: '/auth/mount/:mount/:tab/edit/:name',
    at: 'frankfurt',
    path: '/auth/mount/approle/role/edit/billing',
    act: async (visitor) => {
      await visitor.press('New secret ID');
      await visitor.press('Generate secret ID');
      await visitor.see('is shown only now.');
    },
  },
  { name: 'identity', route: '/identity', at: 'frankfurt' },
  { name: 'identity-groups', route: '/identity/:tab', at: 'frankfurt', path: '/identity/groups' },
  { name: 'identity-aliases', route: '/identity/:tab', at: 'frankfurt', path: '/identity/aliases' },
  { name: 'group-create', route: '/identity/:tab/create', at: 'frankfurt', path: '/identity/groups/create' },
  {
    name: 'entity',
    route: '/identity/:tab/show/:name',
    at: 'frankfurt',
    path: (scene) => `/identity/entities/show/${scene.entity}`,
    act: (visitor) => visitor.page.getByText('Add an alias').click(),
  },
  {
    name: 'entity-alias',
    route: '/identity/:tab/show/:name',
    at: 'frankfurt',
    path: (scene) => `/identity/entities/show/${scene.entity}`,
    act: async ({ page }) => {
      await page.getByText('Add an alias').click();
      await page.getByLabel('Auth method', { exact: true }).selectOption({ index: 1 });
    },
  },
  {
    name: 'entity-edit',
    route: '/identity/:tab/show/:name',
    at: 'frankfurt',
    path: (scene) => `/identity/entities/show/${scene.entity}?edit=entity`,
  },
  {
    name: 'entity-merge-dialog',
    route: '/identity/:tab/show/:name',
    at: 'frankfurt',
    ...STAY,
    ...opened('Merge another entity into this'),
  },
  {
    name: 'group',
    route: '/identity/:tab/show/:name',
    at: 'frankfurt',
    path: (scene) => `/identity/groups/show/${scene.group}`,
  },
  {
    name: 'group-edit',
    route: '/identity/:tab/show/:name',
    at: 'frankfurt',
    path: (scene) => `/identity/groups/show/${scene.group}?edit=group`,
  },
  { name: 'namespaces', route: '/namespaces', at: 'frankfurt' },
  { name: 'namespace-create', route: '/namespaces/create', at: 'frankfurt' },
  {
    name: 'namespace',
    route: '/namespaces/show/:name',
    at: 'frankfurt',
    path: '/namespaces/show/engineering',
  },
  {
    name: 'namespace-unlock-dialog',
    route: '/namespaces/show/:name',
    at: 'frankfurt',
    path: '/namespaces/show/contractors',
    ...opened('Unlock namespace'),
  },
  {
    name: 'namespace-group-create',
    route: '/identity/:tab/create',
    at: 'frankfurt',
    ...unlisted('/identity/groups/create?namespace=engineering', 'identity/group/id', 'Other group IDs'),
  },
  { name: 'namespace-overview', route: '/', at: 'frankfurt', path: '/?namespace=engineering' },
  {
    name: 'namespace-switch',
    route: '/',
    at: 'frankfurt',
    path: '/?namespace=engineering',
    ...opened('Namespace engineering'),
  },
  { name: 'policies', route: '/policies', at: 'frankfurt' },
  {
    name: 'policy-create',
    route: '/policies/create',
    at: 'frankfurt',
    act: async (visitor) => {
      await visitor.fill('Name', 'payments-write');
      await visitor.fill(
        'Policy',
        'path "secret/data/payments/*" {\n  capabilities = ["read", "wirte"]\n}\n',
      );
      await visitor.press('Create policy');
      await visitor.alert.waitFor();
    },
  },
  {
    name: 'policy',
    route: '/policies/show/*',
    at: 'frankfurt',
    path: '/policies/show/platform-admin',
    act: async (visitor) => {
      await visitor.fill('On this path', 'secret/payments/database');
      await visitor.press('Check');
      await visitor.see('Deciding rule');
    },
  },
  { name: 'policy-edit', route: '/policies/edit/*', at: 'frankfurt', path: '/policies/edit/platform-admin' },
  { name: 'tokens', route: '/tokens', at: 'frankfurt' },
  { name: 'token-create', route: '/tokens/create', at: 'frankfurt' },
  {
    name: 'token-created',
    route: '/tokens/create',
    at: 'frankfurt',
    act: async (visitor) => {
      await visitor.fill(/^Policies/, 'ci-deploy');
      await visitor.fill(/^TTL/, '2h');
      await visitor.fill(/^Display name/, 'nightly');
      await visitor.press('Create token');
      await visitor.see('is shown only now.');
    },
  },
  { name: 'token-lookup', route: '/tokens/lookup', at: 'frankfurt' },
  ...(
    [
      ['token', /^A token/],
      ['accessor', /^An accessor/],
    ] as const
  ).map(
    ([by, card]): Screen => ({
      name: `token-lookup-${by}`,
      route: '/tokens/lookup',
      at: 'frankfurt',
      act: async (visitor) => {
        await visitor.page.getByRole('radio', { name: card }).check();
      },
    }),
  ),
  {
    name: 'token-accessor',
    route: '/tokens/accessor/:name',
    at: 'frankfurt',
    path: (scene) => `/tokens/accessor/${scene.accessor}`,
  },
  {
    name: 'token-renew-dialog',
    route: '/tokens/accessor/:name',
    at: 'frankfurt',
    path: (scene) => `/tokens/accessor/${scene.accessor}`,
    ...opened('Renew token'),
  },
  { name: 'mfa', route: '/mfa', at: 'frankfurt' },
  { name: 'mfa-method-create', route: '/mfa/methods/create', at: 'frankfurt' },
  {
    name: 'mfa-method',
    route: '/mfa/methods/edit/:name',
    at: 'frankfurt',
    path: (scene) => `/mfa/methods/edit/${scene.mfaMethod}`,
  },
  { name: 'mfa-enforcement-create', route: '/mfa/enforcements/create', at: 'frankfurt' },
  {
    name: 'mfa-enforcement',
    route: '/mfa/enforcements/edit/:name',
    at: 'frankfurt',
    path: '/mfa/enforcements/edit/admins',
  },
  { name: 'mfa-setup', route: '/mfa-setup', at: 'frankfurt' },
  { name: 'oidc-clients', route: '/oidc', at: 'frankfurt' },
  { name: 'oidc-providers', route: '/oidc/:tab', at: 'frankfurt', path: '/oidc/providers' },
  { name: 'oidc-scope-create', route: '/oidc/:tab/create', at: 'frankfurt', path: '/oidc/scopes/create' },
  {
    name: 'oidc-client',
    route: '/oidc/:tab/show/:name',
    at: 'frankfurt',
    path: '/oidc/clients/show/grafana',
  },
  {
    name: 'oidc-client-edit',
    route: '/oidc/:tab/show/:name',
    at: 'frankfurt',
    path: '/oidc/clients/show/grafana?edit=settings',
  },
  {
    name: 'oidc-provider',
    route: '/oidc/:tab/show/:name',
    at: 'frankfurt',
    path: '/oidc/providers/show/default',
  },
  {
    name: 'oidc-provider-edit',
    route: '/oidc/:tab/show/:name',
    at: 'frankfurt',
    path: '/oidc/providers/show/default?edit=settings',
  },
  {
    name: 'oidc-authorize-refused',
    route: '/vault/identity/oidc/provider/:name/authorize',
    at: 'frankfurt',
    path: '/vault/identity/oidc/provider/default/authorize?client_id=unknown',
    act: (visitor) => visitor.see('client with client_id not found'),
  },
  { name: 'token-roles', route: '/tokens/roles', at: 'frankfurt' },
  { name: 'token-role-create', route: '/tokens/roles/create', at: 'frankfurt' },
  {
    name: 'token-role',
    route: '/tokens/roles/edit/:name',
    at: 'frankfurt',
    path: '/tokens/roles/edit/deploy',
  },
  {
    name: 'token-role-edit',
    route: '/tokens/roles/edit/:name',
    at: 'frankfurt',
    path: '/tokens/roles/edit/deploy?edit=settings',
  },
  { name: 'quotas', route: '/quotas', at: 'frankfurt' },
  { name: 'quotas-lease-count', route: '/quotas/:tab', at: 'frankfurt', path: '/quotas/lease-count' },
  { name: 'quota-create', route: '/quotas/:tab/create', at: 'frankfurt', path: '/quotas/rate-limit/create' },
  {
    name: 'quota',
    route: '/quotas/:tab/edit/:name',
    at: 'frankfurt',
    path: '/quotas/rate-limit/edit/cubbyhole',
  },
  {
    name: 'quota-edit',
    route: '/quotas/:tab/edit/:name',
    at: 'frankfurt',
    path: '/quotas/rate-limit/edit/cubbyhole?edit=settings',
  },
  { name: 'leases', route: '/leases', at: 'frankfurt' },
  {
    name: 'leases-prefix',
    route: '/leases/list/*',
    at: 'frankfurt',
    path: '/leases/list/auth/userpass/login',
  },
  {
    name: 'lease',
    route: '/leases/show/*',
    at: 'frankfurt',
    path: async (scene) => `/leases/show/${await scene.lease()}`,
  },
  {
    name: 'lease-renew-dialog',
    route: '/leases/show/*',
    at: 'frankfurt',
    path: async (scene) => `/leases/show/${await scene.lease()}`,
    ...opened('Renew lease'),
  },
  { name: 'audit', route: '/audit', at: 'frankfurt' },
  { name: 'raft', route: '/storage/raft', at: 'frankfurt' },
  { name: 'vault-restore', route: '/storage/raft/restore', at: 'frankfurt' },
  { name: 'no-warm-standby', route: '/dr/source', at: 'frankfurt' },
  { name: 'audit-enable', route: '/audit/enable', at: 'frankfurt' },
];

const DUBLIN: readonly Screen[] = [
  {
    name: 'dr-details',
    route: '/dr-secondary',
    at: 'dublin',
    act: (visitor) => visitor.see('Equal'),
  },
  {
    name: 'dr-operation-token',
    route: '/dr-secondary/:tab',
    at: 'dublin',
    path: '/dr-secondary/operation-token',
  },
  {
    name: 'dr-operation-token-pgp',
    route: '/dr-secondary/:tab',
    at: 'dublin',
    path: '/dr-secondary/operation-token',
    act: async (visitor) => {
      await visitor.page.getByLabel('PGP Encrypt Operation Token').check();
      await visitor.page.getByLabel('PGP key', { exact: true }).waitFor();
    },
  },
  {
    name: 'dr-operation-token-decrypt',
    route: '/dr-secondary/:tab',
    at: 'dublin',
    path: '/dr-secondary/operation-token',
    act: async (visitor, scene) => {
      const { publicKey } = await generateKey({ userIDs: [{ name: 'Ann' }], format: 'armored' });
      await visitor.page.getByLabel('PGP Encrypt Operation Token').check();
      await visitor.fill('PGP key', publicKey);
      await visitor.press('Generate Operation Token');
      for (const [at, key] of scene.frankfurt.keys.slice(0, 3).entries()) {
        await visitor.see(`${at} / 3 keys provided`);
        await visitor.fill('Key', key);
        await visitor.press('Generate Token');
      }
      await visitor.see('Run where the private key is');
    },
  },
  {
    name: 'dr-operation-token-otp',
    route: '/dr-secondary/:tab',
    at: 'dublin',
    path: '/dr-secondary/operation-token',
    act: async (visitor) => {
      await visitor.press('Generate OTP');
      await visitor.see('One Time Password');
    },
  },
  {
    name: 'dr-operation-token-running',
    route: '/dr-secondary/:tab',
    at: 'dublin',
    ...STAY,
    act: async (visitor, scene) => {
      await visitor.press('Generate Operation Token');
      await visitor.see('0 / 3 keys provided');
      await visitor.fill('Key', scene.frankfurt.keys[0] ?? '');
      await visitor.press('Generate Token');
      await visitor.see('1 / 3 keys provided');
    },
  },
  {
    name: 'dr-operation-token-cancel-dialog',
    route: '/dr-secondary/:tab',
    at: 'dublin',
    ...STAY,
    ...opened('Cancel'),
  },
  {
    name: 'dr-operation-token-made',
    route: '/dr-secondary/:tab',
    at: 'dublin',
    ...STAY,
    act: async (visitor, scene) => {
      for (const [at, key] of scene.frankfurt.keys.slice(1, 3).entries()) {
        await visitor.fill('Key', key);
        await visitor.press('Generate Token');
        if (at === 0) await visitor.see('2 / 3 keys provided');
      }
      await visitor.press('Decode here');
      await visitor.see('Use it to promote');
    },
  },
  {
    name: 'dr-promote',
    route: '/dr-secondary/:tab',
    at: 'dublin',
    ...STAY,
    act: async (visitor) => {
      await visitor.press('Use it to promote');
      await visitor.see(/ is running: dublin had contact with it /);
    },
  },
  {
    name: 'dr-promote-dialog',
    route: '/dr-secondary/:tab',
    at: 'dublin',
    ...STAY,
    ...opened('Promote cluster'),
  },
  {
    name: 'dr-update-primary',
    route: '/dr-secondary/:tab',
    at: 'dublin',
    ...STAY,
    act: async (visitor) => {
      await visitor.follow('Update Primary');
      await visitor.see('Its data is kept');
    },
  },
  {
    name: 'dr-stranded',
    route: '/dr-secondary/:tab',
    at: 'dublin',
    ...STAY,
    act: async (visitor) => {
      await visitor.follow('Lost writes');
      await visitor.page.getByLabel('DR Operation Token', { exact: true }).waitFor();
    },
  },
  {
    name: 'dr-manage',
    route: '/dr-secondary/:tab',
    at: 'dublin',
    ...STAY,
    act: async (visitor) => {
      await visitor.follow('Manage');
      await visitor.see('Role of this cluster');
    },
  },
  {
    name: 'dr-disable-dialog',
    route: '/dr-secondary/:tab',
    at: 'dublin',
    ...STAY,
    ...opened('Disable replication'),
  },
];

const READY_PRIMARY: readonly Screen[] = [
  { name: 'after-a-failover', route: '/replication/dr/recovery', at: 'frankfurt' },
  { name: 'doctor-form', route: '/dr/doctor', at: 'frankfurt' },
  {
    name: 'backup-settings',
    route: '/backups/settings/:name',
    at: 'frankfurt',
    path: async ({ frankfurt }) => {
      const destination = { storage_type: 'local', path_prefix: `${frankfurt.node.folder}/backups` };
      await frankfurt.must('POST', 'sys/replication/dr/backup/config/nightly', destination);
      return '/backups/settings/nightly';
    },
  },
  { name: 'backup-create', route: '/backups/create', at: 'frankfurt' },
  {
    name: 'task-backups',
    route: '/tasks/backups',
    at: 'frankfurt',
    act: (visitor) => visitor.see('New backup'),
  },
  {
    name: 'task-drill',
    route: '/tasks/drill',
    at: 'frankfurt',
    act: (visitor) => visitor.see('A drill promotes'),
  },
  { name: 'backup-restore', route: '/backups/restore', at: 'frankfurt' },
  { name: 'backups', route: '/backups', at: 'frankfurt' },
  { name: 'recover', route: '/secrets/recover', at: 'frankfurt' },
  {
    name: 'recover-changes',
    route: '/secrets/recover',
    at: 'frankfurt',
    path: async ({ frankfurt }) => {
      const destination = { storage_type: 'local', path_prefix: `${frankfurt.node.folder}/backups` };
      await frankfurt.must('POST', 'sys/replication/dr/backup/config/nightly', destination);
      await frankfurt.must('POST', 'sys/mounts/invoices', { type: 'kv' });
      await frankfurt.cli(['operator', 'dr', 'backup', 'run', 'nightly']);
      const { data } = await frankfurt.must('POST', 'sys/replication/dr/backup/load', { name: 'nightly' });
      await frankfurt.must('DELETE', 'sys/mounts/invoices');
      return `/secrets/recover?snapshot=${data.snapshot_id}&path=invoices/`;
    },
    act: async (visitor) => {
      await visitor.see('Will be created');
      await visitor.page.getByText('Comparing', { exact: true }).waitFor({ state: 'hidden' });
    },
  },
  { name: 'seal', route: '/seal', at: 'frankfurt' },
  { name: 'seal-dialog', route: '/seal', at: 'frankfurt', ...opened('Seal this node') },
  { name: 'seal-encryption-key', route: '/seal/encryption-key', at: 'frankfurt' },
  {
    name: 'seal-root-key-dialog',
    route: '/seal/encryption-key',
    at: 'frankfurt',
    ...opened('Rotate the root key'),
  },
  {
    name: 'seal-encryption-key-edit',
    route: '/seal/encryption-key',
    at: 'frankfurt',
    path: '/seal/encryption-key?edit=automatic-rotation',
  },
  { name: 'seal-rekey', route: '/seal/rekey', at: 'frankfurt' },
  { name: 'seal-migration', route: '/seal/migration', at: 'frankfurt' },
  { name: 'tools-wrap', route: '/tools/wrap', at: 'frankfurt' },
  { name: 'tools-lookup', route: '/tools/lookup', at: 'frankfurt' },
  { name: 'tools-unwrap', route: '/tools/unwrap', at: 'frankfurt' },
  { name: 'tools-rewrap', route: '/tools/rewrap', at: 'frankfurt' },
  { name: 'cubbyhole', route: '/cubbyhole', at: 'frankfurt' },
  { name: 'console', route: '/console', at: 'frankfurt' },
];

const READY_STANDBY: readonly Screen[] = [
  { name: 'guided-operations', route: '/dr/operations', at: 'dublin' },
  { name: 'readiness', route: '/dr', at: 'dublin' },
  {
    name: 'lag-and-events',
    route: '/dr/history',
    at: 'dublin',
    ...STAY,
    act: (visitor) => visitor.follow('History').then(() => visitor.see('newest first')),
  },
  {
    name: 'no-witness',
    route: '/dr/auto-failover',
    at: 'dublin',
    ...STAY,
    act: (visitor) => visitor.follow('Automatic failover').then(() => visitor.see('needs a witness')),
  },
  {
    name: 'no-reports',
    route: '/dr/reports',
    at: 'dublin',
    ...STAY,
    act: (visitor) => visitor.follow('Reports').then(() => visitor.see('There are no reports')),
  },
  {
    name: 'drill-form',
    route: '/dr/drills',
    at: 'dublin',
    act: async (visitor, { dublin }) => {
      await givePrepared(visitor, await dublin.operationToken());
      await visitor.see('New drill');
    },
  },
  {
    name: 'key-link',
    route: '/dr/key',
    at: 'dublin',
    path: async ({ dublin }) => `/dr/key?nonce=${(await dublin.must('POST', ATTEMPT, {})).nonce}`,
  },
  {
    name: 'failover-of-the-living',
    route: '/dr/:tab',
    at: 'dublin',
    path: '/dr/failover',
    act: async (visitor, { dublin }) => {
      await visitor.see('Another request has 0 of 3 keys.');
      await dublin.must('DELETE', ATTEMPT);
      await visitor.see('frankfurt is running and serving clients.');
    },
  },
];

const FENCED: readonly Screen[] = [
  {
    name: 'failback',
    route: '/dr/:tab',
    at: 'fenced',
    path: '/dr/failback',
    act: (visitor) => visitor.see('Ask the key holders'),
  },
  { name: 'fenced', route: '/fenced', at: 'fenced' },
  { name: 'fenced-operation-token', route: '/fenced/:tab', at: 'fenced', path: '/fenced/operation-token' },
  { name: 'fenced-lost-writes', route: '/fenced/:tab', at: 'fenced', path: '/fenced/lost-writes' },
  { name: 'fenced-demote', route: '/dr/demote', at: 'fenced' },
  {
    name: 'fenced-demote-dialog',
    route: '/fenced/:tab',
    path: '/fenced/manage',
    at: 'fenced',
    ...opened('Demote cluster'),
  },
  {
    name: 'fenced-disable-dialog',
    route: '/fenced/:tab',
    path: '/fenced/manage',
    at: 'fenced',
    ...opened('Disable replication'),
  },
];

export const SCREENS: readonly Screen[] = [
  ...LISBON,
  ...PERFORMANCE_ROLES,
  ...FRANKFURT,
  ...READY_PRIMARY,
  ...DUBLIN,
  ...READY_STANDBY,
  ...FENCED,
];

/** All URLs of the interface, read from `routes.tsx`. */
export function allRoutes(): readonly string[] {
  const source = readFileSync(new URL('../src/routes.tsx', import.meta.url), 'utf8');
  return [...source.matchAll(/'(\/[^']*)'/g)].map((found) => found[1] ?? '');
}
