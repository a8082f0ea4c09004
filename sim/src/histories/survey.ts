/** Finds out through the API where the items of a history are, and where its credentials log in. */

import { ADMINISTER, type ItemLocation } from './access.ts';
import { type Administrator, namespacePath } from './administrator.ts';
import { AUTH_METHODS, type Call, ENGINES, type Send } from './backends.ts';
import { HOME, type Namespace } from './state.ts';
import { isAuth, split } from './steps.ts';
import type { Timeline } from './timeline.ts';

/** An item that was found. `use` has a path from the root namespace. */
export type Found = ItemLocation & { readonly use: Call };

/** A token of a principal. One from a login has the location of its credential, and its policies. */
export type Session = {
  readonly principal: number;
  readonly token: string;
  readonly login?: ItemLocation & { readonly policies: readonly string[] };
};

export type Survey = {
  readonly items: readonly Found[];
  readonly sessions: readonly Session[];
  /** Locked namespaces, below which nothing can be found. */
  readonly locked: readonly string[];
};

/** Surveys a history by trying every name at every path at which the history had a mount of that type. */
export async function survey(
  { cluster, home, tokens, evidence }: Administrator,
  timeline: Timeline,
): Promise<Survey> {
  const states = timeline.moments.map(({ state }) => state);
  const namespaces = new Map<string, Namespace>([['', HOME]]);
  const locked: string[] = [];
  for (const path of new Set(states.flatMap((state) => [...state.namespaces.keys()]))) {
    const parent = path === '' ? undefined : namespaces.get(split(path)[0]);
    const answer = parent && (await cluster.send(['read', home + namespacePath(path)]));
    if (parent === undefined || answer?.status !== 200) continue;
    const id = Number(answer.at('data.custom_metadata.id'));
    if (answer.at('data.locked') === true) locked.push(path);
    else namespaces.set(path, { id, path, chain: [...parent.chain, id], isLocked: false });
  }
  const items = [...namespaces.values()].map((namespace): Found => {
    const path = namespace.path + ADMINISTER;
    return { id: namespace.id, namespace, path, use: ['read', home + path] };
  });
  const sessions: Session[] = [...tokens].map(([principal, token]) => ({ principal, token }));
  const mounts = states.flatMap((state) => [...state.mounts]);
  const holders = new Map(
    mounts.flatMap(([, { entries }]) =>
      [...entries.values()].map(({ ids, holder }) => [ids.at(-1), holder?.principal]),
    ),
  );
  for (const [type, names] of evidence) {
    for (const mount of new Set(mounts.filter(([, one]) => one.type === type).map(([path]) => path))) {
      const namespace = namespaces.get(split(mount)[0]);
      if (namespace === undefined) continue;
      const inMount = ([operation, path, body = {}]: Call): Call => [operation, home + mount + path, body];
      const send: Send = (...call) => cluster.send(inMount(call));
      for (const [name, known] of names) {
        if (!isAuth(type)) {
          const path = mount + ENGINES[type].usePath(name);
          for (const { id, use } of await ENGINES[type].find(send, name, known))
            items.push({ id, namespace, path, use: inMount(use) });
          continue;
        }
        for (const [credential, id] of known) {
          const answer = await cluster.send(inMount(AUTH_METHODS[type].login(name, credential)), '');
          if (answer.status !== 200) continue;
          const policies = answer
            .text('auth.policies')
            .split(',')
            .filter((policy) => policy !== 'default');
          const login = { id, namespace, path: mount + name, policies };
          sessions.push({ principal: holders.get(id) ?? id, token: answer.text('auth.client_token'), login });
        }
      }
    }
  }
  return { items, sessions, locked };
}
