/**
 * The root component. It chooses the page from the cluster's state and the URL, and redirects when they do not match. A "screen"
 * is the group of pages for one state, such as uninitialized or logged out.
 */
import { type ReactNode, useEffect } from 'react';
import { matchRoute, Route, Router, Switch, useLocation, useRouter, useSearchParams } from 'wouter';
import { needsStatus, type RouteScreen, redirectFor, type Screen } from './cluster/screen.ts';
import { useCluster } from './cluster/use-cluster.ts';
import { ErrorBoundary } from './components/error-boundary.tsx';
import { Loading } from './components/page.tsx';
import { lazyPage } from './lazy-page.tsx';
import { hrefOf, usePath, useQuery } from './leaving/history.ts';
import { NotFound } from './pages/not-found.tsx';
import { InitialKeysPage } from './pages/start/initial-keys.tsx';
import { fetchPages, ROUTES } from './routes.tsx';
import { initialisingStore, initialKeysStore } from './session/initial-keys.ts';
import { addressOf, homeStore, inNamespace, isWithin } from './session/namespace.ts';
import { useNamespace, useSession, useStore } from './session/use-store.ts';
import { Shell } from './shell/shell.tsx';

const NamespaceGate = lazyPage<{ readonly children: ReactNode }>(() => import('./shell/namespace-gate.tsx'));
const StatusLocked = lazyPage(() => import('./pages/dr/status-locked.tsx'));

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
    <ErrorBoundary resetKey={path}>
      <Switch>
        {ROUTES.map((route) => (
          <Route key={route.path} path={route.path}>
            {/* Nothing that was read or typed for one item carries over to another. The tabs of an item share their page. */}
            {() => <route.page key={route.path.endsWith(':tab') ? path.replace(/[^/]*$/, '') : path} />}
          </Route>
        ))}
        <Route>
          <NotFound />
        </Route>
      </Switch>
    </ErrorBoundary>
  );
}

/**
 * Renders its children only if the route belongs to the current screen, and redirects otherwise. Pages of another screen are
 * never rendered, not even for a moment.
 */
function Gate({ children }: { readonly children: ReactNode }) {
  const { screen: reached, dr, locked } = useCluster();
  const screen = useStore(initialisingStore) ? 'uninitialized' : reached;
  const [path, go] = useLocation();
  const routeScreen = useRouteScreen(path);
  const namespace = useNamespace();
  const redirect = useRedirect(screen, routeScreen);
  const keys = useStore(initialKeysStore);
  // Do not redirect while the key shares from initialization are on screen. They are shown only once, and the user is still
  // saving them.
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
        <ErrorBoundary resetKey={path}>
          <StatusLocked />
        </ErrorBoundary>
      </div>
    );
  // The role is the React key, so components and their input do not survive a role change. The login page is the same in every
  // role and shows before the role is known, so its input is kept.
  const role = screen === 'login' ? screen : `${screen}/${dr?.mode ?? ''}`;
  return (
    <div key={routeScreen === 'unsealed' ? routeScreen : role} className="page">
      {/* Nothing that was read or typed in one namespace carries over to another. */}
      {screen === 'app' && routeScreen !== 'unsealed' && namespace !== '' ? (
        <ErrorBoundary resetKey={namespace}>
          <NamespaceGate key={namespace}>{children}</NamespaceGate>
        </ErrorBoundary>
      ) : (
        children
      )}
    </div>
  );
}

/**
 * Returns the URL to redirect to, or undefined to stay. The target is a page of the current screen, in a namespace in which the
 * token works.
 */
function useRedirect(screen: Screen, routeScreen: RouteScreen | undefined): string | undefined {
  const [path] = useLocation();
  const [search] = useSearchParams();
  const namespace = useNamespace();
  const home = useStore(homeStore);
  const { ended } = useSession();
  // After a login, a link returns to the namespace that it names. The start page opens in the token's own namespace (`home`).
  const here = addressOf(inNamespace(`${path}?${search}`, path === '/' ? '' : namespace), '');
  const redirect = redirectFor(screen, routeScreen, here, search.get('next') ?? undefined);
  if (redirect !== undefined)
    return screen === 'login' && ended !== 'never' ? inNamespace(redirect, home) : redirect;
  if (screen !== 'app' || routeScreen === 'unsealed' || isWithin(namespace, home)) return undefined;
  // Outside the root namespace, go to the start page, because the same path in another namespace is a different secret.
  return inNamespace(namespace === '' ? here : '/', home);
}

function useRouteScreen(path: string): RouteScreen | undefined {
  const { parser } = useRouter();
  return ROUTES.find((route) => matchRoute(parser, route.path, path)[0])?.screen;
}
