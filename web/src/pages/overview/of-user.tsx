/** The overview page for users who do not operate the cluster, and for every namespace other than the root. */
import { Boxes } from 'lucide-react';
import type { ReactNode } from 'react';
import { mounting, reaches } from '../../api/reach.ts';
import { useAcl } from '../../api/use-acl.ts';
import { useNamespaces } from '../../api/use-namespaces.ts';
import { ButtonLink } from '../../components/button.tsx';
import { Card, Empty, Loading, PageHeader, Rows } from '../../components/page.tsx';
import { inNamespace, isWithin, namespaceLabel } from '../../session/namespace.ts';
import { useNamespace, useSession } from '../../session/use-store.ts';
import { GrantedCards, Shortcuts } from './granted.tsx';
import { useGranted } from './use-granted.ts';

export type UserOverviewProps = {
  /** Shown instead if the token has access to no secrets, roles or keys. */
  readonly instead?: ReactNode;
  /** Below the token's own cards. */
  readonly children?: ReactNode;
};

export default function UserOverview({ instead, children }: UserOverviewProps) {
  const { session } = useSession();
  const acl = useAcl();
  const namespace = useNamespace();
  const { names, loading } = useNamespaces();
  const granted = useGranted(acl);
  if (instead && granted.items === undefined) return <Loading what="Loading your secrets" />;
  if (instead && granted.items?.length === 0) return instead;
  const below = names.filter((name) => name !== namespace && isWithin(name, namespace));
  const empty = reaches(acl, mounting('mounts')) ? (
    <Empty
      title="There are no secrets here yet"
      action={<ButtonLink to="/secrets/enable">Enable an engine</ButtonLink>}
    />
  ) : (
    <Empty title="No secrets are shared with you yet">
      Ask an administrator for a policy that grants your team's folders or roles, and pass on the details
      below.
    </Empty>
  );
  return (
    <>
      <PageHeader title="Overview" actions={<ButtonLink to="/secrets/search">Find a secret</ButtonLink>}>
        {acl['estimated'] === true
          ? 'The engines that your token reaches. With the default policy, this page also shows your single secrets and roles.'
          : `What your policies let you use${namespace === '' ? '' : ` in ${namespace}`}.`}
      </PageHeader>
      <GrantedCards
        {...granted}
        empty={loading ? <Loading what="Loading your namespaces" /> : below.length === 0 && empty}
      />
      <Shortcuts
        what="namespaces"
        items={below.map((name) => ({
          to: inNamespace('/', name),
          label: name,
          text: 'Namespace',
          icon: <Boxes />,
        }))}
      />
      {children}
      {session !== undefined && !session.isOpaque && (
        <Card title="You">
          <Rows
            rows={[
              { term: 'Name', value: session.displayName },
              { term: 'Logged in to', value: `Namespace ${namespaceLabel(session.namespace)}` },
              { term: 'Policies', value: session.policies.join(', ') },
            ]}
          />
        </Card>
      )}
    </>
  );
}
