/** Generates role tags for a role of the AWS auth method. */
import '../../components/daily.css';
import type { Endpoint } from '@holdfast/api';
import { useState } from 'react';
import type { ApiResponse } from '../../api/call.ts';
import { useDenial } from '../../api/use-denial-reason.ts';
import { CopyButton } from '../../components/copy.tsx';
import { Card, Rows, Warnings } from '../../components/page.tsx';
import { EndpointForm } from '../../forms/endpoint-form.tsx';

export function RoleTags({
  endpoint,
  mount,
  role,
}: {
  readonly endpoint: Endpoint;
  /** Below auth/, with its slash. */
  readonly mount: string;
  readonly role: string;
}) {
  const [response, setResponse] = useState<ApiResponse>();
  const whyNot = useDenial(`auth/${mount}role/${role}/tag`, 'update');
  const value = String(response?.data['tag_value']);
  return (
    <Card title="Role tags">
      <p className="help">{endpoint.description}</p>
      <EndpointForm
        endpoint={endpoint}
        operation="update"
        values={{ role }}
        options={{ mount: `auth/${mount}` }}
        help={{ policies: 'Some of the policies of the role. All of them when empty.' }}
        submit="Generate role tag"
        why={whyNot}
        before={async () => setResponse(undefined)}
        onDone={setResponse}
      />
      <Warnings lines={response?.warnings ?? []} />
      {response !== undefined && (
        <Rows
          rows={[
            { term: 'Tag key', value: <code>{String(response.data['tag_key'])}</code> },
            {
              term: 'Tag value',
              value: (
                <span className="with-copy">
                  <code>{value}</code>
                  <CopyButton text={value} label="Copy tag value" copied="Tag value copied!" />
                </span>
              ),
            },
          ]}
        />
      )}
    </Card>
  );
}
