/** A new client, provider, scope, assignment or key. */
import { itemExists } from '../../api/item-exists.ts';
import { useDenial } from '../../api/use-denial-reason.ts';
import { warningsStore } from '../../cluster/watch.ts';
import { ButtonLink } from '../../components/button.tsx';
import { TextField } from '../../components/field.tsx';
import { Card, PageHeader } from '../../components/page.tsx';
import { useDraft } from '../../leaving/use-draft.ts';
import { useGo } from '../../leaving/use-go.ts';
import { useRouteParams } from '../../use-route-params.ts';
import { NotFound } from '../not-found.tsx';
import { ItemForm } from './form.tsx';
import { crumbsOf, itemRoute, type Kind, kindAt, listRoute, pathOf } from './kinds.ts';

export default function Create() {
  const kind = kindAt(useRouteParams().tab);
  return kind === undefined ? <NotFound /> : <New key={kind.one} kind={kind} />;
}

function New({ kind }: { readonly kind: Kind }) {
  const go = useGo();
  const typed = useDraft('name', '');
  const name = typed.value.trim();
  const whyNot = useDenial(name === '' ? undefined : pathOf(kind, name), 'create');
  return (
    <>
      <PageHeader title={`Create ${kind.one}`} crumbs={crumbsOf(kind)}>
        {kind.help}
      </PageHeader>
      <Card title={`New ${kind.one}`}>
        <ItemForm
          kind={kind}
          name={name}
          submit={`Create ${kind.one}`}
          why={name === '' ? 'Enter a name.' : whyNot}
          before={async () => {
            if (await itemExists(kind.item, { name }))
              throw new Error(`The ${kind.one} "${name}" already exists. Open it to edit it.`);
          }}
          onDone={({ warnings }) => {
            warningsStore.set(warnings);
            go(itemRoute(kind, name));
          }}
          cancel={<ButtonLink to={listRoute(kind)}>Cancel</ButtonLink>}
        >
          <TextField label="Name" value={typed.value} onChange={typed.set} />
        </ItemForm>
      </Card>
    </>
  );
}
