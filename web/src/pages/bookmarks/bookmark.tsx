/** Redirects a URL of Vault's or OpenBao's UI. It is translated before the login, which then leads to our route. */
import { useState } from 'react';
import { Redirect } from 'wouter';
import { useCluster } from '../../cluster/use-cluster.ts';
import { ButtonLink } from '../../components/button.tsx';
import { Empty, PageHeader } from '../../components/page.tsx';
import { vaultRoute } from './vault-routes.ts';

export default function Bookmark() {
  const { screen } = useCluster();
  // The router has decoded the address in part, and cannot tell %2F from %252F any more.
  const [{ pathname, search, searchParams }] = useState(() => new URL(location.href));
  const route = vaultRoute(pathname + search);
  const method = searchParams.get('with');
  if (screen === 'login' && (method !== null || route === undefined)) {
    const query = new URLSearchParams({ next: route ?? '/', ...(method !== null && { with: method }) });
    return <Redirect replace to={`/login?${query}`} />;
  }
  if (route !== undefined) return <Redirect replace to={route} />;
  return (
    <>
      <PageHeader title="No matching page" />
      <Empty
        title="Holdfast does not have this page of Vault."
        action={<ButtonLink to="/">Go to the overview</ButtonLink>}
      />
    </>
  );
}
