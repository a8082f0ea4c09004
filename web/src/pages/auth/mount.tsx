/** The page of one auth method. The URL selects the tab: its users or roles, its configuration, or its settings. */
import { useEffect } from 'react';
import { useLocation } from 'wouter';
import { creating } from '../../api/reach.ts';
import { useNames } from '../../api/use-names.ts';
import { ButtonLink } from '../../components/button.tsx';
import { Notice } from '../../components/page.tsx';
import { type DeclaredList, nounOf } from '../../declared.ts';
import { authMountRoute, createEntryRoute } from '../../route-paths.ts';
import { useRouteParams } from '../../use-route-params.ts';
import { BindRotation } from '../ldap/bind-rotation.tsx';
import { CollectionCard } from '../secrets/collection-list.tsx';
import { Configuration } from './configuration.tsx';
import { MethodLayout, tabsOf } from './method-layout.tsx';
import { MethodSettings } from './method-settings.tsx';
import { collectionOf, type Method } from './use-method.ts';

const NAMES_PER_PAGE = 500;

/** The users, roles or the like of an auth method. */
function Entries({ method, list }: { readonly method: Method; readonly list: DeclaredList }) {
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
    <CollectionCard
      label={noun.many}
      list={names}
      of={of}
      create={create}
      purpose={list.item.description.split('\n\n')[0]}
    />
  );
}

export default function AuthMethod() {
  const { mount, tab } = useRouteParams();
  return (
    <MethodLayout key={mount} mount={mount}>
      {(method) => <Part key={tab} method={method} tab={tab} />}
    </MethodLayout>
  );
}

function Part({ method, tab }: { readonly method: Method; readonly tab: string }) {
  const { mount, declared } = method;
  const [, go] = useLocation();
  const first = tab === '' ? tabsOf(declared)[0]?.name : undefined;
  useEffect(() => {
    if (first !== undefined) go(authMountRoute(mount.path, first), { replace: true });
  }, [first, mount.path, go]);
  if (first !== undefined) return null;
  const list = declared.lists.find(({ path }) => path === tab);
  if (list !== undefined) return <Entries method={method} list={list} />;
  if (tab === 'settings') return <MethodSettings method={method} />;
  if (tab === 'config' && declared.config !== undefined) {
    const rotation = method.mount.type === 'ldap' ? declared.at('config/rotate-root') : undefined;
    return (
      <>
        {declared.settings.map((endpoint) => (
          <Configuration key={endpoint.path} method={method} endpoint={endpoint} />
        ))}
        {rotation !== undefined && <BindRotation mount={`auth/${method.mount.path}`} endpoint={rotation} />}
      </>
    );
  }
  return <Notice tone="warning" title={`This method has no tab "${tab}".`} />;
}
