/** The frame of the pages of one auth method. */
import type { ReactNode } from 'react';
import type { Area } from '../../api/reach.ts';
import { ErrorNotice, Loading, TabbedHeader, Tag } from '../../components/page.tsx';
import { type Declared, nounOf } from '../../declared.ts';
import { authMountRoute } from '../../route-paths.ts';
import { settingsArea } from '../secrets/mounts.ts';
import { type Method, useMethod } from './use-method.ts';

/** Returns the tabs of an auth method. The method's base URL redirects to the first. */
export function tabsOf(declared: Declared): readonly { readonly name: string; readonly label: string }[] {
  return [
    ...declared.lists.map(({ path }) => ({ name: path, label: nounOf(path).many })),
    ...(declared.config === undefined ? [] : [{ name: 'config', label: 'Configuration' }]),
    { name: 'settings', label: 'Settings' },
  ];
}

export function MethodLayout({
  mount,
  children,
}: {
  /** Below auth/, with its slash. */
  readonly mount: string;
  readonly children: (method: Method) => ReactNode;
}) {
  const { method, error } = useMethod(mount);
  const tabs =
    method === undefined
      ? []
      : tabsOf(method.declared).map(({ name, label }) => ({
          to: authMountRoute(mount, name),
          label,
          needs: [areaOf(mount, name)],
        }));
  return (
    <>
      <TabbedHeader
        title={mount}
        label={`Parts of ${mount}`}
        tabs={tabs}
        crumbs={[{ to: '/auth', label: 'Auth methods' }]}
        tags={method !== undefined && <Tag tone="info">{method.type.label}</Tag>}
      >
        {method?.mount.description}
      </TabbedHeader>
      <ErrorNotice error={error} title="This auth method cannot be shown" />
      {method === undefined && error === undefined && <Loading what="Loading the auth method" />}
      {method !== undefined && children(method)}
    </>
  );
}

function areaOf(mount: string, tab: string): Area {
  if (tab === 'settings') return settingsArea(`auth/${mount}`);
  return { path: `auth/${mount}${tab}` };
}
