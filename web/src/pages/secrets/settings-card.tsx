/** A card with a form over settings that the server keeps: read, changed, saved, and read again. */
import type { Endpoint } from '@holdfast/api';
import { useState } from 'react';
import type { Answer, Json } from '../../api/call.ts';
import { ServerError } from '../../api/server-error.ts';
import { useRead } from '../../api/use-read.ts';
import { Card, ErrorNotice, Loading, Notice, Warnings } from '../../components/page.tsx';
import { EndpointForm, type EndpointFormProps } from '../../forms/endpoint-form.tsx';
import { useSettled } from '../../leaving/use-settled.ts';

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
  why,
}: {
  readonly title: string;
  /** Read and written by the same path. */
  readonly endpoint: Endpoint;
  readonly values?: Readonly<Record<string, unknown>>;
  readonly options?: { readonly mount?: string };
  /** The form over what the server has now. */
  readonly form: (settings: Json) => SettingsForm;
  /** A constant that stands for the settings before their first write, when a read gives 404. */
  readonly unset?: Json;
  readonly why: string | undefined;
}) {
  const { answer, error, loading, again } = useRead(endpoint, values, options);
  const isUnset = unset !== undefined && error instanceof ServerError && error.status === 404;
  const settled = useSettled(answer?.data ?? (isUnset ? unset : undefined));
  const [saved, setSaved] = useState<Answer>();
  return (
    <Card title={title}>
      <ErrorNotice error={isUnset ? undefined : error} title="The settings cannot be read" />
      {loading && <Loading what="Loading the settings" />}
      {saved !== undefined && <Notice tone="success" live title="Saved" />}
      <Warnings lines={saved?.warnings ?? []} />
      {settled !== undefined && (
        <EndpointForm
          key={JSON.stringify(settled)}
          endpoint={endpoint}
          operation="update"
          values={values}
          options={options}
          submit="Save"
          why={why}
          {...form(settled)}
          onDone={(done) => {
            setSaved(done);
            again();
          }}
        />
      )}
    </Card>
  );
}
