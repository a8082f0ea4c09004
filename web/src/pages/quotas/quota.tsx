/** One quota: read, change, delete. */
import { useState } from 'react';
import { call } from '../../api/call.ts';
import { useWhyNotMay } from '../../api/use-may.ts';
import { useRead } from '../../api/use-read.ts';
import { DeleteAction } from '../../components/delete-action.tsx';
import { Card, ErrorNotice, Loading, Notice, PageHeader, Rows } from '../../components/page.tsx';
import { useGo } from '../../leaving/use-go.ts';
import { useSettled } from '../../leaving/use-settled.ts';
import { usePlace } from '../../use-place.ts';
import { quotaKind, quotasPlace } from './kinds.ts';
import { QuotaForm } from './quota-form.tsx';

export default function Quota() {
  const go = useGo();
  const { tab, name } = usePlace();
  const kind = quotaKind(tab);
  const request = `sys/quotas/${kind.type}/${name}`;
  const whyNot = useWhyNotMay([request]);
  const { answer, error, loading, again } = useRead(kind.item, { name });
  const { counter, ...stored } = useSettled(answer)?.data ?? {};
  const [saved, setSaved] = useState(false);
  const usage =
    typeof counter === 'number' ? `${counter} of ${String(stored['max_leases'])}` : 'Being counted';
  return (
    <>
      <PageHeader title={name} crumbs={[{ to: quotasPlace(kind), label: 'Quotas' }]} />
      <ErrorNotice error={error} title="This quota cannot be shown" />
      {loading && <Loading what="Loading the quota" />}
      {saved && <Notice tone="success" live title="Saved." />}
      {counter !== undefined && (
        <Card title="Usage">
          <Rows rows={[{ term: 'Leases on this cluster', value: usage }]} />
        </Card>
      )}
      {'name' in stored && (
        <>
          <Card title="Settings">
            <QuotaForm
              key={JSON.stringify(stored)}
              kind={kind}
              name={name}
              stored={stored}
              submit="Save"
              onDone={() => {
                setSaved(true);
                again();
              }}
            />
          </Card>
          <Card title="Quota actions">
            <div className="actions-list">
              <DeleteAction
                what="quota"
                name={name}
                text="The next less specific quota applies instead."
                why={whyNot(request, 'delete')}
                act={async () => {
                  await call(kind.item, 'delete', { name });
                  go(quotasPlace(kind));
                }}
              >
                The {kind.one} <strong>{name}</strong> stops applying at once.
              </DeleteAction>
            </div>
          </Card>
        </>
      )}
    </>
  );
}
