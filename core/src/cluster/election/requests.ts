/** Runs a request on a node whose database may be unreachable, so that clients get an error instead of a hang. */
import { withDeadline } from '../../base/scope.ts';
import { DatabaseUnreachable } from '../../model/ha/state.ts';
import { isRead, type Request } from '../../model/logical/request.ts';
import type { HttpResult } from '../../requests/kernel/answer.ts';
import { errorResult, STATUS_PATHS } from '../../requests/kernel/response/respond.ts';
import { type ClusterParts, isSealed } from './election.ts';
import type { ElectionState } from './state.ts';

const SEAL_PATHS: ReadonlySet<string> = new Set(['sys/init', 'sys/unseal']);
/**
 * Time limit of a refresh, ms. A stalled Raft log does not count as an outage while the lease is renewed, so nothing else would
 * end the wait.
 */
const REFRESH_MS_MAX = 1000;

export async function handleRequest(
  { env, database, failures, consensus }: ClusterParts,
  state: ElectionState,
  request: Request,
): Promise<HttpResult> {
  const { vault, ledger } = state.instance;
  if (state.kind === 'standby' && isSealed(vault.node)) {
    // An operator who has just initialized another node unseals this one next.
    const refresh = () => ledger.follow().then(() => vault.node.refresh());
    await database
      .orUnreachable(
        consensus === undefined
          ? refresh()
          : withDeadline(env.timers, REFRESH_MS_MAX, 'the log did not respond in time', refresh),
      )
      .catch((error: unknown) => failures.failed(error));
  }
  // A node reports its status from memory. Nothing else starts without the database, not even an unseal.
  if (isStatusRead(request)) return vault.handle(request);
  // A Raft node has its own copy of the seal, so nodes can be unsealed one after the other.
  if (consensus !== undefined && SEAL_PATHS.has(request.path)) return vault.handle(request);
  if (await database.isStillUnreachable()) return errorResult(new DatabaseUnreachable(database.problem));
  const answer = vault.handle(request);
  // A write gets its response only when its outcome is known.
  if (!isRead(request)) return answer;
  return database.orUnreachable(answer).catch((error: unknown) => {
    if (error instanceof DatabaseUnreachable) return errorResult(error);
    throw error;
  });
}

function isStatusRead(request: Request): boolean {
  const { path, listener } = request;
  if (!isRead(request)) return false;
  return STATUS_PATHS.has(path) || (path === 'sys/metrics' && listener.unauthenticatedMetrics);
}
