/**
 * The warning and the override checkbox for a manual promotion while the witness is unreachable. Normally a promotion first
 * records its claim at the witness, which stops the old primary's writes.
 */
import { CheckboxField } from '../../components/field.tsx';
import { Notice } from '../../components/page.tsx';

export function WitnessWarning() {
  return (
    <Notice tone="danger" title="The witness is unreachable." runbook="the-primary-is-down">
      A primary that still reaches it keeps accepting writes after this promotion (split brain).
    </Notice>
  );
}

export function WithoutWitness(props: {
  readonly checked: boolean;
  readonly onChange: (checked: boolean) => void;
}) {
  return (
    <>
      <WitnessWarning />
      <CheckboxField
        {...props}
        label="Promote without the witness"
        help="Overrides the claim at the witness that stops the primary's writes. Whatever the primary still accepts is missing here, so first make sure that the primary is down, and stays down."
      />
    </>
  );
}
