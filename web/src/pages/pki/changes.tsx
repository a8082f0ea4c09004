/** The settings of a role or an issuer. They go as a patch: an update would reset each field that is empty. */
import type { Endpoint } from '@holdfast/api';
import { useState } from 'react';
import type { Answer, Json } from '../../api/call.ts';
import type { Reading } from '../../api/use-read.ts';
import { Card, Notice, Warnings } from '../../components/page.tsx';
import { EndpointForm } from '../../forms/endpoint-form.tsx';
import { useSettled } from '../../leaving/use-settled.ts';
import { usePlace } from '../../use-place.ts';
import { layoutOf } from './orders.ts';

type Props = {
  readonly endpoint: Endpoint;
  readonly values: Json;
  readonly reading: Reading;
  readonly first: readonly string[];
  readonly why: string | undefined;
};

export function Changes({ reading, first, ...form }: Props) {
  const { mount } = usePlace();
  const [saved, setSaved] = useState<Answer>();
  const data = useSettled(reading.answer)?.data;
  if (data === undefined) return null;
  // A list field would split the JSON of a policy at its commas.
  const without = String(data['policy_identifiers']).includes('{') ? ['policy_identifiers'] : [];
  return (
    <Card title="Settings">
      {saved !== undefined && <Notice tone="success" live title="Saved" />}
      <Warnings lines={saved?.warnings ?? []} />
      <EndpointForm
        key={JSON.stringify(data)}
        {...form}
        {...layoutOf(form.endpoint, { first, without })}
        operation="patch"
        initial={data}
        options={{ mount }}
        submit="Save"
        onDone={(answer) => {
          setSaved(answer);
          reading.again();
        }}
      />
    </Card>
  );
}
