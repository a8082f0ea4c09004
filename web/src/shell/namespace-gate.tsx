/** Shows the pages of a namespace once it is known to exist and not to be locked. */
import { sysInternalUiMounts } from '@holdfast/api/endpoints/sys-internal';
import { type ReactNode, useEffect } from 'react';
import { useLocation } from 'wouter';
import { namespaceProblem } from '../api/namespace-problem.ts';
import { useRead } from '../api/use-read.ts';
import { ButtonLink } from '../components/button.tsx';
import { Loading, PageHeader } from '../components/page.tsx';
import { lazyPage } from '../lazy-page.tsx';
import { isRootOnlyPage } from '../navigation.ts';
import { homeStore, inNamespace, namespaceLabel, namespacesChanged } from '../session/namespace.ts';
import { useNamespace, useStore } from '../session/use-store.ts';

const Locked = lazyPage(() => import('../pages/namespaces/locked.tsx'));

export default function NamespaceGate({ children }: { readonly children: ReactNode }) {
  const namespace = useNamespace();
  const home = useStore(homeStore);
  const [path] = useLocation();
  // Probe the namespace without a token: the response is then short, and consumes none of the token's uses.
  const reading = useRead(sysInternalUiMounts, {}, { token: null });
  const trouble = namespaceProblem(reading);
  useEffect(() => namespacesChanged.subscribe(reading.again), [reading.again]);
  if (reading.loading) return <Loading what="Loading the namespace" />;
  if (trouble === 'locked') return <Locked />;
  if (trouble === undefined && !isRootOnlyPage(path)) return children;
  return (
    <>
      {trouble === undefined ? (
        <PageHeader title="Only in the root namespace">This page manages the whole cluster.</PageHeader>
      ) : (
        <PageHeader title="Namespace not found">This cluster has no namespace {namespace}.</PageHeader>
      )}
      {namespace !== home && (
        <div className="form-actions">
          <ButtonLink
            kind="primary"
            to={inNamespace(home === '' && trouble === undefined ? path : '/', home)}
          >
            Go to {namespaceLabel(home)}
          </ButtonLink>
        </div>
      )}
    </>
  );
}
