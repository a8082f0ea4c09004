/** The form that creates or changes a quota. */
import type { Json } from '../../api/call.ts';
import { useDenial } from '../../api/use-denial-reason.ts';
import { ButtonLink } from '../../components/button.tsx';
import { CheckedForm, type CheckedFormProps } from '../../forms/checked-form.tsx';
import { useEndpointForm } from '../../forms/use-endpoint-form.ts';
import { type QuotaKind, quotasRoute } from './kinds.ts';

type Props = Pick<CheckedFormProps, 'submit' | 'before' | 'onDone' | 'cancel' | 'children'> & {
  readonly kind: QuotaKind;
  readonly name: string;
  readonly stored?: Json;
};

export const LABELS = { max_leases: 'Maximum leases', inheritable: 'Include child namespaces' };

export function QuotaForm({ kind, name, stored = {}, ...rest }: Props) {
  const whyNot = useDenial(name === '' ? undefined : `sys/quotas/${kind.type}/${name}`, 'update');
  const required = kind.fields.slice(0, 1);
  const form = useEndpointForm({
    endpoint: kind.item,
    operation: 'update',
    fields: kind.fields,
    required,
    // A quota with an empty path is inheritable by default. Its checkbox starts cleared, so that a path that is typed later does
    // not become inheritable by accident.
    initial: {
      ...stored,
      secondary_rate: stored['secondary_rate'] || '',
      inheritable: stored['inheritable'] === true && stored['path'] !== '',
    },
    values: { name },
    shape: (values) =>
      stored['path'] === '' && stored['inheritable'] === false ? { inheritable: false, ...values } : values,
  });
  return (
    <CheckedForm
      cancel={<ButtonLink to={quotasRoute(kind)}>Cancel</ButtonLink>}
      {...rest}
      form={form}
      required={required}
      labels={LABELS}
      help={{ inheritable: 'For a path that names a namespace. An empty path includes them by default.' }}
      why={name === '' ? 'Enter a name.' : whyNot}
    />
  );
}
