/**
 * Turns an encoded operation token into the token: by decoding it with the one-time password, in the browser or the CLI, or by
 * decrypting it where its PGP key is.
 */
import { useState } from 'react';
import { decodeToken } from '../../api/operation-token.ts';
import { useCluster } from '../../cluster/use-cluster.ts';
import { Button } from '../../components/button.tsx';
import { CommandBox, CopyButton, SecretValue } from '../../components/copy.tsx';
import { TextField, TokenField } from '../../components/field.tsx';
import { ErrorNotice, Rows } from '../../components/page.tsx';
import { tokenText } from '../../components/pasted.ts';
import { useGo } from '../../leaving/use-go.ts';
import { useSecret } from '../../session/use-store.ts';
import { keepAttemptToken } from './attempt-secrets.ts';
import { tokenUses } from './token-uses.ts';

export function Decode({
  encoded: given,
  otp: givenOtp,
}: {
  readonly encoded: string;
  readonly otp: string;
}) {
  const [encoded, setEncoded] = useState(given);
  const [otp, setOtp] = useState(givenOtp);
  const [error, setError] = useState<unknown>();
  const token = useSecret('attempt-token');
  const decode = (): void => {
    try {
      keepAttemptToken(decodeToken(encoded, otp));
      setError(undefined);
    } catch (failure) {
      setError(failure);
    }
  };
  const missing =
    encoded === '' ? 'Paste the encoded token.' : otp === '' ? 'Enter the one-time password.' : undefined;
  const command = (password: string): string =>
    `holdfast operator generate-root -dr-token -otp="${password}" -decode="${encoded}"`;
  return (
    <div className="stack">
      <EncodedField value={encoded} onChange={setEncoded} />
      <TokenField label="One Time Password" value={otp} onChange={setOtp} />
      {missing === undefined && (
        <CommandBox
          label="DR Operation Token Command"
          command={command(otp)}
          shown={command('••••••••')}
          copyLabel="Copy CLI command"
        />
      )}
      <ErrorNotice error={error} title="It cannot be read" />
      <div className="form-actions">
        <Button kind={token === undefined ? 'primary' : 'secondary'} why={missing} onClick={decode}>
          Decode here
        </Button>
      </div>
      {token !== undefined && (
        <>
          <SecretValue label="DR Operation Token" value={token} copied="Operation token copied!" />
          <Uses />
        </>
      )}
    </div>
  );
}

/** The token is decrypted on the machine that holds the key, never here. */
export function Decrypt({
  encoded: given,
  fingerprint,
}: {
  readonly encoded: string;
  readonly fingerprint: string;
}) {
  const [encoded, setEncoded] = useState(given);
  const token = useSecret('attempt-token') ?? '';
  const missing = token === '' ? 'Paste the decrypted token first.' : undefined;
  return (
    <div className="stack">
      <Rows rows={[{ term: 'Encrypted for', value: <code>{fingerprint}</code> }]} />
      <EncodedField value={encoded} onChange={setEncoded} />
      {encoded !== '' && (
        <CommandBox
          label="Run where the private key is"
          command={`echo "${encoded}" | base64 --decode | gpg --decrypt --quiet`}
          copyLabel="Copy command"
          copied="Command copied!"
        />
      )}
      <TokenField
        label="Decrypted operation token"
        value={token}
        onChange={keepAttemptToken}
        help="The output of gpg. This browser discards it when the cluster changes its role."
      />
      <Uses why={missing} />
    </div>
  );
}

function EncodedField({
  value,
  onChange,
}: {
  readonly value: string;
  readonly onChange: (value: string) => void;
}) {
  return (
    <>
      <TextField
        label="Encoded Operation Token"
        value={value}
        onChange={(text) => onChange(tokenText(text))}
      />
      {value !== '' && (
        <CopyButton
          text={value}
          label="Copy Encoded Operation Token"
          copied="Encoded operation token copied!"
          secret
        />
      )}
    </>
  );
}

function Uses({ why }: { readonly why?: string | undefined }) {
  const go = useGo();
  return (
    <div className="form-actions">
      {tokenUses(useCluster()).uses.map(({ label, to }, at) => (
        <Button
          key={to}
          kind={at === 0 ? 'primary' : 'secondary'}
          why={why}
          whyHidden={at > 0}
          onClick={() => go(to)}
        >
          {label}
        </Button>
      ))}
    </div>
  );
}
