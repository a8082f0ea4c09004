/** A new key of a TOTP engine. A generated one shows its QR code, once. */
import { totpKey } from '@holdfast/api/endpoints/totp';
import { useState } from 'react';
import type { Json } from '../../api/call.ts';
import { itemExists } from '../../api/item-exists.ts';
import { Button, ButtonLink } from '../../components/button.tsx';
import { RadioCards, TextField } from '../../components/field.tsx';
import { Card, PageHeader } from '../../components/page.tsx';
import { TotpSecret } from '../../components/totp-secret.tsx';
import { EndpointForm } from '../../forms/endpoint-form.tsx';
import { bindField, useDraft } from '../../leaving/use-draft.ts';
import { useGo } from '../../leaving/use-go.ts';
import { totpKeyRoute, totpRoute } from '../../route-paths.ts';
import { useRouteParams } from '../../use-route-params.ts';
import { mountCrumbs } from '../secrets/crumbs.ts';

const SOURCES = [
  {
    value: 'new',
    label: 'A new key',
    text: 'An app scans its QR code, and this server validates the codes.',
  },
  {
    value: 'other',
    label: 'Another service',
    text: 'This server acts as the authenticator app and generates the codes.',
  },
];
const ACCOUNT = ['issuer', 'account_name'];
const MORE = ['period', 'digits', 'algorithm', 'skew'];
const QR_PIXELS = 256;

type GeneratedKey = { readonly name: string; readonly data: Json };

export default function CreateKey() {
  const { mount } = useRouteParams();
  const go = useGo();
  const [generated, setGenerated] = useState<GeneratedKey>();
  const open = ({ name }: GeneratedKey) => go(totpKeyRoute(mount, name));
  return (
    <>
      <PageHeader title="Create a key" crumbs={mountCrumbs(mount, totpRoute(mount))} />
      {generated === undefined ? (
        <NewKey mount={mount} onDone={(key) => (key.data['url'] ? setGenerated(key) : open(key))} />
      ) : (
        <Card title="Scan it with the app">
          <p role="status">The server shows this key only now.</p>
          <TotpSecret data={generated.data} />
          <div className="form-actions">
            <Button kind="primary" onClick={() => open(generated)}>
              Done
            </Button>
          </div>
        </Card>
      )}
    </>
  );
}

function NewKey({
  mount,
  onDone,
}: {
  readonly mount: string;
  readonly onDone: (generated: GeneratedKey) => void;
}) {
  const typed = useDraft('key', { name: '', source: 'new' });
  const name = typed.value.name.trim();
  const generate = typed.value.source === 'new';
  return (
    <Card title="New key">
      <EndpointForm
        key={typed.value.source}
        endpoint={totpKey}
        operation="update"
        values={{ name, generate, qr_size: QR_PIXELS }}
        options={{ mount }}
        fields={[...(generate ? [] : ['url', 'key']), ...ACCOUNT, ...MORE]}
        required={generate ? ACCOUNT : []}
        more={MORE}
        submit="Create key"
        why={name === '' ? 'Enter a name.' : undefined}
        before={async () => {
          if (await itemExists(totpKey, { name }, { mount }))
            throw new Error(`A key named "${name}" already exists.`);
        }}
        onDone={({ data }) => onDone({ name, data })}
        cancel={<ButtonLink to={totpRoute(mount)}>Cancel</ButtonLink>}
      >
        <RadioCards label="Key source" {...bindField(typed, 'source')} options={SOURCES} />
        <TextField
          label="Name"
          {...bindField(typed, 'name')}
          help="Letters, digits, “_”, “-”, “.” and “@”."
        />
      </EndpointForm>
    </Card>
  );
}
