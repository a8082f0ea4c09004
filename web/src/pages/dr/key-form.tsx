import { sysGenerateOperationTokenAttempt } from '@holdfast/api/endpoints/sys-generate-root';
import { useRead } from '../../api/use-read.ts';
import { useCluster } from '../../cluster/use-cluster.ts';
import { Button } from '../../components/button.tsx';
import { TokenField } from '../../components/field.tsx';
import { FailedRounds, KeyRefusal } from '../../components/key-refusal.tsx';
import { Progress } from '../../components/page.tsx';
import { type Attempt, parseAttempt } from '../secondary/attempt.ts';
import { useShare } from '../secondary/use-share.ts';

/** Polls the current attempt to generate a DR operation token from key shares. */
export function useAttempt() {
  const reading = useRead(sysGenerateOperationTokenAttempt, {}, { token: null, everyMs: 1_000 });
  return { ...reading, attempt: reading.answer && parseAttempt(reading.answer.data) };
}

/** The key share form for an attempt that this browser started, or whose link it opened. */
export function KeyForm({ attempt, again }: { readonly attempt: Attempt; readonly again: () => void }) {
  const { key, setKey, field, busy, error, taken, submit } = useShare(attempt, again, true);
  const { progress, required, failedRounds } = attempt;
  const hasAutoSeal = useCluster().seal?.auto !== undefined;
  return (
    <form className="stack" noValidate onSubmit={(event) => void submit(event)}>
      <Progress label="Key shares" done={progress} total={required} text={`${progress} of ${required}`} />
      <FailedRounds failedRounds={failedRounds} missing={required - progress} />
      <TokenField
        ref={field}
        label={hasAutoSeal ? 'Recovery key' : 'Unseal key'}
        value={key}
        onChange={setKey}
        help="All clusters of the set have the same key shares, whether they are unseal keys or recovery keys there."
      />
      <KeyRefusal error={error} />
      <div className="form-actions">
        <Button
          type="submit"
          kind="primary"
          busy={busy}
          why={key === '' ? 'Enter a key.' : undefined}
          whyHidden
        >
          Submit key
        </Button>
        <span role="status" className="copied">
          {taken && 'Your key was accepted.'}
        </span>
      </div>
    </form>
  );
}
