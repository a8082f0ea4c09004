/** Restart and reindex, for a cluster with a login. The restart keeps Vault's labels, which are released. */
import { sysReplicationRecover } from '@holdfast/api/endpoints/sys-replication';
import type { ReactNode } from 'react';
import { type Answer, call } from '../../api/call.ts';
import { useCapabilities } from '../../api/use-capabilities.ts';
import { useWhyNot } from '../../cluster/use-cluster.ts';
import { refresh } from '../../cluster/watch.ts';
import { ActionRow } from '../../components/action-row.tsx';
import { ActionButton } from '../../components/dialog.tsx';
import { Card } from '../../components/page.tsx';
import { type ReplicationType, TYPES } from './types.ts';

const RECOVER = 'sys/replication/recover';

/** @param children further rows. */
export function RepairCard({
  type,
  onAnswer,
  children,
}: {
  readonly type: ReplicationType;
  readonly onAnswer: (answer: Answer | undefined) => void;
  readonly children?: ReactNode;
}) {
  const reindex = `sys/replication/${type}/reindex`;
  const may = useCapabilities([RECOVER, reindex]);
  const whyNotReindex = useWhyNot('reindex');
  const whyNotRecover = useWhyNot('recover');
  const whyNot = (inDrRole: string | undefined, path: string): string | undefined =>
    (type === 'dr' ? inDrRole : undefined) ??
    (may(path) ? undefined : `The token you are using is not allowed to write to ${path}.`);
  return (
    <Card title="Repair">
      <div className="actions-list">
        <ActionRow
          title="Recover"
          text="Restarts replication, and brings back no data. Closes all replication connections and opens them again. Use it when one hangs."
        >
          <ActionButton
            label="Recover"
            why={whyNot(whyNotRecover, RECOVER)}
            title="Begin recovery?"
            confirm="Recover"
            act={async () => {
              onAnswer(undefined);
              onAnswer(await call(sysReplicationRecover, 'update'));
              await refresh();
            }}
          >
            <p>
              Are you sure you want to initiate cluster recovery? This only restarts replication, and changes
              no data. Secondaries reconnect automatically.
            </p>
          </ActionButton>
        </ActionRow>
        <ActionRow
          title="Reindex"
          text="Rebuilds the Merkle tree from the stored data. The cluster keeps serving requests."
        >
          <ActionButton
            label="Reindex"
            why={whyNot(whyNotReindex, reindex)}
            title="Begin reindex?"
            confirm="Reindex"
            act={async () => {
              onAnswer(undefined);
              onAnswer(await call(TYPES[type].reindex, 'update'));
              await refresh();
            }}
          >
            <p>
              Are you sure you want to initiate cluster reindex? It reads all stored data, which takes a while
              on a large cluster. Its progress shows under Details.
            </p>
          </ActionButton>
        </ActionRow>
        {children}
      </div>
    </Card>
  );
}
