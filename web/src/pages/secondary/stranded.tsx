import { useState } from 'react';
import { Form } from '../../components/form.tsx';
import { Card } from '../../components/page.tsx';
import { StrandedSets } from '../replication/stranded-sets.tsx';
import { OperationTokenField, useOperationToken, whyNoToken } from './operation-token-field.tsx';

const NO_MOUNTS: ReadonlyMap<string, string> = new Map();

/** The stranded sets of a DR secondary. Nobody can log in there, so they are read with the operation token. */
export default function Stranded() {
  const [token, setToken] = useOperationToken();
  const [used, setUsed] = useState(token);
  return (
    <>
      <Card title="Authorization">
        <Form
          submit="Show stranded writes"
          secondary={used !== ''}
          why={whyNoToken(token)}
          act={async () => setUsed(token)}
        >
          <OperationTokenField value={token} onChange={setToken} />
        </Form>
      </Card>
      {used !== '' && <StrandedSets type="dr" key={used} operationToken={used} mounts={NO_MOUNTS} />}
    </>
  );
}
