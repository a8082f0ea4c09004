/** The Manage page of DR replication: role changes and repairs. */

import { useState } from 'react';
import type { ApiResponse } from '../../api/call.ts';
import { ActionsCard } from '../../components/action-row.tsx';
import { DrLayout } from './layout.tsx';
import { DemoteAction, DisablePrimaryAction } from './leave-primary.tsx';
import { RepairOutcome } from './merkle-report.tsx';
import { RepairCard, useMayNot } from './repair.tsx';
import { StopBootstrapping } from './stop-bootstrapping.tsx';

const PATHS = ['sys/replication/dr/primary/demote', 'sys/replication/dr/primary/disable'];

export default function Manage() {
  const mayNot = useMayNot(PATHS);
  const [answer, setAnswer] = useState<ApiResponse | undefined>();
  return (
    <DrLayout>
      {(dr) => (
        <>
          <RepairOutcome answer={answer} />
          <ActionsCard title="Role of this cluster">
            {dr.mode === 'primary' && <DemoteAction mayNot={mayNot} />}
            {dr.mode === 'primary' && <DisablePrimaryAction mayNot={mayNot} />}
            {dr.mode === 'bootstrapping' && <StopBootstrapping />}
          </ActionsCard>
          <RepairCard type="dr" onAnswer={setAnswer} />
        </>
      )}
    </DrLayout>
  );
}
