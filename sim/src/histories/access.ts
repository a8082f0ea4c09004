/** Who may use what in a state of the model: the ACL, for rules that end in a glob. Locks are left out. */

import { ENGINES } from './backends.ts';
import { HOME, type Namespace, policyKey, type State } from './state.ts';
import { isAuth, type Rule, split } from './steps.ts';

/** Where an item is used, or a credential logs in. A namespace is an item too: whoever reads its mounts administers it. */
export type ItemLocation = { readonly id: number; readonly namespace: Namespace; readonly path: string };

/** The policies of a token, or of the holder of a login. */
export type Binding = {
  readonly principal: number;
  readonly namespace: Namespace;
  readonly policies: readonly string[];
};

/** The three parts of an access decision. They may come from several states. */
export type View = {
  readonly places: readonly ItemLocation[];
  readonly bindings: readonly Binding[];
  readonly policies: State['policies'];
  /** What this other view allows is left out. */
  readonly except?: View;
};

export const ADMINISTER = 'sys/mounts';

const views = new WeakMap<State, View>();

export function viewOf(state: State): View {
  return views.getOrInsertComputed(state, computedView);
}

export function allows(view: View, principal: number, id: number): boolean {
  const allowsAt = ({ bindings, policies }: View, place: ItemLocation) =>
    bindings.some((binding) => binding.principal === principal && reaches(policies, binding, place));
  const { places, except } = view;
  return places.some(
    (place) => place.id === id && allowsAt(view, place) && !(except && allowsAt(except, place)),
  );
}

export function sameLocation(a: ItemLocation, b: ItemLocation): boolean {
  return a.id === b.id && a.path === b.path && a.namespace.id === b.namespace.id;
}

/** The longest matching rule decides, and among equals a deny. */
function reaches(
  policies: View['policies'],
  { namespace, policies: names }: Binding,
  place: ItemLocation,
): boolean {
  if (!place.namespace.chain.includes(namespace.id)) return false;
  const matching = names
    .flatMap((name): readonly Rule[] => policies.get(policyKey(namespace.id, name)) ?? [])
    .filter(({ prefix }) => place.path.startsWith(namespace.path + prefix));
  const longest = Math.max(...matching.map(({ prefix }) => prefix.length));
  return matching.length > 0 && !matching.some(({ prefix, isDeny }) => isDeny && prefix.length === longest);
}

function computedView({ namespaces, mounts, policies, tokens, groups }: State): View {
  const places = [...namespaces.values()].map((namespace) => ({
    id: namespace.id,
    namespace,
    path: namespace.path + ADMINISTER,
  }));
  const bindings = [...tokens].map(([principal, token]) => {
    const group = groups.get(token.namespace);
    // The token of a member has no rules of its own.
    const { policies: names } = group?.members.includes(principal) ? group : token;
    return { principal, namespace: namespaces.get(token.namespace) ?? HOME, policies: names };
  });
  for (const [mount, { type, entries }] of mounts) {
    const namespace = namespaces.get(split(mount)[0]) ?? HOME;
    for (const [name, { ids, holder }] of entries) {
      const path = mount + (isAuth(type) ? name : ENGINES[type].usePath(name));
      places.push(...ids.map((id) => ({ id, namespace, path })));
      if (holder) bindings.push({ principal: holder.principal, namespace, policies: holder.policies });
    }
  }
  return { places, bindings, policies };
}
