import { SquareTerminal } from 'lucide-react';
import { useState } from 'react';
import { Button } from '../../components/button.tsx';
import { CommandBox } from '../../components/copy.tsx';
import { Dialog } from '../../components/dialog.tsx';
import { Segments } from '../../components/segments.tsx';
import { useNamespace } from '../../session/use-store.ts';
import { readCalls, type SecretAddress, writeCalls } from './calls.ts';

/**
 * A dialog with the CLI command and the API call that read or write a secret. It shows `masked`, and copies the real values in
 * `json`.
 */
export function CopyAsCall({
  secret,
  version,
  json,
  masked,
}: {
  readonly secret: SecretAddress;
  readonly version: number;
  readonly json: string;
  readonly masked: string;
}) {
  const [open, setOpen] = useState(false);
  const [operation, setOperation] = useState<'Read' | 'Write'>('Read');
  const address = { ...secret, namespace: useNamespace() };
  const callsWith = (values: string) =>
    operation === 'Read' ? readCalls(address, version) : writeCalls(address, values);
  const whole = callsWith(json);
  const shown = callsWith(masked);
  return (
    <>
      <Button kind="quiet" aria-haspopup="dialog" onClick={() => setOpen(true)}>
        <SquareTerminal />
        Copy as CLI or API call
      </Button>
      <Dialog open={open} onClose={() => setOpen(false)} title="This secret from a terminal">
        <p className="with-action">
          <Segments value={operation} options={['Read', 'Write']} onChange={setOperation} />
          <span className="help">
            {operation === 'Read'
              ? 'Both calls take the token from VAULT_TOKEN.'
              : 'The copied text contains the real values.'}
          </span>
        </p>
        <CommandBox label="Command line" command={whole.cli} shown={shown.cli} />
        <CommandBox
          label="HTTP API"
          command={whole.api}
          shown={shown.api}
          copyLabel="Copy API call"
          copied="API call copied!"
        />
        <div className="dialog-actions">
          <Button onClick={() => setOpen(false)}>Close</Button>
        </div>
      </Dialog>
    </>
  );
}
