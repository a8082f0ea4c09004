/** Reading an operation token that was encrypted to a PGP key: on the machine that holds the key, never here. */
import { useState } from 'react';
import { useCluster } from '../../cluster/use-cluster.ts';
import { Button } from '../../components/button.tsx';
import { CommandBox, CopyButton } from '../../components/copy.tsx';
import { TextField, TokenField } from '../../components/field.tsx';
import { Rows } from '../../components/page.tsx';
import { tokenText } from '../../components/pasted.ts';
import { useGo } from '../../leaving/use-go.ts';
import { useSecret } from '../../session/use-store.ts';
import { keepAttemptToken } from './attempt-secrets.ts';
import { tokenUses } from './token-uses.ts';

export function Decrypt({
  encoded: given,
  fingerprint,
}: {
  readonly encoded: string;
  readonly fingerprint: string;
}) {
  const go = useGo();
  const { uses } = tokenUses(useCluster());
  const [encoded, setEncoded] = useState(given);
  const token = useSecret('attempt-token') ?? '';
  const missing = token === '' ? 'Paste the decrypted token first.' : undefined;
  return (
    <div className="stack">
      <Rows rows={[{ term: 'Encrypted for', value: <code>{fingerprint}</code> }]} />
      <TextField
        label="Encoded Operation Token"
        value={encoded}
        onChange={(text) => setEncoded(tokenText(text))}
      />
      {encoded !== '' && (
        <>
          <CopyButton
            text={encoded}
            label="Copy Encoded Operation Token"
            copied="Encoded operation token copied!"
            secret
          />
          <CommandBox
            label="Run where the private key is"
            command={`echo "${encoded}" | base64 --decode | gpg --decrypt --quiet`}
            copyLabel="Copy command"
            copied="Command copied!"
          />
        </>
      )}
      <TokenField
        label="Decrypted operation token"
        value={token}
        onChange={keepAttemptToken}
        help="The output of gpg. This browser discards it when the cluster changes its role."
      />
      <div className="form-actions">
        {uses.map(({ label, to }, at) => (
          <Button
            key={to}
            kind={at === 0 ? 'primary' : 'secondary'}
            why={missing}
            whyHidden={at > 0}
            onClick={() => go(to)}
          >
            {label}
          </Button>
        ))}
      </div>
    </div>
  );
}
