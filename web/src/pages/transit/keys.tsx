/** The keys of a transit engine. */
import { transitKeys } from '@holdfast/api/endpoints/transit-keys';
import { KeyRound } from 'lucide-react';
import { creating } from '../../api/reach.ts';
import { useNames } from '../../api/use-names.ts';
import { ButtonLink } from '../../components/button.tsx';
import { createKeyRoute } from '../../route-paths.ts';
import { useRouteParams } from '../../use-route-params.ts';
import { CollectionCard } from '../secrets/collection-list.tsx';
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
      <CollectionCard
        label="Keys"
        list={list}
        icon={KeyRound}
        of={transitKeysOf(mount)}
        create={create}
        purpose="Give each application its own key, so that its access can be revoked separately."
      />
    </>
  );
}
