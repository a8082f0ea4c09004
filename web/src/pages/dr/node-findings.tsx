/** The doctor's checks of the node that serves this page. A browser cannot call the other nodes. */
import { DOCTOR_CHECKS, type NodeReport } from '@holdfast/api/doctor/report';
import { sysReplicationDrDoctorNode } from '@holdfast/api/endpoints/sys-replication-safety';
import { bySeverity } from '@holdfast/api/severity';
import { useState } from 'react';
import type { CallOptions } from '../../api/call.ts';
import { call } from '../../api/call.ts';
import { dataOf } from '../../api/use-typed-read.ts';
import { Button } from '../../components/button.tsx';
import { Card, ErrorNotice } from '../../components/page.tsx';
import { useSending } from '../../components/use-sending.ts';
import { CHECK_STATE, Findings } from './findings.tsx';

export function NodeFindings({ options }: { readonly options: CallOptions }) {
  const { busy, failure, send } = useSending();
  const [report, setReport] = useState<NodeReport>();
  const examine = async (): Promise<void> => {
    setReport(undefined);
    setReport(dataOf<NodeReport>(await call(sysReplicationDrDoctorNode, 'update', {}, options)));
  };
  return (
    <Card title="This node">
      <p>
        Checks its configuration, its certificates, its routes to the other nodes, the witness, the backups,
        the public name and your token. To check all nodes and compare their settings, run{' '}
        <code>holdfast operator dr doctor -dr-token=-</code> with the on-call token.
      </p>
      <div className="form-actions">
        <Button busy={busy} onClick={() => void send(examine)}>
          Check this node
        </Button>
      </div>
      <ErrorNotice error={failure} />
      {report !== undefined && (
        <div className="stack tight">
          <h3>
            Node <code className="muted">{report.api_address}</code>
          </h3>
          <Findings
            findings={report.checks.toSorted(bySeverity).map((check) => ({
              ...check,
              state: CHECK_STATE[check.state],
              title: DOCTOR_CHECKS[check.name],
            }))}
          />
        </div>
      )}
    </Card>
  );
}
