/** The keys of a transit engine. */
import { transitKeys } from '@holdfast/api/endpoints/transit-keys';
import { KeyRound } from 'lucide-react';
import { creating } from '../../api/reach.ts';
import { useNames } from '../../api/use-names.ts';
import { ButtonLink } from '../../components/button.tsx';
import { Card, Empty } from '../../components/page.tsx';
import { createKeyRoute } from '../../route-paths.ts';
import { useRouteParams } from '../../use-route-params.ts';
import { CollectionList } from '../secrets/collection-list.tsx';
import { transitKeysOf } from '../secrets/collections.ts';
import { EngineHeader } from './engine-header.tsx';

const NAMES_PER_PAGE = 500;

export default function Keys() {
  const { mount } = useRouteParams();
  const list = useNames(transitKeys, {}, { mount, pageSize: NAMES_PER_PAGE });
  const create = (
    <ButtonLink to={createKeyRoute(mount)} kind="primary" needs={creating(`${mount}keys/`)}>
      Create key
    </ButtonLink>
  );
  return (
    <>
      <EngineHeader mount={mount} />
      <Card title="Keys" actions={(list.names.length > 0 || list.error !== undefined) && create}>
        <CollectionList
          label="Keys"
          list={list}
          icon={KeyRound}
          of={transitKeysOf(mount)}
          empty={
            <Empty title="There are no keys yet" action={create}>
              Give each application its own key, so that its access can be revoked separately.
            </Empty>
          }
        />
      </Card>
    </>
  );
}
