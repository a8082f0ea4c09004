import { PageHeader, Tabs, useOpenTab } from '../../components/page.tsx';
import { transitRoute, transitToolRoute } from '../../route-paths.ts';
import { areasOf, transitKeysOf } from '../secrets/collections.ts';
import { SettingsLink } from '../secrets/settings-link.tsx';
import { TOOLS } from './actions.ts';

export function EngineHeader({ mount }: { readonly mount: string }) {
  const tabs = [
    { to: transitRoute(mount), label: 'Keys', needs: areasOf(transitKeysOf(mount)) },
    ...TOOLS.map(({ name, label }) => ({
      to: transitToolRoute(mount, name),
      label,
      needs: [{ path: mount + name, can: 'update' as const }],
    })),
  ];
  const part = useOpenTab(tabs);
  return (
    <>
      <PageHeader
        title={mount}
        part={part}
        crumbs={[{ to: '/secrets', label: 'Secrets' }]}
        actions={<SettingsLink mount={mount} config="config/keys" />}
      >
        Applications send data here to be encrypted or signed. The keys stay on the server.
      </PageHeader>
      <Tabs label={`Parts of ${mount}`} tabs={tabs} />
    </>
  );
}
