/** The actions that end the primary role: demote and disable. On a fenced primary they ask for a token. */
import {
  sysReplicationDrPrimaryDemote,
  sysReplicationDrPrimaryDisable,
} from '@holdfast/api/endpoints/sys-replication';
import type { Cluster } from '@holdfast/api/failover';
import { call } from '../../api/call.ts';
import { clusterLabel, servingLabel } from '../../cluster/names.ts';
import { summaryStore } from '../../cluster/summary-store.ts';
import { useCluster, useCommandAvailability, useThisCluster } from '../../cluster/use-cluster.ts';
import { awaitChange } from '../../cluster/watch.ts';
import { ActionRow } from '../../components/action-row.tsx';
import { TokenField } from '../../components/field.tsx';
import { Notice } from '../../components/page.tsx';
import { isBatchToken, keepSecret } from '../../session/secrets.ts';
import { useStore } from '../../session/use-store.ts';
import { useOperationToken } from '../secondary/operation-token-field.tsx';
import { BecomesCopy } from './becomes-copy.tsx';
import { demotionTexts, disablingTexts } from './leaving-texts.ts';
import { awaitDisabled, Lines, RoleButton } from './role-button.tsx';

type Props = {
  /** Returns why the session's token may not write to an API path, or undefined if it may. */
  readonly mayNot?: (path: string) => string | undefined;
  /** Ask for a token in the dialog: nobody is logged in. */
  readonly askToken?: boolean;
};

/**
 * Returns the cluster that serves clients according to the deployment's health summary. Undefined if there is none, or it is this
 * cluster.
 */
export function useSuccessor(): Cluster | undefined {
  const { id } = useThisCluster();
  const serving = useStore(summaryStore)?.serving;
  return serving && serving.cluster_id !== id ? serving : undefined;
}

export function DemoteAction({
  mayNot,
  askToken = false,
  label = 'Demote cluster',
}: Props & { readonly label?: string }) {
  const { dr, seal } = useCluster();
  const successor = useSuccessor();
  const { whyNot } = useCommandAvailability('demote');
  const here = useThisCluster().label;
  const { token, options, blocked, field } = useTokenField(askToken);
  if (dr === undefined) return null;
  const words = demotionTexts(dr, here, !askToken, successor && clusterLabel(successor));
  return (
    <ActionRow
      title="Demote cluster"
      text="Makes this primary a secondary. It keeps its data, and waits for the address of the new primary."
    >
      <RoleButton
        label={label}
        kind={dr.role === 'fenced' ? 'secondary' : 'danger'}
        why={whyNot ?? mayNot?.('sys/replication/dr/primary/demote')}
        title={(name) => `Demote ${name} to a secondary?`}
        confirm={label}
        blocked={blocked}
        act={async () => {
          // Keep the token for the rejoin. It is stored first, because the role may change before the response arrives.
          if (askToken && isBatchToken(token)) keepSecret('operation-token', token);
          // A load balancer may route this address to another cluster by now. That cluster would reject the name in the request.
          const body = { cluster: seal?.clusterName };
          const answer = await call(sysReplicationDrPrimaryDemote, 'update', body, options);
          awaitChange(
            'This cluster is being demoted to a secondary.',
            ({ dr }) => dr?.mode === 'secondary',
            // In a split brain the response's warning against promoting a secondary is dropped, because one is already promoted.
            successor && dr.role === 'primary' ? undefined : answer,
          );
        }}
      >
        {words.warning !== undefined && <Notice tone="danger" title={words.warning} />}
        <Lines lines={words.lines} />
        {field}
      </RoleButton>
    </ActionRow>
  );
}

export function DisablePrimaryAction({ mayNot, askToken = false }: Props) {
  const { dr } = useCluster();
  const { whyNot, needsForce } = useCommandAvailability('disable-primary');
  const here = useThisCluster().label;
  const { options, blocked, field } = useTokenField(askToken);
  if (dr === undefined) return null;
  const words = disablingTexts(dr, here);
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
        blocked={blocked}
        act={async () => {
          const body = needsForce === undefined ? {} : { force: true };
          awaitDisabled(await call(sysReplicationDrPrimaryDisable, 'update', body, options));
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
        {dr.role === 'fenced' && <BecomesCopy here={here} />}
        {field}
      </RoleButton>
    </ActionRow>
  );
}

function useTokenField(ask: boolean) {
  const [token, setToken] = useOperationToken();
  const field = ask && (
    <TokenField
      label="Token"
      value={token}
      onChange={setToken}
      help="The on-call token, or another token of this cluster with the required permission. A fenced primary also accepts a DR operation token."
    />
  );
  const blocked =
    ask && token === '' ? 'A DR operation token or a token of this cluster is required.' : undefined;
  return { token, options: ask ? { token } : {}, blocked, field };
}
