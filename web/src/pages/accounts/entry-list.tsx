/** The entries of the open tab of an engine. */
import { useNames } from '../../api/use-names.ts';
import { ButtonLink } from '../../components/button.tsx';
import { NameList } from '../../components/name-list.tsx';
import { Card, Empty } from '../../components/page.tsx';
import { usePlace } from '../../use-place.ts';
import { type Engine, kindOf, showPlace } from './engine.ts';
import { EngineHeader } from './engine-header.tsx';

const NAMES_PER_PAGE = 500;

export function EntryList({ engine }: { readonly engine: Engine }) {
  const { mount, tab } = usePlace();
  const kind = kindOf(engine, tab);
  const list = useNames(kind.list, {}, { mount, pageSize: NAMES_PER_PAGE });
  const create = (
    <ButtonLink
      to={`${engine.place(mount, kind.tab)}/create`}
      kind="primary"
      needs={{ path: `${mount}${kind.list.path}/`, change: true }}
    >
      Create {kind.one}
    </ButtonLink>
  );
  return (
    <>
      <EngineHeader engine={engine} mount={mount} />
      <Card key={tab} title={kind.many} actions={list.names.length > 0 && create}>
        <NameList
          label={kind.many}
          list={list}
          to={(name) => showPlace(engine, { mount, name }, kind)}
          empty={
            <Empty title={`There are no ${kind.many.toLowerCase()} yet`} action={create}>
              {kind.purpose}
            </Empty>
          }
        />
      </Card>
    </>
  );
}
