/** The secret parts of an exportable key, shown for as long as the dialog is open. */
import { transitExport } from '@holdfast/api/endpoints/transit-keys';
import { useState } from 'react';
import { call, type Json } from '../../api/call.ts';
import { useDenial } from '../../api/use-denial-reason.ts';
import { ActionRow } from '../../components/action-row.tsx';
import { Button } from '../../components/button.tsx';
import { SecretValue } from '../../components/copy.tsx';
import { Dialog } from '../../components/dialog.tsx';
import { SelectField } from '../../components/field.tsx';
import { Form } from '../../components/form.tsx';

const PARTS = [
  { value: 'encryption-key', label: 'Encryption key', ability: 'supports_encryption' },
  { value: 'signing-key', label: 'Signing key', ability: 'supports_signing' },
  { value: 'hmac-key', label: 'HMAC key', ability: undefined },
] as const;

export function ExportKey({
  mount,
  name,
  data,
}: {
  readonly mount: string;
  readonly name: string;
  readonly data: Json;
}) {
  const parts = PARTS.filter(({ ability }) => ability === undefined || data[ability] === true);
  const [open, setOpen] = useState(false);
  const [part, setPart] = useState<string>(parts[0]?.value ?? 'hmac-key');
  const [keys, setKeys] = useState<readonly (readonly [string, string])[]>();
  const whyNot = useDenial(`${mount}export/${part}/${name}`, 'read');
  const close = (): void => {
    setKeys(undefined);
    setOpen(false);
  };
  return (
    <ActionRow title="Export" text="Shows the private key material, for use elsewhere.">
      <Button
        why={
          whyNot ??
          (data['exportable'] === true
            ? undefined
            : 'Allow export in the settings first. That cannot be undone.')
        }
        aria-haspopup="dialog"
        onClick={() => setOpen(true)}
      >
        Export key
      </Button>
      <Dialog open={open} onClose={close} title={`Export ${name}`}>
        {keys === undefined ? (
          <Form
            submit="Show it"
            act={async () => {
              const answer = await call(transitExport, 'read', { type: part, name }, { mount });
              const versions = answer.data['keys'];
              setKeys(
                Object.entries(typeof versions === 'object' ? (versions ?? {}) : {}).map(
                  ([version, key]: [string, unknown]) => [version, String(key)],
                ),
              );
            }}
            cancel={<Button onClick={close}>Cancel</Button>}
          >
            <SelectField label="Key type" value={part} onChange={setPart} options={parts} />
          </Form>
        ) : (
          <>
            {keys.map(([version, key]) => (
              <SecretValue key={version} label={`Version ${version}`} value={key} />
            ))}
            <div className="dialog-actions">
              <Button onClick={close}>Close</Button>
            </div>
          </>
        )}
      </Dialog>
    </ActionRow>
  );
}
