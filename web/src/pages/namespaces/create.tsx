import { sysNamespace } from '@holdfast/api/endpoints/sys-namespaces';
import { call } from '../../api/call.ts';
import { itemExists } from '../../api/item-exists.ts';
import { useDenial } from '../../api/use-denial-reason.ts';
import { warningsStore } from '../../cluster/watch.ts';
import { ButtonLink } from '../../components/button.tsx';
import { TextField } from '../../components/field.tsx';
import { Form } from '../../components/form.tsx';
import { Card, PageHeader } from '../../components/page.tsx';
import { PairRows } from '../../components/pair-rows.tsx';
import { checkPairs, objectOfPairs, pairsOf, samePairs } from '../../components/pairs.ts';
import { useDraft } from '../../leaving/use-draft.ts';
import { useGo } from '../../leaving/use-go.ts';
import { namespaceRoute } from '../../route-paths.ts';
import { namespaceLabel, noteNamespaceChange } from '../../session/namespace.ts';
import { useNamespace } from '../../session/use-store.ts';
import { checkPath } from '../secrets/path.ts';
import { CRUMBS } from './shown.ts';

export default function CreateNamespace() {
  const go = useGo();
  const parent = useNamespace();
  const typed = useDraft('name', '');
  const pairs = useDraft('pairs', () => pairsOf({}), samePairs);
  const name = typed.value.trim().replace(/\/$/, '');
  const wrong = whyNoName(name);
  const errors = checkPairs(pairs.value);
  const whyNot = useDenial(wrong === undefined ? `sys/namespaces/${name}` : undefined, 'update');
  const create = async (): Promise<void> => {
    if (await itemExists(sysNamespace, { path: name }))
      throw new Error(`A namespace named "${name}" already exists.`);
    const { warnings } = await call(sysNamespace, 'update', {
      path: name,
      custom_metadata: objectOfPairs(pairs.value),
    });
    warningsStore.set(warnings);
    noteNamespaceChange();
    go(namespaceRoute(name));
  };
  return (
    <>
      <PageHeader title="Create namespace" crumbs={CRUMBS} />
      <Card title={`New child of ${namespaceLabel(parent)}`}>
        <Form
          submit="Create namespace"
          why={wrong ?? Object.values(errors)[0] ?? whyNot}
          act={create}
          cancel={<ButtonLink to="/namespaces">Cancel</ButtonLink>}
        >
          <TextField
            label="Name"
            value={typed.value}
            onChange={typed.set}
            help="The name cannot be changed later."
            error={typed.value === '' ? undefined : wrong}
          />
          <PairRows label="Custom metadata" pairs={pairs.value} onChange={pairs.set} errors={errors} />
        </Form>
      </Card>
    </>
  );
}

/** Returns why the name is invalid, if it is. The server does further checks. */
function whyNoName(name: string): string | undefined {
  if (name === '') return 'Enter a name.';
  return name.includes('/')
    ? 'A name has no "/". Switch to the parent to create a nested namespace.'
    : checkPath(name);
}
