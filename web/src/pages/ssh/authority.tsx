/** The CA keys with which an SSH engine signs. */
import { sshConfigIssuers, sshIssuer, sshIssuers, sshIssuersImport } from '@holdfast/api/endpoints/ssh';
import { useState } from 'react';
import { call, type Json } from '../../api/call.ts';
import { useDenial, useDenialReason } from '../../api/use-denial-reason.ts';
import { useNames } from '../../api/use-names.ts';
import { ActionRow } from '../../components/action-row.tsx';
import { SecretValue } from '../../components/copy.tsx';
import { DeleteAction } from '../../components/delete-action.tsx';
import { ActionButton } from '../../components/dialog.tsx';
import { RadioCards } from '../../components/field.tsx';
import { Card, ErrorNotice, Loading, Tag } from '../../components/page.tsx';
import { EndpointForm } from '../../forms/endpoint-form.tsx';
import { useRouteParams } from '../../use-route-params.ts';
import { EngineHeader } from './headers.tsx';

type Changing = { readonly mount: string; readonly onChange: () => void };

const SOURCES = [
  { value: 'new', label: 'A new key', text: 'The server generates it and stores the private key.' },
  { value: 'own', label: 'An existing key', text: 'Your hosts trust it already.' },
];
const KEY_PAIR_FIELDS = ['private_key', 'public_key'];

export default function Authority() {
  const { mount } = useRouteParams();
  const { infos, error, loading, again } = useNames(sshIssuers, {}, { mount });
  return (
    <>
      <EngineHeader mount={mount} />
      <ErrorNotice error={error} title="The keys cannot be shown" />
      {[...infos].map(([id, facts]) => (
        <Issuer key={id} mount={mount} id={id} facts={facts} onChange={again} />
      ))}
      {loading ? (
        <Loading what="Loading the keys" />
      ) : (
        <NewIssuer key={infos.size} mount={mount} onChange={again} />
      )}
    </>
  );
}

function Issuer({ mount, id, facts, onChange }: Changing & { readonly id: string; readonly facts: Json }) {
  const name = String(facts['issuer_name'] || id.slice(0, 8));
  const isDefault = facts['is_default'] === true;
  const whyNot = useDenialReason([`${mount}config/issuers`, `${mount}issuer/${id}`]);
  return (
    <Card title={`Key ${name}`} actions={isDefault && <Tag tone="success">Default</Tag>}>
      <SecretValue label="Public key" value={String(facts['public_key'])} startShown />
      <p>
        Hosts trust it through the file set in <code>TrustedUserCAKeys</code>.
      </p>
      <div className="actions-list">
        {!isDefault && (
          <ActionRow title="Default" text="The default key signs for every role that does not specify a key.">
            <ActionButton
              label="Make default"
              title={`Sign with ${name} from now on?`}
              confirm="Make default"
              why={whyNot(`${mount}config/issuers`, 'update')}
              act={() => call(sshConfigIssuers, 'update', { default: id }, { mount }).then(onChange)}
            >
              <p>Hosts refuse new certificates until they trust this key.</p>
            </ActionButton>
          </ActionRow>
        )}
        <DeleteAction
          what="key"
          name={name}
          text="Its roles stop signing."
          why={whyNot(`${mount}issuer/${id}`, 'delete')}
          act={() => call(sshIssuer, 'delete', { issuer_ref: id }, { mount }).then(onChange)}
        >
          The private key is permanently deleted. Its certificates stay valid while hosts trust the public
          key.
        </DeleteAction>
      </div>
    </Card>
  );
}

function NewIssuer({ mount, onChange }: Changing) {
  const [source, setSource] = useState('new');
  const whyNot = useDenial(`${mount}issuers/import`, 'update');
  return (
    <Card title="Add a key">
      <RadioCards label="Key source" value={source} onChange={setSource} options={SOURCES} />
      <EndpointForm
        key={source}
        endpoint={sshIssuersImport}
        operation="update"
        options={{ mount }}
        initial={{ key_type: 'ed25519' }}
        fields={['issuer_name', ...(source === 'new' ? ['key_type', 'key_bits'] : KEY_PAIR_FIELDS)]}
        required={KEY_PAIR_FIELDS}
        labels={{ issuer_name: 'Name' }}
        submit="Add key"
        why={whyNot}
        onDone={onChange}
      />
    </Card>
  );
}
