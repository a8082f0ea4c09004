/**
 * Decides from method and path alone what a standby node does with a request: answer it about itself, serve it as a read, or
 * forward it to the active node. The HTTP server calls it before it has read the body.
 */
import type { OperationName } from '@holdfast/api';
import type { RequestHead } from '../answer.ts';
import { systemDeclaration } from './locate-target.ts';
import type { Router } from './path-router.ts';
import { type RoutingFacts, routeRequest } from './route-request.ts';

export type HeadRouting = 'about-node' | 'standby-read' | 'active-node';

const OPERATIONS: Readonly<Record<string, readonly OperationName[] | undefined>> = {
  GET: ['read', 'list'],
  HEAD: ['read'],
  LIST: ['list'],
  PUT: ['update'],
  POST: ['update'],
  DELETE: ['delete'],
};

export function routeHead(
  router: Router,
  { method, path, declined }: RequestHead,
  servesReads: boolean,
): HeadRouting {
  const facts: RoutingFacts = { node: 'standby', cluster: 'active', servesReads: servesReads && !declined };
  for (const operation of OPERATIONS[method] ?? []) {
    const { kind } = routeRequest(
      { path, operation, declaration: systemDeclaration(router, path, operation) },
      facts,
    );
    if (kind !== 'active-node') return kind === 'standby-read' ? kind : 'about-node';
  }
  return 'active-node';
}
