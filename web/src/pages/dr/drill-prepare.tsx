/** Drills run on a DR secondary. Any other cluster says what they need, and a primary creates a token for them. */

import { tokenCreateOrphan } from '@holdfast/api/endpoints/auth-token';
import { sysPoliciesAclName } from '@holdfast/api/endpoints/sys-policies';
import { useState } from 'react';
import { call } from '../../api/call.ts';
import { itemExists } from '../../api/item-exists.ts';
import { useDenialReason } from '../../api/use-denial-reason.ts';
import { otherClusters } from '../../cluster/names.ts';
import { useCluster } from '../../cluster/use-cluster.ts';
import { ButtonLink } from '../../components/button.tsx';
import { callText } from '../../components/call-text.ts';
import { Calls } from '../../components/calls.tsx';
import { SecretValue } from '../../components/copy.tsx';
import { Form } from '../../components/form.tsx';
import { Empty } from '../../components/page.tsx';
import { Step } from '../../components/step.tsx';
import { UiLink } from '../../components/ui-link.tsx';
import { addSecondaryArea } from '../../replication-pages.ts';
import { focusCopy } from '../replication/focus-copy.ts';

const NAME = 'dr-drill';
const POLICY = 'path "sys/replication/dr/drill/*" {\n  capabilities = ["read", "update"]\n}';
const POLICY_PATH = `sys/policies/acl/${NAME}`;
const TOKEN_PATH = 'auth/token/create-orphan';
const TOKEN = { type: 'batch', policies: [NAME], no_default_policy: true, renewable: false };
const IN_ROOT = { namespace: '' };

export function PrepareDrill() {
  const { dr, screen } = useCluster();
  const [token, setToken] = useState<string>();
  const secondaries = dr?.role === 'primary' ? otherClusters(dr) : [];
  if (secondaries.length === 0) {
    return (
      <Empty
        title="Drills run on a DR secondary."
        action={
          dr?.role !== 'fenced' && (
            <ButtonLink to="/tasks/dr-secondary" kind="primary" needs={addSecondaryArea('dr')}>
              Add a DR secondary
            </ButtonLink>
          )
        }
      >
        This cluster does not know the address of one.
      </Empty>
    );
  }
  return (
    <>
      <Step number={1} title="Get a token for the drill" state={token === undefined ? 'current' : 'done'}>
        {token !== undefined ? (
          <div ref={focusCopy}>
            <SecretValue label="Drill token" value={token} copyLabel="Copy drill token" />
          </div>
        ) : screen === 'app' ? (
          <CreateToken onCreated={setToken} />
        ) : (
          <p>Log in to create one here, or ask the key holders on the secondary.</p>
        )}
      </Step>
      <Step number={2} title="Start the drill on a DR secondary">
        <p>
          Open a secondary, select <strong>I already have a token</strong>, and paste the token.
        </p>
        {secondaries.map(({ label, apiAddress }) => (
          <p key={label}>
            <UiLink address={apiAddress} page="dr/drills">
              Open Drills on {label}
            </UiLink>
          </p>
        ))}
      </Step>
      {token !== undefined && (
        <Calls
          title="A token for scheduled drills, valid for 30 days"
          calls={callText(
            { origin: location.origin },
            { verb: 'write', path: TOKEN_PATH, body: { ...TOKEN, ttl: '720h' } },
          )}
        />
      )}
    </>
  );
}

function CreateToken({ onCreated }: { readonly onCreated: (token: string) => void }) {
  const whyNot = useDenialReason([POLICY_PATH, TOKEN_PATH]);
  return (
    <Form
      submit="Create drill token"
      why={whyNot(POLICY_PATH, 'read') ?? whyNot(TOKEN_PATH, 'update', 'sudo')}
      act={async () => onCreated(await createToken())}
    >
      <p>
        Creates the policy <code>{NAME}</code> and a batch token that is valid for one hour. The token can
        only run drills: it cannot promote a cluster. You can also ask the key holders on the secondary
        instead.
      </p>
    </Form>
  );
}

async function createToken(): Promise<string> {
  if (await itemExists(sysPoliciesAclName, { name: NAME }, IN_ROOT)) {
    // If a policy of this name has other rules, it is neither overwritten nor attached to the token.
    const { data } = await call(sysPoliciesAclName, 'read', { name: NAME }, IN_ROOT);
    if (String(data['policy']).trim() !== POLICY)
      throw new Error(`A policy ${NAME} with other rules exists. Create an orphan batch token under Tokens.`);
  } else {
    await call(sysPoliciesAclName, 'update', { name: NAME, policy: POLICY }, IN_ROOT);
  }
  const request = { ...TOKEN, ttl: '1h' };
  return String((await call(tokenCreateOrphan, 'update', request, IN_ROOT)).auth?.['client_token']);
}
