/**
 * Polls the server's seal status, health and replication status, so that pages follow every role change automatically. The three
 * endpoints need a token only on a "hardened" listener, which hides them from anonymous clients. A screen is the group of pages
 * for one state, such as sealed or logged out. A change of screen or role clears the session and the secrets that must not
 * outlive it.
 */

import { sysReplicationStatus } from '@holdfast/api/endpoints/sys-replication-status';
import { sysSealStatus } from '@holdfast/api/endpoints/sys-seal';
import { sysHealth } from '@holdfast/api/endpoints/sys-status';
import type { PerformanceStatus } from '@holdfast/api/performance-status';
import { STATUS_CLOSED } from '@holdfast/api/who-serves';
import { type ApiResponse, call, type Json } from '../api/call.ts';
import { isUnanswered, ServerError } from '../api/server-error.ts';
import { resumeCeremony } from '../session/ceremony.ts';
import { loginWithToken } from '../session/login.ts';
import { chrootStore, learnChroot } from '../session/namespace.ts';
import { clearSecrets, isBatchToken, keepSecret, secretsStore } from '../session/secrets.ts';
import { learnServerTime } from '../session/server-clock.ts';
import { currentToken, forgetSession, sessionStore } from '../session/session.ts';
import { hardenedStore, statusToken } from '../session/status-token.ts';
import { createStore, type Store } from '../session/store.ts';
import {
  type DrStatus,
  type Health,
  parseDr,
  parseHealth,
  parseSeal,
  pendingRestore,
  type Seal,
} from './facts.ts';
import { RESTORED } from './labels.ts';
import { addLag, type LagHistory } from './lag.ts';
import { joinedAsSecondary, performanceIn } from './performance.ts';
import { nextTimeout, pauseMs, TIMEOUT_MS_MIN } from './poll-timing.ts';
import { endsSession, type Locked, retainedToken, type Screen, screenFor } from './screen.ts';

export type Cluster = {
  readonly seal: Seal | undefined;
  readonly health: Health | undefined;
  readonly dr: DrStatus | undefined;
  readonly performance?: PerformanceStatus | undefined;
  /** The last poll got a response. */
  readonly reachable: boolean;
  /** Whether the status of replication is switched off for this listener (`disabled path`). */
  readonly redacted: boolean;
  /**
   * Set while the listener hides the replication status, and a valid token would reveal it. It holds the role as far as
   * sys/health shows it.
   */
  readonly locked?: Locked | undefined;
  readonly lag: LagHistory;
  readonly screen: Screen;
  /** The time of the last response, in ms since the page was opened. */
  readonly at: number;
  /** The time of the last replication status. It is set only while the server responds but returns no such status. */
  readonly statusLostAt?: number | undefined;
};

/** A requested change of the cluster that has not appeared yet. */
export type Awaited = {
  readonly text: string;
  readonly reached: (cluster: Cluster) => boolean;
};

export const clusterStore: Store<Cluster> = createStore<Cluster>({
  seal: undefined,
  health: undefined,
  dr: undefined,
  reachable: true,
  redacted: false,
  lag: new Map(),
  screen: 'connecting',
  at: 0,
});

export const awaitedStore: Store<Awaited | undefined> = createStore<Awaited | undefined>(undefined);

/** Warnings about the last change, such as missing writes. They are shown until the user dismisses them. */
export const warningsStore: Store<readonly string[]> = createStore<readonly string[]>([]);

/** The timeout of the next poll. */
let timeoutMs = TIMEOUT_MS_MIN;

type Outcome = { readonly json?: Json; readonly status?: number; readonly error?: ServerError };

/**
 * The outcome of a request that is not sent. A listener with a chroot namespace has no replication status, and would audit each
 * refusal.
 */
const NOT_REQUESTED: Outcome = {};

/**
 * The status code requested from sys/health for a fenced primary. Nothing else in that response distinguishes it from a primary
 * that serves.
 */
const FENCED_STATUS = 203;

const ALL_OK = {
  standbycode: 200,
  sealedcode: 200,
  uninitcode: 200,
  drsecondarycode: 200,
  performancestandbycode: 200,
  fencedcode: FENCED_STATUS,
} as const;

/** Starts polling, and returns a function that stops it. */
export function watchCluster(): () => void {
  let timer: ReturnType<typeof setTimeout> | undefined;
  let ended = false;
  let round = 0;
  const tick = async (): Promise<void> => {
    clearTimeout(timer);
    round += 1;
    const pollNumber = round;
    await refresh();
    if (!ended && pollNumber === round) {
      timer = setTimeout(tick, pauseMs(isAwaiting(), document.hidden));
    }
  };
  const now = (): void => void tick();
  // A tab that becomes visible again is refreshed at once.
  document.addEventListener('visibilitychange', now);
  const onToken = (): void => {
    if (hardenedStore.get()) queueMicrotask(now);
  };
  const unsubscribe = [
    awaitedStore.subscribe(now),
    sessionStore.subscribe(updateScreen),
    sessionStore.subscribe(onToken),
    secretsStore.subscribe(onToken),
  ];
  now();
  return () => {
    ended = true;
    clearTimeout(timer);
    document.removeEventListener('visibilitychange', now);
    for (const end of unsubscribe) end();
  };
}

/** Whether a change was requested, or the server is down and may return in another role. */
function isAwaiting(): boolean {
  return awaitedStore.get() !== undefined || !clusterStore.get().reachable;
}

/** The numbers of the newest poll that was started, and of the newest whose results are in the stores. */
let lastStartedPoll = 0;
let lastStoredPoll = 0;

/** Polls once, and resolves when the stores hold the results. */
export async function refresh(): Promise<void> {
  lastStartedPoll += 1;
  const pollNumber = lastStartedPoll;
  const waitedMs = timeoutMs;
  const begun = performance.now();
  const options = { token: null, namespace: '', signal: AbortSignal.timeout(waitedMs) };
  const sent = Date.now();
  const hasSentToken = hardenedStore.get() && statusToken() !== undefined;
  const [seal, health, replication] = await Promise.all([
    outcomeOfRequest(() => call(sysSealStatus, 'read', {}, options)),
    outcomeOfRequest(() => call(sysHealth, 'read', ALL_OK, options)),
    chrootStore.get() === ''
      ? outcomeOfRequest(() => call(sysReplicationStatus, 'read', {}, options))
      : NOT_REQUESTED,
  ]);
  const isDisabled = replication.error?.errors.includes(STATUS_CLOSED) ?? false;
  if (isDisabled || seal.json?.['version'] === '' || health.json?.['cluster_name'] === '') {
    hardenedStore.set(true);
    if (!hasSentToken && statusToken() !== undefined) return refresh();
  }
  const parsedHealth = health.json === undefined ? undefined : parseHealth(health.json);
  // Without its status, a DR secondary would look like a cluster with a login, and redirect the user away from the link they
  // opened.
  const isUnsure =
    isUnanswered(replication.error) &&
    clusterStore.get().dr === undefined &&
    (parsedHealth === undefined || parsedHealth.drMode === 'secondary');
  timeoutMs = nextTimeout(waitedMs, performance.now() - begun, seal.json !== undefined && !isUnsure);
  // Polls overlap, and the results of an older one are stale.
  if (pollNumber < lastStoredPoll) return;
  lastStoredPoll = pollNumber;
  const before = clusterStore.get();
  if (seal.json === undefined) {
    const lag = addLag(before.lag, undefined, performance.now());
    clusterStore.set({ ...before, lag, reachable: false });
    return;
  }
  learnChroot(seal.json);
  if (isUnsure) return;
  if (parsedHealth?.time !== undefined) learnServerTime(parsedHealth.time, sent, Date.now());
  const at = performance.now();
  const redacted = isDisabled || chrootStore.get() !== '';
  const dr = drOf(replication.json);
  const last = redacted || seal.json['sealed'] === true ? undefined : before;
  const isLost = dr === undefined && last?.dr !== undefined;
  publish({
    statusLostAt: isLost ? (before.statusLostAt ?? before.at) : undefined,
    seal: parseSeal(seal.json),
    health: parsedHealth ?? before.health,
    dr: dr ?? last?.dr,
    performance: performanceIn(replication.json) ?? last?.performance,
    reachable: true,
    redacted,
    locked:
      isDisabled || (dr === undefined && last?.locked)
        ? { role: roleIn(health) ?? before.locked?.role ?? 'other', isRefused: isDisabled && hasSentToken }
        : undefined,
    lag: addLag(before.lag, dr, at),
    screen: before.screen,
    at,
  });
}

function roleIn({ json, status }: Outcome): Locked['role'] | undefined {
  if (json === undefined) return undefined;
  const mode = json['replication_dr_mode'];
  if (status === FENCED_STATUS && json['write_lease_lapsed'] !== true) return 'fenced';
  return mode === 'primary' || mode === 'secondary' ? mode : 'other';
}

function drOf(status: Json | undefined): DrStatus | undefined {
  if (status === undefined) return undefined;
  if (status['mode'] === 'unsupported') return parseDr({ mode: 'unsupported' });
  const dr = status['dr'];
  return typeof dr === 'object' && dr !== null ? parseDr({ ...dr }) : undefined;
}

async function outcomeOfRequest(request: () => Promise<ApiResponse>): Promise<Outcome> {
  try {
    const { data, status } = await request();
    return { json: data, status };
  } catch (error) {
    return { error: error instanceof ServerError ? error : new ServerError(0, []) };
  }
}

/** Stores the new state, and applies its consequences. */
function publish(next: Cluster): void {
  const before = clusterStore.get();
  const screen = screenFor(next, sessionStore.get().session !== undefined);
  // A cluster that joins a replication set loses its own tokens.
  const login = before.dr?.mode === 'primary' && isBatchToken(currentToken()) ? currentToken() : undefined;
  const token = retainedToken(before.screen, screen, secretsStore.get()['operation-token'] ?? login);
  const held = secretsStore.get()['operation-token'] ?? secretsStore.get()['status-token'];
  const isNewRole = roleChanged(before, next);
  if (isNewRole) clearSecrets();
  if (screen !== before.screen && endsSession(screen)) forgetSession(screen === 'sealed' ? 'sealed' : 'role');
  if (isNewRole && held && hardenedStore.get()) keepSecret('status-token', held);
  // If the new primary refuses the token, the login page asks for another.
  if (token !== undefined && screen === 'login') loginWithToken(token, false).catch(() => undefined);
  else if (token !== undefined) keepSecret('operation-token', token);
  if (screen !== 'connecting') resumeCeremony(screen === 'dr-secondary' || screen === 'fenced');
  clusterStore.set({ ...next, screen });
  if (joinedAsSecondary(before.performance, next.performance)) forgetSession('role');
  if (pendingRestore(before.seal) && next.seal?.restore === undefined && !next.seal?.sealed)
    warningsStore.set([RESTORED]);
  const awaited = awaitedStore.get();
  if (awaited?.reached(clusterStore.get())) awaitedStore.set(undefined);
}

/**
 * Whether the DR mode or the replication set has changed. The start or end of a repair does not count, because the cluster stays
 * a secondary.
 */
function roleChanged(before: Cluster, next: Cluster): boolean {
  // A promotion may invalidate the token with which the status was read.
  if (before.screen === 'dr-secondary' && next.locked?.role === 'primary') return true;
  if (before.dr === undefined || next.dr === undefined) return false;
  return before.dr.mode !== next.dr.mode || before.dr.cluster_id !== next.dr.cluster_id;
}

/** After login and logout the screen follows without waiting for the next round. */
function updateScreen(): void {
  if (sessionStore.get().ended === 'logout') warningsStore.set([]);
  const cluster = clusterStore.get();
  clusterStore.set({ ...cluster, screen: screenFor(cluster, sessionStore.get().session !== undefined) });
}

/**
 * Shows on every page what is being awaited, and polls faster, until `reached`. The first warning of `response` only says that
 * the command was accepted; the others stay visible after the change.
 */
export function awaitChange(text: string, reached: Awaited['reached'], response?: ApiResponse): void {
  warningsStore.set(response?.warnings.slice(1) ?? []);
  awaitedStore.set({ text, reached });
}

export function stopAwaiting(): void {
  awaitedStore.set(undefined);
}
