/** The titles and tabs of the pages of an SSH engine and of its roles. */
import { listing } from '../../api/reach.ts';
import { type Tab, TabbedHeader } from '../../components/page.tsx';
import { sshRoleRoute, sshRoute } from '../../route-paths.ts';
import { areasOf, sshRolesOf } from '../secrets/collections.ts';
import { mountCrumbs } from '../secrets/crumbs.ts';
import { MountHeader } from '../secrets/mount-header.tsx';

export function EngineHeader({ mount }: { readonly mount: string }) {
  const tabs: readonly Tab[] = [
    { to: sshRoute(mount), label: 'Roles', needs: areasOf(sshRolesOf(mount)) },
    { to: `${sshRoute(mount)}/authority`, label: 'CA keys', needs: listing(`${mount}issuers/`) },
  ];
  return (
    <MountHeader mount={mount} tabs={tabs}>
      Issues certificates and one-time passwords for SSH logins.
    </MountHeader>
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
    <TabbedHeader
      title={name}
      label={`Parts of ${name}`}
      tabs={tabs}
      crumbs={mountCrumbs(mount, sshRoute(mount))}
    />
  );
}
