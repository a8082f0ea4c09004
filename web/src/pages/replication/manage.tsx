/** What can be done with replication on this cluster, and why not the rest. */
import { sysReplicationMerkleCheck } from '@holdfast/api/endpoints/sys-replication';
import { useState } from 'react';
import { type Answer, call } from '../../api/call.ts';
import { useCapabilities } from '../../api/use-capabilities.ts';
import { useWhyNot } from '../../cluster/use-cluster.ts';
import { ActionRow } from '../../components/action-row.tsx';
import { ActionButton } from '../../components/dialog.tsx';
import { Card, Warnings } from '../../components/page.tsx';
import { parseCheckReport } from './check-report.ts';
import { DrLayout } from './layout.tsx';
import { DemoteAction, DisablePrimaryAction } from './leave-primary.tsx';
import { MerkleReport } from './merkle-report.tsx';
import { RepairCard } from './repair.tsx';
import { StopBootstrapping } from './stop-bootstrapping.tsx';

const PATHS = [
  'sys/replication/dr/primary/demote',
  'sys/replication/dr/primary/disable',
  'sys/replication/merkle-check',
];

export default function Manage() {
  const may = useCapabilities(PATHS);
  const [answer, setAnswer] = useState<Answer | undefined>();
  const whyNotCheck = useWhyNot('merkle-check');
  const mayNot = (path: string): string | undefined =>
    may(path) ? undefined : `The token you are using is not allowed to write to ${path}.`;
  return (
    <DrLayout>
      {(dr) => (
        <>
          <Warnings
            lines={answer?.warnings ?? []}
            done={answer !== undefined && parseCheckReport(answer.data) === undefined}
          />
          {answer !== undefined && <MerkleReport answer={answer} />}
          <Card title="Role of this cluster">
            <div className="actions-list">
              {dr.mode === 'primary' && <DemoteAction mayNot={mayNot} />}
              {dr.mode === 'primary' && <DisablePrimaryAction mayNot={mayNot} />}
              {dr.mode === 'bootstrapping' && <StopBootstrapping />}
            </div>
          </Card>
          <RepairCard type="dr" onAnswer={setAnswer}>
            <ActionRow
              title="Check"
              text="Compares the Merkle tree with the stored data and lists the differences."
            >
              <ActionButton
                label="Check the index"
                why={whyNotCheck ?? mayNot('sys/replication/merkle-check')}
                title="Check the index?"
                confirm="Check"
                act={async () => {
                  setAnswer(undefined);
                  setAnswer(await call(sysReplicationMerkleCheck, 'update'));
                }}
              >
                <p>It reads all stored data and changes none.</p>
              </ActionButton>
            </ActionRow>
          </RepairCard>
        </>
      )}
    </DrLayout>
  );
}
