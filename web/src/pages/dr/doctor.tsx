/** Diagnoses the connection to a primary hop by hop. It changes nothing. */

import { sysReplicationDrDoctor } from '@holdfast/api/endpoints/sys-replication-safety';
import { useState } from 'react';
import type { CallOptions } from '../../api/call.ts';
import { dataOf } from '../../api/use-typed-read.ts';
import { useCluster } from '../../cluster/use-cluster.ts';
import { Card } from '../../components/page.tsx';
import { EndpointForm } from '../../forms/endpoint-form.tsx';
import { ReplicationFrame } from '../replication/frame.tsx';
import { Authorised } from './authorised.tsx';
import { type Diagnosis, DiagnosisView } from './diagnosis.tsx';
import { NodeFindings } from './node-findings.tsx';

const RARE = ['primary_cluster_addr', 'ca_cert', 'ca_path', 'client_cert_pem', 'client_key_pem'];
const FIELDS = ['token', 'primary_api_addr', 'ca_file', ...RARE];

export default function Doctor() {
  const { dr } = useCluster();
  const isPaired = !dr?.source && (dr?.mode === 'primary' || dr?.mode === 'secondary');
  return (
    <ReplicationFrame>
      <p className="lead">
        {dr?.source
          ? 'The doctor checks the route to the source and the credential, and changes nothing.'
          : 'The doctor diagnoses the connection from this cluster to a primary. It does not use up the activation token and changes nothing.'}
      </p>
      <Authorised>
        {(options) => (
          <>
            <ConnectionCard options={options} />
            {isPaired && <NodeFindings options={options} />}
          </>
        )}
      </Authorised>
    </ReplicationFrame>
  );
}

function ConnectionCard({ options }: { readonly options: CallOptions }) {
  const { dr } = useCluster();
  const follows = (dr?.primaries.length ?? 0) > 0;
  const peer = dr?.source ? 'the source' : follows ? 'the current primary' : 'a primary';
  const [diagnosis, setDiagnosis] = useState<Diagnosis>();
  return (
    <Card title={`Connection to ${peer}`}>
      <EndpointForm
        endpoint={sysReplicationDrDoctor}
        operation="update"
        options={options}
        fields={dr?.source ? [] : FIELDS}
        more={follows ? FIELDS : RARE}
        labels={{ token: 'Secondary activation token' }}
        submit="Check the connection"
        before={async () => setDiagnosis(undefined)}
        onDone={(answer) => setDiagnosis(dataOf<Diagnosis>(answer))}
      />
      {diagnosis !== undefined && <DiagnosisView diagnosis={diagnosis} />}
    </Card>
  );
}
