/** "Generate a secondary token", for a DR secondary. */
import { sysReplicationDrPrimarySecondaryToken } from '@holdfast/api/endpoints/sys-replication';
import { useState } from 'react';
import { useCapabilities } from '../../api/use-capabilities.ts';
import { useWhyNot } from '../../cluster/use-cluster.ts';
import { ButtonLink } from '../../components/button.tsx';
import { CheckedForm } from '../../forms/checked-form.tsx';
import { useEndpointForm } from '../../forms/use-endpoint-form.ts';
import { AddSteps } from './add-steps.tsx';
import { DrLayout } from './layout.tsx';
import { type Added, NewToken } from './new-token.tsx';
import { proposedName } from './proposed-name.ts';
import { TOKEN_FIELDS } from './token-form.ts';

const PATH = 'sys/replication/dr/primary/secondary-token';

export default function AddSecondary() {
  const [added, setAdded] = useState<Added>();
  return (
    <DrLayout>
      {(dr) =>
        added === undefined ? (
          <AddSteps
            current={2}
            content={{ 2: <TokenForm taken={dr.known_secondaries} onAdded={setAdded} /> }}
          />
        ) : (
          <NewToken type="dr" added={added} />
        )
      }
    </DrLayout>
  );
}

function TokenForm({
  taken,
  onAdded,
}: {
  readonly taken: readonly string[];
  readonly onAdded: (added: Added) => void;
}) {
  const whyNot = useWhyNot('secondary-token');
  const may = useCapabilities([PATH]);
  const form = useEndpointForm({
    endpoint: sysReplicationDrPrimarySecondaryToken,
    operation: 'update',
    required: ['id'],
    initial: { id: proposedName('dr-secondary', taken) },
  });
  return (
    <CheckedForm
      form={form}
      {...TOKEN_FIELDS}
      submit="Generate token"
      why={
        whyNot ?? (may(PATH) ? undefined : 'The token you are using is not authorized to add secondaries.')
      }
      onDone={(answer) => onAdded({ id: String(form.typed['id']).trim(), answer })}
      cancel={<ButtonLink to="/replication/dr/secondaries">Cancel</ButtonLink>}
    />
  );
}
