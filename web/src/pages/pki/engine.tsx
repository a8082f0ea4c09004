/** The page of a PKI engine, with its tabs. */
import { useAcl } from '../../api/use-acl.ts';
import { PageHeader, Tabs } from '../../components/page.tsx';
import { pkiRoute } from '../../route-paths.ts';
import { useRouteParams } from '../../use-route-params.ts';
import { NotFound } from '../not-found.tsx';
import { SettingsLink } from '../secrets/settings-link.tsx';
import { Acme, Keys } from './key-lists.tsx';
import { Certificates, Issuers, Roles } from './lists.tsx';
import { tabAreas } from './parts.tsx';
import { Tidy } from './tidy.tsx';

const TABS = Object.entries({ Issuers, Roles, Certificates, Keys, ACME: Acme, Tidy });

export default function Engine() {
  const { mount, tab } = useRouteParams();
  const acl = useAcl();
  const [part, Content] = TABS.find(([label]) => label.toLowerCase() === tab) ?? [];
  if (Content === undefined) return <NotFound />;
  return (
    <>
      <PageHeader
        title={mount}
        part={part}
        crumbs={[{ to: '/secrets', label: 'Secrets' }]}
        actions={<SettingsLink mount={mount} config="config/urls" />}
      >
        Issuers sign certificates. Roles limit their names and lifetimes.
      </PageHeader>
      <Tabs
        label={`Parts of ${mount}`}
        tabs={TABS.map(([label]) => ({
          to: pkiRoute(mount, label.toLowerCase()),
          label,
          needs: tabAreas(mount, label.toLowerCase(), acl),
        }))}
      />
      <Content key={mount} />
    </>
  );
}
