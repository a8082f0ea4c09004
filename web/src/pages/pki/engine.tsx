import { useAcl } from '../../api/use-acl.ts';
import { PageHeader, Tabs } from '../../components/page.tsx';
import { pkiPlace } from '../../places.ts';
import { usePlace } from '../../use-place.ts';
import { NotFound } from '../not-found.tsx';
import { SettingsLink } from '../secrets/settings-link.tsx';
import { Acme, Keys } from './key-lists.tsx';
import { Certificates, Issuers, Roles } from './lists.tsx';
import { tabAreas } from './parts.tsx';
import { Tidy } from './tidy.tsx';

const TABS = Object.entries({ Issuers, Roles, Certificates, Keys, ACME: Acme, Tidy });

export default function Engine() {
  const { mount, tab } = usePlace();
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
          to: pkiPlace(mount, label.toLowerCase()),
          label,
          needs: tabAreas(mount, label.toLowerCase(), acl),
        }))}
      />
      <Content key={mount} />
    </>
  );
}
