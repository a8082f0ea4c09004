/** Chooses what to show from what the cluster is and where the browser stands, and moves the user on. */
import { type ReactNode, useEffect } from 'react';
import { matchRoute, Route, Router, Switch, useLocation, useRouter, useSearchParams } from 'wouter';
import { needsStatus, type Owner, redirectFor, type Screen } from './cluster/screen.ts';
import { useCluster } from './cluster/use-cluster.ts';
import { Fault } from './components/fault.tsx';
import { Loading } from './components/page.tsx';
import { fetched } from './fetched.tsx';
import { hrefOf, usePath, useQuery } from './leaving/history.ts';
import { NotFound } from './pages/not-found.tsx';
import { InitialKeysPage } from './pages/start/initial-keys.tsx';
import { fetchPages, ROUTES } from './routes.tsx';
import { initialisingStore, initialKeysStore } from './session/initial-keys.ts';
import { addressOf, homeStore, inNamespace, isWithin } from './session/namespace.ts';
import { useNamespace, useSession, useStore } from './session/use-store.ts';
import { Shell } from './shell/shell.tsx';

const NamespaceGate = fetched<{ readonly children: ReactNode }>(() => import('./shell/namespace-gate.tsx'));
const StatusLocked = fetched(() => import('./pages/dr/status-locked.tsx'));

export function App() {
  const { screen } = useCluster();
  useEffect(() => {
    if (screen !== 'connecting') fetchPages(screen);
  }, [screen]);
  return (
    <Router base="/ui" hook={usePath} searchHook={useQuery} hrefs={hrefOf}>
      <Shell>
        <Gate>
          <Pages />
        </Gate>
      </Shell>
    </Router>
  );
}

function Pages() {
  const [path] = useLocation();
  return (
    <Fault place={path}>
      <Switch>
        {ROUTES.map((route) => (
          <Route key={route.path} path={route.path}>
            {/* Nothing that was read or typed for one item lives on for another. The tabs of an item share their page. */}
            {() => <route.page key={route.path.endsWith(':tab') ? path.replace(/[^/]*$/, '') : path} />}
          </Route>
        ))}
        <Route>
          <NotFound />
        </Route>
      </Switch>
    </Fault>
  );
}

/** Pages of another screen are never rendered, not even for a moment. */
function Gate({ children }: { readonly children: ReactNode }) {
  const { screen: reached, dr, locked } = useCluster();
  const screen = useStore(initialisingStore) ? 'uninitialized' : reached;
  const [path, go] = useLocation();
  const owner = useOwner(path);
  const namespace = useNamespace();
  const redirect = useRedirect(screen, owner);
  const keys = useStore(initialKeysStore);
  // Arriving elsewhere begins at the top: keys that are shown once do not move under the hand that ticks them off.
  const stays = redirect === undefined || keys !== undefined;
  useEffect(() => {
    if (!stays) go(redirect, { replace: true });
  }, [stays, redirect, go]);
  if (keys !== undefined) return <InitialKeysPage keys={keys} />;
  if (screen === 'connecting') return <Loading what="Loading the server status" />;
  if (redirect !== undefined) return null;
  if (locked !== undefined && needsStatus(path))
    return (
      <div key="locked" className="page">
        <Fault place={path}>
          <StatusLocked />
        </Fault>
      </div>
    );
  // A key of the role: components, and with them whatever was typed into them, do not survive a change. The login is the
  // same in every role, and shows before the role is known: what is being typed there stays.
  const role = screen === 'login' ? screen : `${screen}/${dr?.mode ?? ''}`;
  return (
    <div key={owner === 'unsealed' ? owner : role} className="page">
      {/* Nothing that was read or typed in one namespace lives on in another. */}
      {screen === 'app' && owner !== 'unsealed' && namespace !== '' ? (
        <Fault place={namespace}>
          <NamespaceGate key={namespace}>{children}</NamespaceGate>
        </Fault>
      ) : (
        children
      )}
    </div>
  );
}

/** Where the browser has to go: to a page of the screen, in a namespace in which the token works. */
function useRedirect(screen: Screen, owner: Owner | undefined): string | undefined {
  const [path] = useLocation();
  const [search] = useSearchParams();
  const namespace = useNamespace();
  const home = useStore(homeStore);
  const { ended } = useSession();
  // A login returns to the namespace of a link, but starts in its own.
  const here = addressOf(inNamespace(`${path}?${search}`, path === '/' ? '' : namespace), '');
  const redirect = redirectFor(screen, owner, here, search.get('next') ?? undefined);
  if (redirect !== undefined)
    return screen === 'login' && ended !== 'never' ? inNamespace(redirect, home) : redirect;
  if (screen !== 'app' || owner === 'unsealed' || isWithin(namespace, home)) return undefined;
  // The same path in another namespace is another secret.
  return inNamespace(namespace === '' ? here : '/', home);
}

function useOwner(path: string): Owner | undefined {
  const { parser } = useRouter();
  return ROUTES.find((route) => matchRoute(parser, route.path, path)[0])?.screen;
}
