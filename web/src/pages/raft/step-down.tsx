/** Makes the active node step down, on any storage with high availability. */
import { sysStepDown } from '@holdfast/api/endpoints/sys-seal';
import { useState } from 'react';
import { call } from '../../api/call.ts';
import { useDenial } from '../../api/use-denial-reason.ts';
import { ActionButton } from '../../components/dialog.tsx';

export function StepDown() {
  const whyNot = useDenial('sys/step-down', 'update', 'sudo');
  const [isAccepted, setAccepted] = useState(false);
  return (
    <span className="copy">
      <ActionButton
        label="Step down"
        why={whyNot}
        title="Make the active node step down?"
        confirm="Step down"
        act={async () => {
          setAccepted(false);
          await call(sysStepDown, 'update');
          setAccepted(true);
        }}
      >
        <p>
          An unsealed standby node takes over, and requests wait or fail until it is active. Without a standby
          node, the same node stays active.
        </p>
      </ActionButton>
      <span role="status" className="copied">
        {isAccepted && 'Step-down accepted.'}
      </span>
    </span>
  );
}
