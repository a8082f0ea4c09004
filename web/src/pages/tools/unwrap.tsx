/** Consumes a wrapping token. The page then holds the only copy of the data. */
import '../../components/daily.css';
import { sysWrappingUnwrap } from '@holdfast/api/endpoints/sys-wrapping';
import type { ApiResponse } from '../../api/call.ts';
import { Button } from '../../components/button.tsx';
import { CopyButton, SecretValue, useShownOnce } from '../../components/copy.tsx';
import { Notice, Warnings } from '../../components/page.tsx';
import { copiedStore, isCopied } from '../../session/secrets.ts';
import { useStore } from '../../session/use-store.ts';
import { WrappingLayout } from './layout.tsx';
import { fieldsOf, payloadText } from './output.ts';
import { Result } from './result.tsx';
import { TokenForm } from './token-form.tsx';

export default function Unwrap() {
  return (
    <WrappingLayout>
      <TokenForm
        title="Unwrap data"
        endpoint={sysWrappingUnwrap}
        submit="Unwrap"
        help="Unwrapping consumes the token, and the data is shown once. Use Lookup first to check its origin."
      >
        {(answer, reset) => <Unwrapped answer={answer} reset={reset} />}
      </TokenForm>
    </WrappingLayout>
  );
}

function Unwrapped({ answer, reset }: { readonly answer: ApiResponse; readonly reset: () => void }) {
  const fields = fieldsOf(answer.text);
  const json = payloadText(answer.text);
  const copied = useStore(copiedStore);
  useShownOnce(json, fields.every(([, value]) => isCopied(copied, value)) ? undefined : 'the unwrapped data');
  return (
    <Result title="Unwrapped data">
      <Notice tone="warning" title="Save it now.">
        <p>The token is consumed, so this data cannot be shown again.</p>
      </Notice>
      <Warnings lines={answer.warnings} />
      <div className="stack tight">
        {fields.map(([name, value]) => (
          <SecretValue key={name} label={name} value={value} />
        ))}
      </div>
      <div className="form-actions">
        <CopyButton text={json} label="Copy as JSON" copied="Copied!" kind="primary" secret />
        <Button onClick={reset}>Discard the data</Button>
      </div>
    </Result>
  );
}
