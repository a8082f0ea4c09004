import { useIsBeforeCopies } from '../dr/use-reports.ts';

/** What stops when a secondary or a fenced primary leaves its replication set. The API's response is Vault's, and does not say it. */
export function BecomesCopy({ here }: { readonly here: string }) {
  if (useIsBeforeCopies()) return null;
  return (
    <p>
      {here} then serves as a copy: it rotates no passwords, revokes none of the inherited leases, and starts
      no plugins of secrets engines. If the original has stopped for good, run{' '}
      <code>holdfast operator dr replace-original</code> afterwards.
    </p>
  );
}
