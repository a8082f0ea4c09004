/** Disables replication on a secondary, which makes it independent. If its primary is alive, two clusters serve afterwards. */

import { sysReplicationDrSecondaryDisable } from '@holdfast/api/endpoints/sys-replication';
import { call } from '../../api/call.ts';
import { contactOf } from '../../cluster/contact.ts';
import { atStart, servingLabel } from '../../cluster/names.ts';
import { useCluster, useCommandAvailability, useThisCluster } from '../../cluster/use-cluster.ts';
import { ActionRow } from '../../components/action-row.tsx';
import { Notice } from '../../components/page.tsx';
import { useNow } from '../../components/use-now.ts';
import { BecomesCopy } from '../replication/becomes-copy.tsx';
import { awaitDisabled, RoleButton } from '../replication/role-button.tsx';
import { whyNoToken } from './operation-token-field.tsx';

export function DisableSecondary({ token }: { readonly token: string }) {
  const { dr } = useCluster();
  const { whyNot, needsForce } = useCommandAvailability('disable-secondary');
  const here = useThisCluster().label;
  const now = useNow();
  if (dr === undefined) return null;
  const there = servingLabel(dr.serving, 'the primary');
  const { kind } = contactOf(dr, now);
  const isServed = kind === 'alive' || kind === 'revoked' || kind === 'replaced';
  return (
    <ActionRow
      title="Disable Replication"
      text="Makes this secondary a standalone cluster, which serves clients with the data and keys of the primary. To take over from a lost primary, promote it instead."
    >
      <RoleButton
        label="Disable replication"
        why={whyNot ?? whyNoToken(token)}
        title={(name) => `Make ${name} a standalone cluster?`}
        confirm="Disable replication"
        agree={isServed ? `Run ${here} alongside ${there}, with different data` : undefined}
        act={async () => {
          const body = { dr_operation_token: token, ...(needsForce !== undefined && { force: true }) };
          awaitDisabled(await call(sysReplicationDrSecondaryDisable, 'update', body, { token: null }));
        }}
      >
        {isServed && (
          <Notice tone="danger" title={`${atStart(there)} is the active primary of this replication set.`} />
        )}
        <ul>
          <li>
            {here} accepts writes with the tokens of the primary. They are not replicated to any other
            cluster.
          </li>
          <li>{atStart(there)} no longer has a replica here.</li>
          <li>{here} can rejoin the replication set only through a full sync, which replaces its data.</li>
        </ul>
        <BecomesCopy here={here} />
      </RoleButton>
    </ActionRow>
  );
}
