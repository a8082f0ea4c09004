/** Entities or groups by their names, where the API gives IDs. */
import { Link } from 'wouter';
import { reaches } from '../../api/reach.ts';
import { useAcl } from '../../api/use-acl.ts';
import { memberRoute } from '../../route-paths.ts';
import { inNamespace } from '../../session/namespace.ts';
import { type Kind, memberText, textsOf } from './kinds.ts';
import { useCandidates } from './use-candidates.ts';

export function MemberLinks({ kind, ids }: { readonly kind: Kind; readonly ids: unknown }) {
  const given = textsOf(ids);
  return given.length === 0 ? <span className="muted">None</span> : <Links kind={kind} ids={given} />;
}

function Links({ kind, ids }: { readonly kind: Kind; readonly ids: readonly string[] }) {
  const acl = useAcl();
  const { members } = useCandidates(kind, ids);
  return (
    <span className="row-actions">
      {ids.map((id) => {
        const known = members.find((member) => member.id === id);
        const route = memberRoute(kind.name, id);
        const label = known === undefined ? id : memberText(known);
        if (
          known?.namespace === undefined &&
          !reaches(acl, { path: `${kind.request}/id/${id}`, can: 'read' })
        )
          return <span key={id}>{label}</span>;
        return (
          <Link key={id} href={known?.namespace === undefined ? route : inNamespace(route, known.namespace)}>
            {label}
          </Link>
        );
      })}
    </span>
  );
}
