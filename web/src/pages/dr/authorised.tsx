import type { ReactNode } from 'react';
import { useLocation } from 'wouter';
import type { CallOptions } from '../../api/call.ts';
import { useCluster } from '../../cluster/use-cluster.ts';
import { ButtonLink } from '../../components/button.tsx';
import { Card, Empty } from '../../components/page.tsx';
import { useSecret } from '../../session/use-store.ts';
import { Authorise } from './authorise.tsx';

/**
 * Renders `children` once the user is authorized, and passes it the options for its calls: the session on a serving cluster, and
 * otherwise a DR operation token.
 */
export function Authorised({ children }: { readonly children: (options: CallOptions) => ReactNode }) {
  const { screen } = useCluster();
  const [path] = useLocation();
  const token = useSecret('operation-token');
  if (screen === 'app') return children({});
  if (screen === 'login') {
    return (
      <Empty
        title="This page requires a login"
        action={
          <ButtonLink to={`/login?next=${path}`} kind="primary">
            Log in
          </ButtonLink>
        }
      />
    );
  }
  return (
    <>
      <Card title="Authorization">
        <Authorise />
      </Card>
      {token && children({ token })}
    </>
  );
}
