/** The clients, providers, scopes, assignments or keys of the OIDC provider. */

import { creating, listing, reaches } from '../../api/reach.ts';
import { useAcl } from '../../api/use-acl.ts';
import { useNames } from '../../api/use-names.ts';
import { ButtonLink } from '../../components/button.tsx';
import { NameList } from '../../components/name-list.tsx';
import { Card, Empty, PageHeader, type Tab, Tabs, Tag } from '../../components/page.tsx';
import { useRouteParams } from '../../use-route-params.ts';
import { NotFound } from '../not-found.tsx';
import { createRoute, itemRoute, KINDS, type Kind, kindAt, listRoute, pathOf } from './kinds.ts';

const TABS: readonly Tab[] = KINDS.map((kind) => ({
  to: listRoute(kind),
  label: kind.title,
  needs: listing(`identity/oidc/${kind.one}/`),
}));

export default function List() {
  const kind = kindAt(useRouteParams().tab);
  if (kind === undefined) return <NotFound />;
  return (
    <>
      <PageHeader title="OIDC provider" part={kind.title}>
        Applications can log their users in through this server, with any of its auth methods.
      </PageHeader>
      <Tabs label="OIDC provider" tabs={TABS} />
      <Names key={kind.one} kind={kind} />
    </>
  );
}

function Names({ kind }: { readonly kind: Kind }) {
  const acl = useAcl();
  const list = useNames(kind.list, {});
  const create = (
    <ButtonLink to={createRoute(kind)} kind="primary" needs={creating(pathOf(kind))}>
      Create {kind.one}
    </ButtonLink>
  );
  return (
    <Card title={kind.title} actions={list.names.length > 0 && create}>
      <p className="help">{kind.help}</p>
      <NameList
        label={kind.title}
        list={list}
        to={(name) =>
          reaches(acl, { path: `identity/oidc/${kind.one}/${name}`, can: 'read' })
            ? itemRoute(kind, name)
            : undefined
        }
        kind={(name) => name === kind.builtIn && <Tag>built-in</Tag>}
        empty={<Empty title={`There is no ${kind.one}`} action={create} />}
      />
    </Card>
  );
}
