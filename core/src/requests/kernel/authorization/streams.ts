/**
 * Re-authorizes uploads and log streams while they run, because the client decides how long they last. A download holds only what
 * its caller could read when it asked. Event subscriptions have `events/rights.ts`.
 */
import { assert } from '../../../base/assert.ts';
import { Jobs } from '../../../base/jobs.ts';
import { deniedByPolicy, invalidToken, Refusal } from '../../../base/refusal.ts';
import { createScope } from '../../../base/scope.ts';
import { callerOf } from '../../../model/logical/caller.ts';
import type { Caller } from '../../../model/logical/context.ts';
import type { Feed, Request, Response } from '../../../model/logical/request.ts';
import type { TokenDeps } from '../../../model/tokens/deps.ts';
import { ancestors, isExpired, storedToken, tokenNow } from '../../../model/tokens/lookup.ts';
import type { TokenEntry } from '../../../model/tokens/token.ts';
import type { ArchiveFile } from '../../../storage/archive/archive.ts';
import { inNamespace } from '../../../storage/barrier/namespace-view.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';
import { STALE_STORE } from '../../../storage/ledger/member/view.ts';
import type { Pass } from '../matrix/pass.ts';

const CHECK_INTERVAL_MS = 500;
/** How long a log stream may run unchecked. It must survive an election or a role change, during which no token can be checked. */
const UNCHECKED_MS_MAX = 30_000;

/**
 * Runs the handler of an operation that declares a `stream`, and keeps re-authorizing its caller. `pass` is the state of the
 * request.
 */
export async function handleStream(
  pass: Pass,
  deps: TokenDeps,
  handle: (request: Request) => Promise<Response>,
): Promise<Response> {
  const { request } = pass;
  const confirm = () => confirmCaller(pass, deps);
  const response = await handle(
    request.upload ? { ...request, upload: confirmedUpload(request.upload, confirm) } : request,
  );
  const { raw } = response;
  return raw?.feed
    ? { ...response, raw: { ...raw, feed: confirmedFeed(raw.feed, deps, confirm) } }
    : response;
}

/** Wraps an upload so that the caller is authorized again. No part of a file takes effect before `read` has resolved. */
function confirmedUpload(file: ArchiveFile, confirm: () => Promise<void>): ArchiveFile {
  return {
    foreign: async () => file.foreign?.(),
    lock: async () => file.lock?.(),
    async read(take) {
      const read = await file.read(take);
      await confirm();
      return read;
    },
  };
}

function confirmedFeed(feed: Feed, { env }: TokenDeps, confirm: () => Promise<void>): Feed {
  return (take, end) => {
    const scope = createScope();
    let confirmedAt = env.clock.monotonic();
    const stop = (): void => {
      void scope.end();
      stopFeed();
    };
    const finish = (): void => {
      if (scope.signal.aborted) return;
      stop();
      end();
    };
    const stopFeed = feed(
      (line) => (env.clock.monotonic() - confirmedAt > UNCHECKED_MS_MAX ? finish() : take(line)),
      finish,
    );
    new Jobs(env, undefined, scope).every(CHECK_INTERVAL_MS, {
      name: 'reauthorize open streams',
      async run() {
        const begun = env.clock.monotonic();
        await confirm();
        confirmedAt = begun;
      },
      failure: (error) => void (error instanceof Refusal && error.status < 500 && finish()),
    });
    return stop;
  };
}

/** Throws Refusal 403 if the request would no longer be allowed. It spends no use of the token. */
async function confirmCaller(
  { core, request, target, caller, policyInput: accessRequest }: Pass,
  deps: TokenDeps,
): Promise<void> {
  assert(caller !== undefined && accessRequest !== undefined, 'a stream was authorized by a token');
  if (core.nodeState() === 'standby' && core.barrier.ledger.member?.isStale())
    throw new Refusal(503, STALE_STORE);
  await core.store.read(async (tx) => {
    const token = await currentToken(tx, deps, caller);
    if (token === undefined) throw invalidToken();
    const { acl } = await callerOf(inNamespace(tx, request.namespace), core.memory, token, '', core.env);
    const { allowed, sudo } = acl.decide(accessRequest);
    if (!allowed || (target.declaration.access === 'sudo' && !sudo)) throw deniedByPolicy();
  });
}

async function currentToken(
  tx: ReadTx,
  deps: TokenDeps,
  { token, tokenText }: Caller,
): Promise<TokenEntry | undefined> {
  if (token.numUses !== 1) return storedToken(tx, deps, tokenText);
  // This request has spent its last use, so the token is no longer stored.
  const { alive } = await ancestors(tx, deps, token.parent);
  return alive && !isExpired(token, tokenNow(deps, token)) ? token : undefined;
}
