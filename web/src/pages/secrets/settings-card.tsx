/** A card with settings that the server keeps: read, changed, saved, and read again. */

import type { Endpoint } from '@holdfast/api';
import type { Json } from '../../api/call.ts';
import { isDenied } from '../../api/denied.ts';
import { hasStatus } from '../../api/server-error.ts';
import { useRead } from '../../api/use-read.ts';
import { Card, ErrorNotice, Loading, type Row } from '../../components/page.tsx';
import type { EndpointFormProps } from '../../forms/endpoint-form.tsx';
import { EndpointCard } from '../../forms/summary-card.tsx';

export type SettingsForm = Pick<
  EndpointFormProps,
  'fields' | 'initial' | 'labels' | 'help' | 'more' | 'values' | 'groups' | 'required' | 'shape'
>;

export function SettingsCard({
  title,
  endpoint,
  values = {},
  options = {},
  form,
  unset,
  isOptional = false,
  facts,
  why,
}: {
  readonly title: string;
  /** Read and written by the same path. */
  readonly endpoint: Endpoint;
  readonly values?: Readonly<Record<string, unknown>>;
  readonly options?: { readonly mount?: string };
  /** Returns the form's layout and initial values for the stored settings. */
  readonly form: (settings: Json) => SettingsForm;
  /** A constant that stands for the settings before their first write, when a read gives 404. */
  readonly unset?: Json;
  /** The mount works without these settings, so the card does not open as a form while they are unset. */
  readonly isOptional?: boolean;
  readonly facts?: readonly Row[];
  readonly why: string | undefined;
}) {
  const { answer, error, loading, again } = useRead(endpoint, values, options);
  const isUnset = unset !== undefined && hasStatus(error, 404);
  const data = answer?.data ?? (isUnset ? unset : undefined);
  if (data === undefined) {
    return (
      <Card title={title}>
        {isDenied(error) ? (
          <p className="muted">Your policies do not include these settings.</p>
        ) : (
          <ErrorNotice error={error} title="The settings cannot be read" />
        )}
        {loading && <Loading what="Loading the settings" />}
      </Card>
    );
  }
  const { fields, labels } = form(data);
  return (
    <EndpointCard
      {...{ title, endpoint, data, fields, labels, facts, why }}
      mount={options.mount}
      isNew={isUnset && !isOptional}
      intro={!isUnset && <ErrorNotice error={error} title="The settings cannot be read" />}
      onSaved={again}
      form={(settings) => ({ values, ...form(settings) })}
    />
  );
}
