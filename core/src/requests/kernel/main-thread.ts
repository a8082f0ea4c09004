/**
 * Builds the request pipeline of the main thread. Unlike a worker thread, it has all state that requests share, and the gate that
 * holds requests during a seal or role change.
 */
import type { Request } from '../../model/logical/request.ts';
import type { HttpResult } from './answer.ts';
import { indexHeader } from './consistency/headers.ts';
import { awaitConfirmedRole, type PipelineDeps, runPipeline, type Thread } from './pipeline.ts';
import type { Gate } from './routing/gate.ts';

type Deps = Omit<PipelineDeps, 'thread'> & { readonly gate: Gate };

/** Returns the function that serves one request, and counts it as in flight meanwhile. */
export function createPipeline({ gate, ...parts }: Deps): (request: Request) => Promise<HttpResult> {
  const { core } = parts;
  const thread: Thread = {
    kind: 'main',
    gate,
    indexHeader: (atPrimary) => indexHeader(core, atPrimary),
    confirmServing: () => awaitConfirmedRole(core),
  };
  const deps = { ...parts, thread };
  return async (request) => {
    // A metrics scrape is itself a request and sets the gauge here, so it never sees a stale value.
    const work = core.inFlight.enter(request);
    core.env.metrics.gauge('vault.core.in_flight_requests', core.inFlight.count());
    try {
      return await runPipeline(deps, work);
    } finally {
      core.inFlight.leave(work);
    }
  };
}
