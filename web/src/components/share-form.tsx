import { useState } from 'react';
import { Button } from './button.tsx';
import { TokenField } from './field.tsx';
import { Form } from './form.tsx';
import { ErrorNotice, Progress } from './page.tsx';
import { useSending } from './use-sending.ts';

/**
 * A form for entering the key shares of a Vault or OpenBao cluster, one at a time. Unlike Holdfast's own shares, they can only be
 * checked together.
 */
export function ShareForm({
  label = 'Key share of the source',
  count: { progress, threshold },
  submit,
  reset,
}: {
  readonly label?: string;
  readonly count: { readonly progress: number; readonly threshold: number };
  readonly submit: (key: string) => Promise<unknown>;
  readonly reset?: () => Promise<void>;
}) {
  const [key, setKey] = useState('');
  const resetting = useSending();
  return (
    <Form
      submit="Submit key"
      failed="The key was not accepted"
      why={key === '' ? 'Enter a key.' : undefined}
      act={async () => {
        setKey('');
        await submit(key);
      }}
      cancel={
        reset &&
        progress > 0 && (
          <Button busy={resetting.busy} onClick={() => void resetting.send(reset)}>
            Start again
          </Button>
        )
      }
    >
      <Progress label="Key shares" done={progress} total={threshold} text={`${progress} of ${threshold}`} />
      <TokenField
        label={label}
        value={key}
        onChange={setKey}
        help="The keys are checked after the last one. If one is wrong, all must be entered again."
      />
      <ErrorNotice error={resetting.failure} />
    </Form>
  );
}
