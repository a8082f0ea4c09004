/** One policy, to read. */
import { ActionsCard } from '../../components/action-row.tsx';
import './policies.css';
import { sysPoliciesAclName } from '@holdfast/api/endpoints/sys-policies';
import { Pencil } from 'lucide-react';
import { call } from '../../api/call.ts';
import { useDenial } from '../../api/use-denial-reason.ts';
import { useRead } from '../../api/use-read.ts';
import { ButtonLink } from '../../components/button.tsx';
import { CopyButton } from '../../components/copy.tsx';
import { DeleteAction } from '../../components/delete-action.tsx';
import { Card, Empty, ErrorNotice, Loading, Notice, PageHeader } from '../../components/page.tsx';
import { policyRoute } from '../../route-paths.ts';
import { useRouteParams } from '../../use-route-params.ts';
import { CodeText } from './editor.tsx';
import { PathCheck } from './path-check.tsx';

export default function Policy() {
  const { path: name } = useRouteParams();
  const { answer, error, loading } = useRead(sysPoliciesAclName, { name });
  const request = `sys/policies/acl/${name}`;
  const whyNot = useDenial(request, 'delete');
  const text = String(answer?.data['policy'] ?? '');
  return (
    <>
      <PageHeader
        title={name}
        crumbs={[{ to: '/policies', label: 'Policies' }]}
        actions={
          answer !== undefined &&
          name !== 'root' && (
            <ButtonLink to={policyRoute(name, 'edit')} kind="primary" needs={{ path: request, change: true }}>
              <Pencil />
              Edit
            </ButtonLink>
          )
        }
      />
      <ErrorNotice error={error} title="This policy cannot be shown" />
      {loading && <Loading what="Loading the policy" />}
      {answer !== undefined && name === 'root' && (
        <Empty title="The root policy allows everything">It has no text and cannot be changed.</Empty>
      )}
      {answer !== undefined && name !== 'root' && (
        <>
          {answer.data['closed'] === true && (
            <Notice tone="warning" title="This policy grants nothing">
              It was migrated with a restriction that Holdfast cannot enforce. Its denials still apply. Edit
              it to remove that restriction.
            </Notice>
          )}
          {typeof answer.data['expiration'] === 'string' && (
            <Notice tone="info" title={`This policy expires at ${answer.data['expiration']}`} />
          )}
          <div className="policy-bench">
            <Card
              title="Rules"
              actions={<CopyButton text={text} kind="quiet" label="Copy policy" copied="Copied!" />}
            >
              <CodeText label="Policy" text={text} />
            </Card>
            <PathCheck key={name} policy={text} semantics={answer.data['semantics']} />
          </div>
          <ActionsCard title="Policy actions">
            <DeleteAction
              what="policy"
              name={name}
              text="Tokens with this policy lose its permissions."
              why={name === 'default' ? 'cannot delete default policy' : whyNot}
              act={() => call(sysPoliciesAclName, 'delete', { name })}
              leavesTo="/policies"
            >
              Every token with <strong>{name}</strong> is affected immediately.
            </DeleteAction>
          </ActionsCard>
        </>
      )}
    </>
  );
}
