import { sysPoliciesAclName } from '@holdfast/api/endpoints/sys-policies';
import { itemExists } from '../../api/item-exists.ts';
import { useDenial } from '../../api/use-denial-reason.ts';
import { ButtonLink } from '../../components/button.tsx';
import { TextField } from '../../components/field.tsx';
import { PageHeader } from '../../components/page.tsx';
import { useDraft } from '../../leaving/use-draft.ts';
import { useGo } from '../../leaving/use-go.ts';
import { policyRoute } from '../../route-paths.ts';
import { checkPath } from '../secrets/path.ts';
import { PolicyForm } from './policy-form.tsx';

const EXAMPLE = `# What a team may do with its secrets
path "secret/data/team/*" {
  capabilities = ["create", "read", "update", "delete"]
}

path "secret/metadata/team/*" {
  capabilities = ["list", "read"]
}
`;

export default function CreatePolicy() {
  const go = useGo();
  const typed = useDraft('name', '');
  const name = typed.value.trim().toLowerCase();
  const wrong = name === '' ? 'Enter a name.' : checkPath(name);
  const whyNot = useDenial(wrong === undefined ? `sys/policies/acl/${name}` : undefined, 'update');
  return (
    <>
      <PageHeader title="Create policy" crumbs={[{ to: '/policies', label: 'Policies' }]} />
      <PolicyForm
        title="New policy"
        name={name}
        initial={EXAMPLE}
        submit="Create policy"
        why={wrong ?? whyNot}
        before={async () => {
          if (await itemExists(sysPoliciesAclName, { name }))
            throw new Error(`A policy named "${name}" already exists. Open it to edit it.`);
        }}
        onDone={() => go(policyRoute(name))}
        cancel={<ButtonLink to="/policies">Cancel</ButtonLink>}
      >
        <TextField
          label="Name"
          value={typed.value}
          onChange={typed.set}
          help="Names are lowercased."
          error={typed.value === '' ? undefined : wrong}
        />
      </PolicyForm>
    </>
  );
}
