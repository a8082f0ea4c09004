/** Shows the result of a PKI request: facts, documents, and a key that is shown once. */
import type { ApiResponse } from '../../api/call.ts';
import { Button } from '../../components/button.tsx';
import { downloadText, SecretValue, useShownOnce } from '../../components/copy.tsx';
import { Rows, Warnings } from '../../components/page.tsx';
import { utcText } from '../../components/time.ts';
import { noteCopied } from '../../session/secrets.ts';
import { Documents } from './parts.tsx';

const FACTS = { serial_number: 'Serial number', state: 'State', id: 'Key ID', acme_directory: 'Directory' };

export function Issued({ answer: { data, warnings } }: { readonly answer: ApiResponse }) {
  const secret = String(data['private_key'] ?? data['key'] ?? '');
  useShownOnce(secret, secret === '' ? undefined : 'the key');
  const rows = Object.entries(FACTS).flatMap(([field, term]) =>
    field in data ? [{ term, value: String(data[field]) }] : [],
  );
  if ('expiration' in data)
    rows.push({
      term: 'Valid until',
      value: utcText(new Date(1000 * Number(data['expiration'])).toISOString()),
    });
  const download = () => {
    downloadText('private-key.pem', `${secret}\n`);
    noteCopied(secret);
  };
  return (
    <div className="stack" role="status">
      <Warnings lines={warnings} />
      {rows.length > 0 && <Rows rows={rows} />}
      {secret !== '' && <SecretValue label="Key, shown only now" value={secret} copyLabel="Copy key" />}
      {'private_key' in data && (
        <div className="form-actions">
          <Button kind="primary" onClick={download}>
            Download key
          </Button>
        </div>
      )}
      <Documents data={data} />
    </div>
  );
}
