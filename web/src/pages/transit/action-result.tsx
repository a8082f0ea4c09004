/** The response of a transit operation. Secrets are masked, and everything else is shown. */
import type { Json } from '../../api/call.ts';
import { SecretValue } from '../../components/copy.tsx';
import { Notice } from '../../components/page.tsx';
import { textIn } from './data.ts';

const LABELS: Readonly<Record<string, string>> = {
  ciphertext: 'Ciphertext',
  signature: 'Signature',
  hmac: 'HMAC',
  sum: 'Hash',
};

export function ActionResult({ data }: { readonly data: Json }) {
  const { plaintext, valid } = data;
  const text = typeof plaintext === 'string' ? textIn(plaintext) : undefined;
  return (
    <div className="stack" role="status">
      {typeof valid === 'boolean' && (
        <Notice
          tone={valid ? 'success' : 'danger'}
          title={valid ? 'Valid: it matches this data and this key.' : 'Not valid.'}
        >
          {!valid && <p>The data, the signature or an option does not match.</p>}
        </Notice>
      )}
      {typeof plaintext === 'string' && (
        <SecretValue
          label={text === undefined || text === '' ? 'Plaintext (base64)' : 'Plaintext'}
          value={text === undefined || text === '' ? plaintext : text}
        />
      )}
      {typeof data['random_bytes'] === 'string' && (
        <SecretValue label="Random bytes" value={data['random_bytes']} />
      )}
      {Object.entries(LABELS).map(
        ([name, label]) =>
          typeof data[name] === 'string' && (
            <SecretValue key={name} label={label} value={String(data[name])} startShown />
          ),
      )}
    </div>
  );
}
