/** The configuration of an auth method. */

import type { Endpoint } from '@holdfast/api';
import { hasStatus } from '../../api/server-error.ts';
import { useDenial } from '../../api/use-denial-reason.ts';
import { useRead } from '../../api/use-read.ts';
import { Card, ErrorNotice, Loading, Notice } from '../../components/page.tsx';
import { settingsTitle } from '../../declared.ts';
import { EndpointCard } from '../../forms/summary-card.tsx';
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
  const isNew = hasStatus(error, 404);
  const data = answer?.data ?? (isNew ? FIRST_VALUES : undefined);
  const whyNot = useDenial(`auth/${mount}${endpoint.path}`, 'update');
  const { fields, groups, help } = layoutOf(
    endpoint,
    endpoint.path === 'config' && method.mount.type !== 'ldap'
      ? 'It is not shown: enter it again when you save.'
      : 'Leave empty to keep the current value.',
  );
  const title = settingsTitle(endpoint);
  if (data === undefined) {
    return (
      <Card title={title}>
        <ErrorNotice error={error} title="The configuration cannot be read" />
        {error === undefined && <Loading what="Loading the configuration" />}
      </Card>
    );
  }
  const intro = (
    <>
      <p className="help">{endpoint.description.split('\n\n')[0]}</p>
      {endpoint.fields['oidc_client_id'] !== undefined && (
        <Notice title="Redirect URI for logins in this interface">
          <p>
            <code>{oidcRedirectUri(mount)}</code>
          </p>
          <p>Add it at the OIDC provider, and in the role under “Allowed redirect URIs”.</p>
        </Notice>
      )}
    </>
  );
  return (
    <EndpointCard
      {...{ title, endpoint, data, fields, intro }}
      mount={options.mount}
      isNew={isNew && endpoint === method.declared.config}
      why={whyNot}
      savedText="Saved. The next login uses it."
      onSaved={again}
      form={(stored) => ({
        groups,
        help,
        required: neededFor(endpoint),
        shape: (values) => withoutStaleId(values, stored),
      })}
    />
  );
}
