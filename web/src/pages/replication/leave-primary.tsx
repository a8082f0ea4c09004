/** What a primary can do to stop being one; also for a primary that was replaced, where a token is asked for. */
import {
  sysReplicationDrPrimaryDemote,
  sysReplicationDrPrimaryDisable,
} from '@holdfast/api/endpoints/sys-replication';
import type { ReactNode } from 'react';
import { call } from '../../api/call.ts';
import { servingLabel } from '../../cluster/names.ts';
import { useCluster, useOrder, useThisCluster } from '../../cluster/use-cluster.ts';
import { awaitChange } from '../../cluster/watch.ts';
import { ActionRow } from '../../components/action-row.tsx';
import { TokenField } from '../../components/field.tsx';
import { Notice } from '../../components/page.tsx';
import { useOperationToken } from '../secondary/operation-token-field.tsx';
import { demotionWords, disablingWords } from './leaving-words.ts';
import { RoleButton } from './role-button.tsx';

type Props = {
  /** Why the session's token may not, by path. */
  readonly mayNot?: (path: string) => string | undefined;
  /** Ask for a token in the dialog: nobody is logged in. */
  readonly askToken?: boolean;
};

export function DemoteAction({ mayNot, askToken = false }: Props) {
  const { dr } = useCluster();
  const { whyNot } = useOrder('demote');
  const here = useThisCluster().label;
  const [token, setToken] = useOperationToken();
  if (dr === undefined) return null;
  const words = demotionWords(dr, here, !askToken);
  return (
    <ActionRow
      title="Demote cluster"
      text="Makes this primary a secondary. It keeps its data, and waits for the address of the new primary."
    >
      <RoleButton
        label="Demote cluster"
        kind={dr.role === 'fenced' ? 'secondary' : 'danger'}
        why={whyNot ?? mayNot?.('sys/replication/dr/primary/demote')}
        title={(name) => `Demote ${name} to a secondary?`}
        confirm="Demote cluster"
        blocked={
          askToken && token === ''
            ? 'A DR operation token or a token of this cluster is required.'
            : undefined
        }
        act={async () => {
          const answer = await call(sysReplicationDrPrimaryDemote, 'update', {}, askToken ? { token } : {});
          awaitChange(
            'This cluster is being demoted to a secondary.',
            ({ dr }) => dr?.mode === 'secondary',
            answer,
          );
        }}
      >
        {words.warning !== undefined && <Notice tone="danger" title={words.warning} />}
        <Lines lines={words.lines} />
        <AskedToken ask={askToken} value={token} onChange={setToken} />
      </RoleButton>
    </ActionRow>
  );
}

export function DisablePrimaryAction({ mayNot, askToken = false }: Props) {
  const { dr } = useCluster();
  const { whyNot, needsForce } = useOrder('disable-primary');
  const here = useThisCluster().label;
  const [token, setToken] = useOperationToken();
  if (dr === undefined) return null;
  const words = disablingWords(dr, here);
  return (
    <ActionRow title="Disable Replication" text={words.text}>
      <RoleButton
        label="Disable replication"
        why={whyNot ?? mayNot?.('sys/replication/dr/primary/disable')}
        title={(name) =>
          dr.role === 'fenced' ? `Make ${name} a second live cluster?` : `Disable replication on ${name}?`
        }
        confirm="Disable replication"
        agree={words.agree}
        blocked={
          askToken && token === ''
            ? 'A DR operation token or a token of this cluster is required.'
            : undefined
        }
        act={async () => {
          const body = needsForce === undefined ? {} : { force: true };
          const answer = await call(
            sysReplicationDrPrimaryDisable,
            'update',
            body,
            askToken ? { token } : {},
          );
          awaitChange(
            'Replication is being disabled on this cluster.',
            ({ dr }) => dr?.mode === 'disabled',
            answer,
          );
        }}
      >
        {words.warning !== undefined && (
          <Notice tone="danger" title={words.warning}>
            <p>
              {`To bring ${here} back without creating a second cluster, demote it and rejoin it to ${servingLabel(dr.serving, 'the new primary')}.`}
            </p>
          </Notice>
        )}
        <Lines lines={words.lines} />
        <AskedToken ask={askToken} value={token} onChange={setToken} />
      </RoleButton>
    </ActionRow>
  );
}

function Lines({ lines }: { readonly lines: readonly string[] }): ReactNode {
  return (
    <ul>
      {lines.map((line) => (
        <li key={line}>{line}</li>
      ))}
    </ul>
  );
}

function AskedToken({
  ask,
  value,
  onChange,
}: {
  readonly ask: boolean;
  readonly value: string;
  readonly onChange: (value: string) => void;
}): ReactNode {
  if (!ask) return null;
  return (
    <TokenField
      label="Token"
      value={value}
      onChange={onChange}
      help="A DR operation token, which key holders generate under Operation Token. A token of this cluster with the required permission also works."
    />
  );
}
