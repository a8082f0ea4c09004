/** The frame around every page: the cluster's identity, the navigation, the logged-in user, and any awaited change. */
import { BookOpen, Menu as MenuIcon, SunMoon } from 'lucide-react';
import {
  type ComponentProps,
  type ComponentType,
  lazy,
  type ReactNode,
  type RefObject,
  Suspense,
  useEffect,
  useRef,
  useState,
} from 'react';
import { Link, useLocation } from 'wouter';
import { aclStore } from '../api/acl-store.ts';
import { usePeerProbe } from '../cluster/lookout.ts';
import { secondaryProblem } from '../cluster/performance.ts';
import { unknownSince } from '../cluster/poll-timing.ts';
import { HOME } from '../cluster/screen.ts';
import { summaryShownStore, summaryStore } from '../cluster/summary-store.ts';
import { useAwaited, useCluster, useUnknownSince } from '../cluster/use-cluster.ts';
import { stopAwaiting, warningsStore } from '../cluster/watch.ts';
import { Button } from '../components/button.tsx';
import type * as dialogs from '../components/dialog.tsx';
import { ManualLink } from '../components/manual-link.tsx';
import { Notice, Warnings } from '../components/page.tsx';
import { titleStore } from '../components/title.ts';
import { guardedStore, leavingStore } from '../leaving/guards.ts';
import { currentPath } from '../leaving/history.ts';
import { loadWithRetry } from '../load-with-retry.ts';
import { REPLICATION } from '../navigation.ts';
import { restoredPageStore } from '../session/drafts.ts';
import { logOut } from '../session/login.ts';
import { useNamespace, useStore } from '../session/use-store.ts';
import { Menu } from './menu.tsx';
import { Navigation } from './navigation.tsx';
import { RoleTag } from './role-tag.tsx';
import { SearchButton } from './search-button.tsx';
import { ThemeSwitch } from './theme-switch.tsx';
import { UnreachableNotice } from './unreachable-notice.tsx';
import { useOffered } from './use-offered.ts';

/** Loads a component lazily. `standIn` replaces it if its code cannot be fetched. */
function lazyPart<P extends object>(
  load: () => Promise<{ default: ComponentType<P> }>,
  standIn: ComponentType<P> = () => null,
) {
  return lazy(() => loadWithRetry(load).catch(() => ({ default: standIn })));
}

/** Loaded after the login. If that fails, a plain logout button replaces it. */
const SessionMenu = lazyPart(() => import('./session-menu.tsx'), LogOut);
const NamespaceSwitch = lazyPart(() => import('./namespace-switch.tsx'), NamespaceName);
const AutoFailoverBanner = lazyPart(() => import('./auto-failover-banner.tsx'));
const SummaryWatch = lazyPart(() => import('../cluster/summary-watch.ts'));
/** Fetched as soon as a page has something to lose. If the server is unreachable, the browser's own prompt is used. */
const ConfirmDialog = lazy<ComponentType<ComponentProps<typeof dialogs.ConfirmDialog>>>(() =>
  import('../components/dialog.tsx').then(
    (module) => ({ default: module.ConfirmDialog }),
    () => ({ default: BrowserConfirm }),
  ),
);

const PERFORMANCE_PAGE = '/replication/performance';

export function Shell({ children }: { readonly children: ReactNode }) {
  const cluster = useCluster();
  const [open, setOpen] = useState(false);
  const main = useRef<HTMLElement>(null);
  useArrival(main);
  const title = useStore(titleStore);
  const guarded = useStore(guardedStore);
  // Re-render when the namespace changes, because the links of the frame contain it.
  useNamespace();
  const isLoggedIn = cluster.screen === 'app';
  const withNavigation = isLoggedIn || cluster.screen === 'dr-secondary' || cluster.screen === 'fenced';
  return (
    <div
      className={['shell', withNavigation && 'with-navigation', unknownSince(cluster) !== undefined && 'old']
        .filter(Boolean)
        .join(' ')}
    >
      <a className="skip" href="#main">
        Skip to the page
      </a>
      <header className="top" ref={publishHeight}>
        {withNavigation && (
          <button
            type="button"
            className="top-button menu-button"
            aria-label="Menu"
            aria-expanded={open}
            aria-controls="navigation"
            onClick={() => setOpen(!open)}
          >
            <MenuIcon />
          </button>
        )}
        <Link href="/" className="brand" aria-label="Holdfast home">
          <Logo />
          <span>Holdfast</span>
        </Link>
        <span className="cluster">
          <span className="cluster-name">{cluster.seal?.clusterName}</span>
          <RoleTag />
        </span>
        {isLoggedIn && (
          <Suspense>
            <NamespaceSwitch />
          </Suspense>
        )}
        <span className="top-end">
          {withNavigation && <SearchButton />}
          <ManualLink page="runbook" className="top-button runbook-button">
            <BookOpen />
            <span className="wide-only">Runbook</span>
          </ManualLink>
          {isLoggedIn ? (
            <Suspense>
              <SessionMenu />
            </Suspense>
          ) : (
            <Menu
              className="user-menu"
              title="Appearance"
              button={
                <>
                  <SunMoon />
                  <span className="visually-hidden">Appearance</span>
                </>
              }
            >
              {() => <ThemeSwitch />}
            </Menu>
          )}
          {guarded && (
            <Suspense>
              <LeaveDialog />
            </Suspense>
          )}
        </span>
      </header>
      {withNavigation && <Navigation isOpen={open} onLeave={() => setOpen(false)} />}
      <p className="visually-hidden" aria-live="polite">
        {title}
      </p>
      <main id="main" tabIndex={-1} ref={main} onFocus={() => setOpen(false)}>
        <Banners />
        {children}
        <OperationInProgress />
      </main>
    </div>
  );
}

/** Publishes the header's height, for elements that must stay below it. */
function publishHeight(header: HTMLElement): () => void {
  const observer = new ResizeObserver(() =>
    document.documentElement.style.setProperty('--top', `${header.offsetHeight}px`),
  );
  observer.observe(header);
  return () => observer.disconnect();
}

function Banners() {
  const [path] = useLocation();
  const { screen, seal, dr, performance, reachable } = useCluster();
  const isSummaryShown = useStore(summaryShownStore);
  const problem = useStore(summaryStore)?.problems[0];
  const since = useUnknownSince();
  const isOperator = useOffered()(REPLICATION);
  const isReturned = useStore(restoredPageStore) === currentPath();
  return (
    <div className="banners">
      {reachable && since !== undefined && (
        <Notice
          tone="danger"
          title={`The state of replication is unknown since ${since}.`}
          runbook="requests-fail"
        >
          The server responds but returns no status. The page shows the last known values.
        </Notice>
      )}
      {seal?.restore?.state === 'unknown' && (
        <Notice
          tone="warning"
          title="The outcome of a restore is unknown."
          runbook="the-whole-cluster-must-go-back-in-time"
        >
          The server reports that {seal.restore.message}.
        </Notice>
      )}
      {seal?.restore?.state === 'failed' && path !== '/storage/raft/restore' && (
        <Notice tone="warning" title="A restore did not complete.">
          <p>
            The former data, keys and tokens apply. <Link href="/storage/raft/restore">Show the cause</Link>
          </p>
        </Notice>
      )}
      {dr?.source && dr.mode === 'bootstrapping' && path !== '/dr/source' && (
        <Notice title="This cluster is becoming a warm standby, and serves no clients.">
          <Link href="/dr/source">Show the progress, or enter a key share</Link>
        </Notice>
      )}
      {!isSummaryShown && problem?.severity === 'critical' && path !== `/${problem.next.page?.path}` && (
        <Notice tone="danger" title={problem.text}>
          <Link href={HOME[screen]}>Show the next step</Link>
        </Notice>
      )}
      <Suspense>
        {!isSummaryShown && performance?.mode === 'secondary' && <PerformanceBanner />}
        {!isSummaryShown && isOperator && dr?.auto_failover?.last_failover && <AutoFailoverBanner />}
      </Suspense>
      {isReturned && (
        <Notice tone="info" live title="Your text from before the session expired was restored." />
      )}
    </div>
  );
}

/** Shows the operation in progress on every page. */
function OperationInProgress() {
  const cluster = useCluster();
  const awaited = useAwaited();
  const warnings = useStore(warningsStore);
  const isOperator = useOffered()(REPLICATION);
  const hasAcl = useStore(aclStore) !== undefined;
  const { screen, dr, reachable } = cluster;
  const watches =
    useStore(summaryShownStore) ||
    (screen === 'app' ? hasAcl && isOperator : screen === 'dr-secondary' || screen === 'fenced');
  // Probe the other clusters from the browser while a replication link is down. The browser may reach one that this cluster
  // cannot, and find that it serves.
  const isLinked =
    dr?.role === 'primary'
      ? dr.protection?.connected === dr.protection?.known && dr.lost_writes?.state !== 'unknown'
      : dr?.connection_state === 'ready' && !dr.serving?.silent;
  const who = usePeerProbe(watches && !isLinked);
  return (
    <div className="under-way">
      {!reachable && <UnreachableNotice who={who} />}
      <Suspense>{reachable && watches && <SummaryWatch seen={who} />}</Suspense>
      {warnings.length > 0 && (
        <>
          <Warnings lines={warnings} />
          <Button onClick={() => warningsStore.set([])}>Close the message</Button>
        </>
      )}
      {awaited !== undefined && (
        <Notice tone="info" live>
          <p className="awaited">
            <span className="spinner" aria-hidden="true" />
            {awaited.text}
          </p>
          <Button kind="quiet" onClick={stopAwaiting}>
            Do not wait
          </Button>
        </Notice>
      )}
    </div>
  );
}

function NamespaceName() {
  return <span>{useNamespace()}</span>;
}

function LogOut() {
  return <Button onClick={logOut}>Log out</Button>;
}

/** On every page of a performance secondary that is cut off, fenced or resynchronizing. */
function PerformanceBanner() {
  const { performance, reachable, screen } = useCluster();
  const [path] = useLocation();
  const isOperator = useOffered()(REPLICATION);
  const trouble = reachable && performance?.mode === 'secondary' ? secondaryProblem(performance) : undefined;
  if (trouble === undefined) return null;
  return (
    <Notice tone={trouble.role.tone} title={trouble.title}>
      <p>
        {trouble.text}{' '}
        {screen === 'app' && isOperator && !path.startsWith(PERFORMANCE_PAGE) && (
          <Link href={PERFORMANCE_PAGE}>Show the status</Link>
        )}
      </p>
      <ManualLink page="performance-replication" />
    </Notice>
  );
}

/** Asks before a page is left on which something would be lost. */
function LeaveDialog() {
  const leaving = useStore(leavingStore);
  return (
    <ConfirmDialog
      open={leaving !== undefined}
      onClose={() => leavingStore.set(undefined)}
      title={leaving?.title ?? ''}
      confirm="Leave"
      cancel="Stay"
      danger
      act={async () => leaving?.go()}
    >
      <p>{leaving?.text}</p>
    </ConfirmDialog>
  );
}

function BrowserConfirm() {
  const leaving = useStore(leavingStore);
  useEffect(() => {
    if (leaving === undefined) return;
    leavingStore.set(undefined);
    if (window.confirm(`${leaving.title}\n\n${leaving.text}`)) leaving.go();
  }, [leaving]);
  return null;
}

function Logo() {
  return (
    <svg viewBox="0 0 32 32" width="28" height="28" aria-hidden="true" className="logo">
      <rect width="32" height="32" rx="7" />
      <path d="M10 7v18M22 7v18M10 16h12" strokeWidth="4" strokeLinecap="round" fill="none" />
    </svg>
  );
}

/** The time allowed for the new page to render. */
const RENDER_MS = 150;

/**
 * After a navigation, scrolls to the top, and focuses `main` if the focused element is gone. Going back keeps the scroll
 * position, which the browser restores.
 */
function useArrival(main: RefObject<HTMLElement | null>): void {
  const [path] = useLocation();
  const before = useRef(path);
  const wentBack = useRef(false);
  const lastPath = useRef(location.pathname);
  useEffect(() => {
    const back = (): void => {
      // A jump within the page, such as to its main part, does not count.
      wentBack.current = location.pathname !== lastPath.current;
    };
    window.addEventListener('popstate', back);
    return () => window.removeEventListener('popstate', back);
  }, []);
  useEffect(() => {
    if (before.current === path) return;
    before.current = path;
    lastPath.current = location.pathname;
    if (!wentBack.current) window.scrollTo(0, 0);
    wentBack.current = false;
    const timer = setTimeout(() => {
      if (document.activeElement === document.body) main.current?.focus({ preventScroll: true });
    }, RENDER_MS);
    return () => clearTimeout(timer);
  }, [path, main]);
}
