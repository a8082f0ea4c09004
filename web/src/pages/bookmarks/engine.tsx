/** A bookmark into a secrets engine, whose type decides the page. */

import { Redirect, useParams, useSearchParams } from 'wouter';
import { useAcl } from '../../api/use-acl.ts';
import { AfterAcl } from '../../components/after-acl.tsx';
import { ErrorNotice, Loading, PageHeader } from '../../components/page.tsx';
import { useRouteParams } from '../../use-route-params.ts';
import { useMount } from '../secrets/use-mount.ts';
import { engineRoute } from './engine-routes.ts';

export default function EngineBookmark() {
  const params = useRouteParams();
  const { '*': rest = '' } = useParams<{ readonly '*'?: string }>();
  const [query] = useSearchParams();
  const { mount, error } = useMount(params.mount);
  const acl = useAcl();
  if (mount !== undefined) {
    return (
      <AfterAcl>
        <Redirect replace to={engineRoute(mount, rest, query, acl)} />
      </AfterAcl>
    );
  }
  if (error === undefined) return <Loading what="Loading the engine" />;
  return (
    <>
      <PageHeader title={params.mount} crumbs={[{ to: '/secrets', label: 'Secrets' }]} />
      <ErrorNotice error={error} title="This engine cannot be shown" />
    </>
  );
}
