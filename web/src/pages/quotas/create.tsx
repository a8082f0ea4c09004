import { isThere } from '../../api/is-there.ts';
import { TextField } from '../../components/field.tsx';
import { Card, PageHeader } from '../../components/page.tsx';
import { useGo } from '../../leaving/use-go.ts';
import { useTyped } from '../../leaving/use-typed.ts';
import { usePlace } from '../../use-place.ts';
import { quotaKind, quotaPlace, quotasPlace } from './kinds.ts';
import { QuotaForm } from './quota-form.tsx';

export default function CreateQuota() {
  const go = useGo();
  const kind = quotaKind(usePlace().tab);
  const typed = useTyped('name', '');
  const name = typed.value.trim();
  return (
    <>
      <PageHeader title={`Create ${kind.one}`} crumbs={[{ to: quotasPlace(kind), label: 'Quotas' }]} />
      <Card title="New quota">
        <QuotaForm
          kind={kind}
          name={name}
          submit="Create quota"
          before={async () => {
            if (await isThere(kind.item, { name }))
              throw new Error(`A ${kind.one} named "${name}" already exists. Open it to edit it.`);
          }}
          onDone={() => go(quotaPlace(kind, name))}
        >
          <TextField label="Name" value={typed.value} onChange={typed.set} />
        </QuotaForm>
      </Card>
    </>
  );
}
