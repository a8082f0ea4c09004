/** The page of one auth method. The URL selects the tab: its users or roles, its configuration, or its settings. */
import { useEffect } from 'react';
import { useLocation } from 'wouter';
import { Notice } from '../../components/page.tsx';
import { authMountRoute } from '../../route-paths.ts';
import { useRouteParams } from '../../use-route-params.ts';
import { BindRotation } from '../ldap/bind-rotation.tsx';
import { Configuration } from './configuration.tsx';
import { Entries } from './entries.tsx';
import { MethodLayout, tabsOf } from './method-layout.tsx';
import { MethodSettings } from './method-settings.tsx';
import type { Method } from './use-method.ts';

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
