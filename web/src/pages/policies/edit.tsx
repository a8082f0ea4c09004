/** Changing a policy. */
import { sysPoliciesAclName } from '@holdfast/api/endpoints/sys-policies';
import { useState } from 'react';
import { Redirect } from 'wouter';
import { useDenial } from '../../api/use-denial-reason.ts';
import { useRead } from '../../api/use-read.ts';
import { ButtonLink } from '../../components/button.tsx';
import { ErrorNotice, Loading, Notice, PageHeader } from '../../components/page.tsx';
import { useLatestWhenSaved } from '../../leaving/use-latest-when-saved.ts';
import { policyRoute } from '../../route-paths.ts';
import { useRouteParams } from '../../use-route-params.ts';
import { PolicyForm } from './policy-form.tsx';

export default function EditPolicy() {
  const { path: name } = useRouteParams();
  const { answer, error, loading, again } = useRead(sysPoliciesAclName, { name });
  const [saved, setSaved] = useState(false);
  const whyNot = useDenial(`sys/policies/acl/${name}`, 'update');
  const stored = useLatestWhenSaved(answer)?.data;
  const text = stored?.['policy'];
  if (name === 'root') return <Redirect to={policyRoute(name)} replace />;
  return (
    <>
      <PageHeader
        title={`Edit ${name}`}
        crumbs={[
          { to: '/policies', label: 'Policies' },
          { to: policyRoute(name), label: name },
        ]}
      />
      <ErrorNotice error={error} title="This policy cannot be shown" />
      {loading && <Loading what="Loading the policy" />}
      {saved && (
        <Notice tone="success" live title="Saved. It applies immediately to every token with this policy." />
      )}
      {answer !== undefined && (
        <PolicyForm
          key={String(text)}
          title="Rules"
          name={name}
          initial={String(text ?? '')}
          stored={stored}
          submit="Save"
          why={whyNot}
          onDone={() => {
            setSaved(true);
            again();
          }}
          cancel={<ButtonLink to={policyRoute(name)}>Back to the policy</ButtonLink>}
        />
      )}
    </>
  );
}
