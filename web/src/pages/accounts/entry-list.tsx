/**
 * Lists the entries, such as roles, in the open tab of a database, LDAP or AWS engine. If their names contain slashes, it shows
 * one folder at a time.
 */
import type { ReactNode } from 'react';
import { useNames } from '../../api/use-names.ts';
import { ButtonLink } from '../../components/button.tsx';
import { folderOf } from '../../declared.ts';
import { useRouteParams } from '../../use-route-params.ts';
import { CollectionCard } from '../secrets/collection-list.tsx';
import { collectionOf, type Engine, kindOf } from './engine.ts';
import { EngineHeader } from './engine-header.tsx';

const NAMES_PER_PAGE = 500;

export function EntryList({
  engine,
  hint,
}: {
  readonly engine: Engine /** In an empty list, after its purpose. */;
  readonly hint?: ReactNode;
}) {
  const { mount, tab, name: inside } = useRouteParams();
  const folder = inside && `${inside}/`;
  const kind = kindOf(engine, tab);
  const list = useNames(kind.list, inside === '' ? {} : { name: inside }, {
    mount,
    pageSize: NAMES_PER_PAGE,
  });
  const create = (
    <ButtonLink
      to={`${engine.route(mount, kind.tab)}/create`}
      kind="primary"
      needs={{ path: `${mount}${folderOf(kind.list.path)}/`, change: true, except: /\/check-(?:in|out)$/ }}
    >
      Create {kind.one}
    </ButtonLink>
  );
  return (
    <>
      <EngineHeader engine={engine} mount={mount} />
      <CollectionCard
        key={tab + folder}
        title={folder === '' ? kind.many : `${kind.many} in ${folder}`}
        label={kind.many}
        list={list}
        of={collectionOf(engine, mount, kind)}
        folder={folder}
        create={create}
        purpose={
          <>
            {kind.purpose} {hint}
          </>
        }
      />
    </>
  );
}
