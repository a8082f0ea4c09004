/** The keys of a TOTP engine. */
import { totpKeys } from '@holdfast/api/endpoints/totp';
import { Clock } from 'lucide-react';
import { creating } from '../../api/reach.ts';
import { useNames } from '../../api/use-names.ts';
import { ButtonLink } from '../../components/button.tsx';
import { Card, Empty, PageHeader } from '../../components/page.tsx';
import { totpRoute } from '../../route-paths.ts';
import { useRouteParams } from '../../use-route-params.ts';
import { CollectionList } from '../secrets/collection-list.tsx';
import { totpKeysOf } from '../secrets/collections.ts';
import { SettingsLink } from '../secrets/settings-link.tsx';

const NAMES_PER_PAGE = 500;

export default function Keys() {
  const { mount } = useRouteParams();
  const list = useNames(totpKeys, {}, { mount, pageSize: NAMES_PER_PAGE });
  const create = (
    <ButtonLink to={`${totpRoute(mount)}/create`} kind="primary" needs={creating(`${mount}keys/`)}>
      Create key
    </ButtonLink>
  );
  return (
    <>
      <PageHeader
        title={mount}
        crumbs={[{ to: '/secrets', label: 'Secrets' }]}
        actions={<SettingsLink mount={mount} />}
      >
        The server generates codes for shared accounts, and validates the codes of authenticator apps.
      </PageHeader>
      <Card title="Keys" actions={(list.names.length > 0 || list.error !== undefined) && create}>
        <CollectionList
          label="Keys"
          list={list}
          icon={Clock}
          of={totpKeysOf(mount)}
          empty={
            <Empty title="There are no keys yet" action={create}>
              Each account has its own key.
            </Empty>
          }
        />
      </Card>
    </>
  );
}
