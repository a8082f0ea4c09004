import { Notice } from '../../components/page.tsx';

/** Of an order for many things: how many were done, and a line for each that was not. */
export type Outcome = { readonly title: string; readonly failures: readonly string[] };

export function OutcomeNotice({ outcome }: { readonly outcome: Outcome | undefined }) {
  if (outcome === undefined) return null;
  return (
    <Notice tone={outcome.failures.length === 0 ? 'success' : 'warning'} live title={outcome.title}>
      {outcome.failures.map((line) => (
        <p key={line}>{line}</p>
      ))}
    </Notice>
  );
}
