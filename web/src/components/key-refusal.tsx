import { isWrongKey } from '../api/wrong-keys.ts';
import { ErrorNotice, Notice } from './page.tsx';

/** Explains why the entered key share was rejected. */
export function KeyRefusal({ error }: { readonly error: unknown }) {
  if (!isWrongKey(error)) return <ErrorNotice error={error} title="The key was not accepted" />;
  return (
    <Notice tone="danger" live title="This key is invalid. It was not counted.">
      <p>
        Check it for a typo, and that it belongs to this cluster and to its latest rekey. The other keys still
        count.
      </p>
    </Notice>
  );
}

/**
 * Warns that the key shares of a key ceremony could not be combined. This happens when a wrong share was entered through the CLI
 * or the API, which check the shares only once there are enough. `missing` is the number of shares still needed.
 */
export function FailedRounds({
  failedRounds,
  missing,
}: {
  readonly failedRounds: number;
  readonly missing: number;
}) {
  if (failedRounds === 0) return null;
  return (
    <Notice tone="warning" live title="The keys could not be combined: at least one was invalid.">
      <p>
        The invalid keys were discarded and the valid ones kept.{' '}
        {missing === 1 ? '1 more key is' : `${missing} more keys are`} needed. Holders who used the CLI or the
        API can enter their keys here, where each key is validated immediately.
      </p>
    </Notice>
  );
}
