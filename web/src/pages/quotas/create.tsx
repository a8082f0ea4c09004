import { itemExists } from '../../api/item-exists.ts';
import { TextField } from '../../components/field.tsx';
import { Card, PageHeader } from '../../components/page.tsx';
import { useDraft } from '../../leaving/use-draft.ts';
import { useGo } from '../../leaving/use-go.ts';
import { useRouteParams } from '../../use-route-params.ts';
import { quotaKind, quotaRoute, quotasRoute } from './kinds.ts';
import { QuotaForm } from './quota-form.tsx';

export default function CreateQuota() {
  const go = useGo();
  const kind = quotaKind(useRouteParams().tab);
  const typed = useDraft('name', '');
  const name = typed.value.trim();
  return (
    <>
      <PageHeader title={`Create ${kind.one}`} crumbs={[{ to: quotasRoute(kind), label: 'Quotas' }]} />
      <Card title="New quota">
        <QuotaForm
          kind={kind}
          name={name}
          submit="Create quota"
          before={async () => {
            if (await itemExists(kind.item, { name }))
              throw new Error(`A ${kind.one} named "${name}" already exists. Open it to edit it.`);
          }}
          onDone={() => go(quotaRoute(kind, name))}
        >
          <TextField label="Name" value={typed.value} onChange={typed.set} />
        </QuotaForm>
      </Card>
    </>
  );
}
