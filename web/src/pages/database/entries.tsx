/** The connections, roles or static roles of a database engine. */
import { useNames } from '../../api/use-names.ts';
import { ButtonLink } from '../../components/button.tsx';
import { NameList } from '../../components/name-list.tsx';
import { Card, Empty } from '../../components/page.tsx';
import { usePlace } from '../../use-place.ts';
import { EngineHeader } from './engine-header.tsx';
import { createPlace, kindOf, showPlace } from './kinds.ts';

const NAMES_PER_PAGE = 500;

export default function Entries() {
  const { mount, tab } = usePlace();
  const kind = kindOf(tab);
  const list = useNames(kind.list, {}, { mount, pageSize: NAMES_PER_PAGE });
  const create = (
    <ButtonLink
      to={createPlace(mount, kind)}
      kind="primary"
      needs={{ path: `${mount}${kind.list.path}/`, change: true }}
    >
      Create {kind.one}
    </ButtonLink>
  );
  return (
    <>
      <EngineHeader mount={mount} />
      <Card key={tab} title={kind.many} actions={list.names.length > 0 && create}>
        <NameList
          label={kind.many}
          list={list}
          to={(name) => showPlace({ mount, name }, kind)}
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
