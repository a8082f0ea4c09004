/** Reading an encoded operation token: here in the browser, or with the copied command. */
import { useState } from 'react';
import { decodeToken } from '../../api/operation-token.ts';
import { useCluster } from '../../cluster/use-cluster.ts';
import { Button } from '../../components/button.tsx';
import { CommandBox, CopyButton, SecretValue } from '../../components/copy.tsx';
import { TextField, TokenField } from '../../components/field.tsx';
import { ErrorNotice } from '../../components/page.tsx';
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
  const go = useGo();
  const { uses } = tokenUses(useCluster());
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
      <TextField
        label="Encoded Operation Token"
        value={encoded}
        onChange={(text) => setEncoded(tokenText(text))}
      />
      {encoded !== '' && (
        <CopyButton
          text={encoded}
          label="Copy Encoded Operation Token"
          copied="Encoded operation token copied!"
          secret
        />
      )}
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
          <div className="form-actions">
            {uses.map(({ label, to }, at) => (
              <Button key={to} kind={at === 0 ? 'primary' : 'secondary'} onClick={() => go(to)}>
                {label}
              </Button>
            ))}
          </div>
        </>
      )}
    </div>
  );
}
