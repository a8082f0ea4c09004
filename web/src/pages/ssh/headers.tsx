/** The titles and tabs of the pages of an SSH engine and of its roles. */
import { listing } from '../../api/reach.ts';
import { PageHeader, type Tab, Tabs, useOpenTab } from '../../components/page.tsx';
import { sshRoleRoute, sshRoute } from '../../route-paths.ts';
import { areasOf, sshRolesOf } from '../secrets/collections.ts';
import { SettingsLink } from '../secrets/settings-link.tsx';

const SECRETS = { to: '/secrets', label: 'Secrets' };

export function EngineHeader({ mount }: { readonly mount: string }) {
  const tabs: readonly Tab[] = [
    { to: sshRoute(mount), label: 'Roles', needs: areasOf(sshRolesOf(mount)) },
    { to: `${sshRoute(mount)}/authority`, label: 'CA keys', needs: listing(`${mount}issuers/`) },
  ];
  return (
    <>
      <PageHeader
        title={mount}
        part={useOpenTab(tabs)}
        crumbs={[SECRETS]}
        actions={<SettingsLink mount={mount} />}
      >
        Issues certificates and one-time passwords for SSH logins.
      </PageHeader>
      <Tabs label={`Parts of ${mount}`} tabs={tabs} />
    </>
  );
}

export function RoleHeader({ mount, name }: { readonly mount: string; readonly name: string }) {
  const route = sshRoleRoute(mount, name);
  const tabs: readonly Tab[] = [
    {
      to: route,
      label: 'Credentials',
      needs: sshRolesOf(mount).uses.map(({ path }) => ({ path: path + name, can: 'update' })),
    },
    { to: `${route}/settings`, label: 'Settings', needs: [{ path: `${mount}roles/${name}`, can: 'read' }] },
  ];
  return (
    <>
      <PageHeader
        title={name}
        part={useOpenTab(tabs)}
        crumbs={[SECRETS, { to: sshRoute(mount), label: mount }]}
      />
      <Tabs label={`Parts of ${name}`} tabs={tabs} />
    </>
  );
}
