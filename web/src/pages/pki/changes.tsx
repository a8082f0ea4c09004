/**
 * The settings card of a role or an issuer. Changes are sent as a patch, because an update would reset every omitted field. The
 * fields in `first` are shown unfolded.
 */

import type { Endpoint } from '@holdfast/api';
import type { Json } from '../../api/call.ts';
import type { ReadResult } from '../../api/use-read.ts';
import { EndpointCard } from '../../forms/summary-card.tsx';
import { useRouteParams } from '../../use-route-params.ts';
import { layoutOf } from './operations.ts';

type Props = {
  readonly endpoint: Endpoint;
  readonly values: Json;
  readonly reading: ReadResult;
  readonly first: readonly string[];
  readonly why: string | undefined;
};

export function Changes({ reading, first, why, endpoint, values }: Props) {
  const { mount } = useRouteParams();
  const data = reading.answer?.data;
  if (data === undefined) return null;
  // A list field would split the JSON of a policy at its commas.
  const without = String(data['policy_identifiers']).includes('{') ? ['policy_identifiers'] : [];
  const layout = layoutOf(endpoint, { first, without });
  return (
    <EndpointCard
      {...{ endpoint, mount, data, why }}
      fields={[...layout.fields, ...without]}
      onSaved={reading.again}
      form={() => ({ ...layout, values, operation: 'patch' })}
    />
  );
}
