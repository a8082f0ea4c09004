/** The configuration of an auth method: whose logins are good. */

import type { Endpoint } from '@holdfast/api';
import { useState } from 'react';
import type { Json } from '../../api/call.ts';
import { ServerError } from '../../api/server-error.ts';
import { useWhyNotMay } from '../../api/use-may.ts';
import { useRead } from '../../api/use-read.ts';
import { Card, ErrorNotice, Loading, Notice } from '../../components/page.tsx';
import { settingsTitle } from '../../declared.ts';
import { EndpointForm } from '../../forms/endpoint-form.tsx';
import { useSettled } from '../../leaving/use-settled.ts';
import { oidcRedirectUri } from '../../session/oidc.ts';
import { FIRST_VALUES, layoutOf, neededFor, withoutStaleId } from './entry-form.ts';
import type { Method } from './use-method.ts';

export function Configuration({
  method,
  endpoint,
}: {
  readonly method: Method;
  readonly endpoint: Endpoint;
}) {
  const { path: mount } = method.mount;
  const options = { mount: `auth/${mount}` };
  const { answer, error, again } = useRead(endpoint, {}, options);
  // Before the first write there is nothing to read.
  const isNew = error instanceof ServerError && error.status === 404;
  const settled = useSettled<Json | undefined>(answer?.data ?? (isNew ? FIRST_VALUES : undefined));
  const [saved, setSaved] = useState(false);
  const request = `auth/${mount}${endpoint.path}`;
  const whyNot = useWhyNotMay([request]);
  const { fields, groups, help } = layoutOf(
    endpoint,
    endpoint.path === 'config' && method.mount.type !== 'ldap'
      ? 'It is not shown: enter it again when you save.'
      : 'Leave empty to keep the current value.',
  );
  return (
    <Card title={settingsTitle(endpoint)}>
      <p className="help">{endpoint.description.split('\n\n')[0]}</p>
      {endpoint.fields['oidc_client_id'] !== undefined && (
        <Notice title="Redirect URI for logins in this interface">
          <p>
            <code>{oidcRedirectUri(mount)}</code>
          </p>
          <p>Add it at the OIDC provider, and in the role under “Allowed redirect URIs”.</p>
        </Notice>
      )}
      {!isNew && <ErrorNotice error={error} title="The configuration cannot be read" />}
      {settled === undefined && error === undefined && <Loading what="Loading the configuration" />}
      {saved && <Notice tone="success" live title="Saved. The next login uses it." />}
      {settled !== undefined && (
        <EndpointForm
          key={JSON.stringify(settled)}
          endpoint={endpoint}
          operation="update"
          fields={fields}
          initial={settled}
          shape={(values) => withoutStaleId(values, settled)}
          required={neededFor(endpoint)}
          groups={groups}
          help={help}
          options={options}
          submit="Save"
          why={whyNot(request, 'update')}
          onDone={() => {
            setSaved(true);
            again();
          }}
        />
      )}
    </Card>
  );
}
