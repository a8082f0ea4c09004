/** The quotas of one type. */

import { listing, reaches } from '../../api/reach.ts';
import { useAcl } from '../../api/use-acl.ts';
import { useNames } from '../../api/use-names.ts';
import { ButtonLink } from '../../components/button.tsx';
import { NameList } from '../../components/name-list.tsx';
import { Card, Empty, PageHeader, Tabs } from '../../components/page.tsx';
import { useRouteParams } from '../../use-route-params.ts';
import { QUOTA_KINDS, type QuotaKind, quotaKind, quotaRoute, quotasRoute } from './kinds.ts';

const TABS = QUOTA_KINDS.map((kind) => ({
  to: quotasRoute(kind),
  label: kind.many,
  needs: listing(`sys/quotas/${kind.type}/`),
}));

export default function Quotas() {
  const kind = quotaKind(useRouteParams().tab);
  return (
    <>
      <PageHeader title="Quotas" part={kind.many}>
        A request over a quota is refused with status 429. Of the quotas here, only the most specific of each
        type applies.
      </PageHeader>
      <Tabs label="Quotas" tabs={TABS} />
      <Names key={kind.type} kind={kind} />
    </>
  );
}

function Names({ kind }: { readonly kind: QuotaKind }) {
  const acl = useAcl();
  const list = useNames(kind.list, {});
  const create = (
    <ButtonLink
      to={`/quotas/${kind.type}/create`}
      kind="primary"
      needs={{ path: `sys/quotas/${kind.type}/`, change: true }}
    >
      Create quota
    </ButtonLink>
  );
  return (
    <Card title={kind.many} actions={list.names.length > 0 && create}>
      <NameList
        label={kind.many}
        list={list}
        to={(name) =>
          reaches(acl, { path: `sys/quotas/${kind.type}/${name}`, can: 'read' })
            ? quotaRoute(kind, name)
            : undefined
        }
        empty={
          <Empty title={`There is no ${kind.one}`} action={create}>
            {kind.about}
          </Empty>
        }
      />
    </Card>
  );
}
