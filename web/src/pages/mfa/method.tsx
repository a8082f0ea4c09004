/** A TOTP method: a new one, or one with its settings and the secrets of its users. */

import { mfaTotpMethod, mfaTotpMethods } from '@holdfast/api/endpoints/identity-mfa';
import { ButtonLink } from '../../components/button.tsx';
import { Card, PageHeader } from '../../components/page.tsx';
import { EndpointForm } from '../../forms/endpoint-form.tsx';
import { EndpointCard } from '../../forms/summary-card.tsx';
import { useGo } from '../../leaving/use-go.ts';
import { mfaRoute } from '../../route-paths.ts';
import { useRouteParams } from '../../use-route-params.ts';
import { CRUMBS, Edit } from './edit.tsx';
import { Secrets } from './secrets.tsx';
import { methodName, useListed } from './use-listed.ts';

const MORE = ['max_validation_attempts', 'period', 'digits', 'algorithm', 'skew', 'key_size', 'qr_size'];

const FORM = {
  operation: 'update',
  fields: ['method_name', 'issuer', 'enable_self_enrollment', ...MORE],
  required: ['issuer'],
  more: MORE,
  labels: { method_name: 'Name', enable_self_enrollment: 'Self-enrollment', qr_size: 'QR code size' },
} as const;

export default function MethodPage() {
  const { name: id } = useRouteParams();
  if (id === '') return <NewMethod />;
  return (
    <Edit
      key={id}
      what="method"
      endpoint={mfaTotpMethod}
      values={{ method_id: id }}
      nameOf={methodName}
      deletion="The secrets of its users stop working. Remove it from its enforcements first."
    >
      {(stored) => (
        <>
          <EndpointCard
            {...stored}
            endpoint={mfaTotpMethod}
            fields={FORM.fields}
            labels={FORM.labels}
            facts={[{ term: 'ID', value: <code>{id}</code> }]}
            form={(data) => ({
              ...FORM,
              initial: { ...data, method_name: data['name'] },
              values: { method_id: id },
            })}
          />
          <Secrets methodId={id} />
        </>
      )}
    </Edit>
  );
}

function NewMethod() {
  const go = useGo();
  const { items } = useListed(mfaTotpMethods);
  return (
    <>
      <PageHeader title="Create method" crumbs={CRUMBS} />
      <Card title="New TOTP method">
        <EndpointForm
          {...FORM}
          endpoint={mfaTotpMethods}
          shape={(values) => {
            // A write would change the method that has the name.
            const name = String(values['method_name'] ?? '').trim();
            if (name !== '' && items.some((method) => method['name'] === name))
              throw new Error(`A method named "${name}" already exists.`);
            return values;
          }}
          submit="Create method"
          onDone={({ data }) => go(mfaRoute('methods', String(data['method_id'])))}
          cancel={<ButtonLink to="/mfa">Cancel</ButtonLink>}
        />
      </Card>
    </>
  );
}
