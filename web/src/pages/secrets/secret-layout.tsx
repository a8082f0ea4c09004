/** The frame of the pages about one secret. */
import '../../components/daily.css';
import type { ReactNode } from 'react';
import { ErrorNotice, Loading, PageHeader, Tabs, useOpenTab } from '../../components/page.tsx';
import { secretRoute } from '../../route-paths.ts';
import { useRouteParams } from '../../use-route-params.ts';
import { kvCrumbs } from './crumbs.ts';
import type { Mount } from './mounts.ts';
import { leafOf } from './path.ts';
import { useMount } from './use-mount.ts';
import { type May, useRights } from './use-rights.ts';

/** A secret's mount and path, and the token's capabilities on it. */
export type SecretProps = { readonly mount: Mount; readonly path: string; readonly may: May };

/** `children` gets the secret, once its mount and the capabilities are known. */
export function SecretLayout({
  actions,
  children,
}: {
  readonly actions?: (secret: SecretProps) => ReactNode;
  readonly children: (secret: SecretProps) => ReactNode;
}) {
  const { mount: mountPath, path } = useRouteParams();
  const { mount, error } = useMount(mountPath);
  const may = useRights(mountPath, path, mount?.version);
  // The tabs check the ACL too, because `may` allows everything for a token that cannot query its capabilities.
  const needs = [{ path: `${mountPath}metadata/${path}`, can: 'read' }] as const;
  const tabs = [
    {
      to: secretRoute(mountPath, path),
      also: secretRoute(mountPath, path, 'edit'),
      label: 'Secret',
      needs: [{ path: `${mountPath}data/${path}` }],
    },
    { to: secretRoute(mountPath, path, 'versions'), label: 'Versions', needs },
    { to: secretRoute(mountPath, path, 'diff'), label: 'Compare', needs },
    { to: secretRoute(mountPath, path, 'metadata'), label: 'Metadata', needs },
  ];
  const part = useOpenTab(tabs);
  return (
    <>
      <PageHeader
        title={leafOf(path)}
        part={part === 'Secret' ? undefined : part}
        crumbs={kvCrumbs(mountPath, path)}
        actions={mount && may && actions?.({ mount, path, may })}
      />
      {may?.('metadata', 'read') && (
        <Tabs
          label={leafOf(path)}
          tabs={tabs.filter(({ label }) => label !== 'Compare' || may('data', 'read'))}
        />
      )}
      <ErrorNotice error={error} title="This engine cannot be shown" />
      {may === undefined && error === undefined && <Loading what="Loading the engine" />}
      {mount && may && (
        <div key={`${mountPath} ${path}`} className="stack">
          {children({ mount, path, may })}
        </div>
      )}
    </>
  );
}
