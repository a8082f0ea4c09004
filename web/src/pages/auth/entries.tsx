/** The users, roles or the like of an auth method. */

import { creating } from '../../api/reach.ts';
import { useNames } from '../../api/use-names.ts';
import { ButtonLink } from '../../components/button.tsx';
import { Card, Empty } from '../../components/page.tsx';
import { type DeclaredList, nounOf } from '../../declared.ts';
import { createEntryRoute } from '../../route-paths.ts';
import { CollectionList } from '../secrets/collection-list.tsx';
import { collectionOf, type Method } from './use-method.ts';

const NAMES_PER_PAGE = 500;

export function Entries({ method, list }: { readonly method: Method; readonly list: DeclaredList }) {
  const { path: mount } = method.mount;
  const noun = nounOf(list.path);
  const paged = list.list.fields['limit'] !== undefined && { pageSize: NAMES_PER_PAGE };
  const names = useNames(list.list, {}, { mount: `auth/${mount}`, ...paged });
  const of = collectionOf(method, list);
  const create = list.item.operations.update !== undefined && (
    <ButtonLink
      to={createEntryRoute(mount, list.path)}
      kind="primary"
      needs={list.item.path.endsWith('...}') ? { path: of.path, change: true } : creating(of.path)}
    >
      Create {noun.one}
    </ButtonLink>
  );
  return (
    <Card title={noun.many} actions={(names.names.length > 0 || names.error !== undefined) && create}>
      <CollectionList
        label={noun.many}
        list={names}
        of={of}
        empty={
          <Empty title={`There are no ${noun.many.toLowerCase()} yet`} action={create}>
            {list.item.description.split('\n\n')[0]}
          </Empty>
        }
      />
    </Card>
  );
}
