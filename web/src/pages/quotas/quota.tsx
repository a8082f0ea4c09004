/** One quota: read, change, delete. */

import { call } from '../../api/call.ts';
import { useDenialReason } from '../../api/use-denial-reason.ts';
import { useRead } from '../../api/use-read.ts';
import { ActionsCard } from '../../components/action-row.tsx';
import { DeleteAction } from '../../components/delete-action.tsx';
import { Card, ErrorNotice, Loading, PageHeader, Rows } from '../../components/page.tsx';
import { SummaryCard } from '../../forms/summary-card.tsx';
import { useRouteParams } from '../../use-route-params.ts';
import { quotaKind, quotasRoute } from './kinds.ts';
import { LABELS, QuotaForm } from './quota-form.tsx';

export default function Quota() {
  const { tab, name } = useRouteParams();
  const kind = quotaKind(tab);
  const request = `sys/quotas/${kind.type}/${name}`;
  const whyNot = useDenialReason([request]);
  const { answer, error, loading, again } = useRead(kind.item, { name });
  const { counter, ...stored } = answer?.data ?? {};
  const usage =
    typeof counter === 'number' ? `${counter} of ${String(stored['max_leases'])}` : 'Being counted';
  return (
    <>
      <PageHeader title={name} crumbs={[{ to: quotasRoute(kind), label: 'Quotas' }]} />
      <ErrorNotice error={error} title="This quota cannot be shown" />
      {loading && <Loading what="Loading the quota" />}
      {counter !== undefined && (
        <Card title="Usage">
          <Rows rows={[{ term: 'Leases on this cluster', value: usage }]} />
        </Card>
      )}
      {'name' in stored && (
        <>
          <SummaryCard
            endpoint={kind.item}
            data={stored}
            fields={kind.fields}
            labels={LABELS}
            why={whyNot(request, 'update')}
            onSaved={again}
          >
            {(editing, settled) => <QuotaForm {...editing} kind={kind} name={name} stored={settled} />}
          </SummaryCard>
          <ActionsCard title="Quota actions">
            <DeleteAction
              what="quota"
              name={name}
              text="The next less specific quota applies instead."
              why={whyNot(request, 'delete')}
              act={() => call(kind.item, 'delete', { name })}
              leavesTo={quotasRoute(kind)}
            >
              The {kind.one} <strong>{name}</strong> stops applying at once.
            </DeleteAction>
          </ActionsCard>
        </>
      )}
    </>
  );
}
