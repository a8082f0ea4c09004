/** A new key of a transit engine, generated here or restored from a backup. */
import { transitKey, transitRestoreNamed } from '@holdfast/api/endpoints/transit-keys';
import { itemExists } from '../../api/item-exists.ts';
import { ButtonLink } from '../../components/button.tsx';
import { RadioCards, TextField } from '../../components/field.tsx';
import { Card, PageHeader } from '../../components/page.tsx';
import { EndpointForm } from '../../forms/endpoint-form.tsx';
import { bindField, useDraft } from '../../leaving/use-draft.ts';
import { useGo } from '../../leaving/use-go.ts';
import { keyRoute, transitRoute } from '../../route-paths.ts';
import { useRouteParams } from '../../use-route-params.ts';
import { mountCrumbs } from '../secrets/crumbs.ts';

const MORE = ['derived', 'convergent_encryption', 'exportable', 'allow_plaintext_backup', 'key_size'];

export default function CreateKey() {
  const { mount } = useRouteParams();
  const go = useGo();
  const typed = useDraft('key', { name: '', from: 'new' });
  const name = typed.value.name.trim();
  const shared = {
    values: { name },
    options: { mount },
    why: name === '' ? 'Enter a name.' : undefined,
    onDone: () => go(keyRoute(mount, name)),
    cancel: <ButtonLink to={transitRoute(mount)}>Cancel</ButtonLink>,
    children: (
      <>
        <RadioCards
          label="Key source"
          {...bindField(typed, 'from')}
          options={[
            { value: 'new', label: 'A new key', text: 'Generated here, and never leaves the server.' },
            { value: 'backup', label: 'A backup', text: 'From here, from Vault or from OpenBao.' },
          ]}
        />
        <TextField label="Name" {...bindField(typed, 'name')} help="Letters, digits, “_”, “-” and “.”." />
      </>
    ),
  };
  return (
    <>
      <PageHeader title="Create a key" crumbs={mountCrumbs(mount, transitRoute(mount))} />
      <Card title="New key">
        {typed.value.from === 'new' ? (
          <EndpointForm
            key="new"
            {...shared}
            endpoint={transitKey}
            operation="update"
            fields={['type', 'auto_rotate_period', ...MORE]}
            more={MORE}
            before={async () => {
              if (await itemExists(transitKey, { name }, { mount }))
                throw new Error(`A key named "${name}" already exists.`);
            }}
            submit="Create key"
          />
        ) : (
          <EndpointForm
            key="backup"
            {...shared}
            endpoint={transitRestoreNamed}
            operation="update"
            fields={['backup', 'force']}
            required={['backup']}
            help={{
              force:
                'Overrides the check that the name is unused, and replaces that key. Data that was encrypted with a version that the backup lacks can no longer be decrypted.',
            }}
            submit="Restore key"
          />
        )}
      </Card>
    </>
  );
}
