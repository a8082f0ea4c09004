/** Which requests a standby node answers itself. The edge asks before it has read the body. */
import type { Endpoint, OperationName } from '@holdfast/api';
import { systemDeclaration } from '../routing/locate-target.ts';
import type { Router } from '../routing/path-router.ts';
import { routeRequest } from '../routing/route-request.ts';

/** The operation of each HTTP method, where it does not mean a LIST. */
const OPERATIONS: Readonly<Record<string, OperationName | undefined>> = {
  GET: 'read',
  HEAD: 'read',
  PUT: 'update',
  POST: 'update',
  DELETE: 'delete',
};

/** The operations that a performance standby may serve for each method. A GET may be a LIST. */
const SERVABLE: Readonly<Record<string, readonly OperationName[] | undefined>> = {
  GET: ['read', 'list'],
  HEAD: ['read'],
  LIST: ['list'],
  PUT: ['update'],
  POST: ['update'],
};

/** Whether every standby node serves or refuses this request itself, instead of forwarding it. */
export function answersOnStandby(router: Router, method: string, path: string): boolean {
  const operation = OPERATIONS[method];
  return operation !== undefined && isAboutNode(router, path, operation);
}

export function isAboutNode(router: Router, path: string, operation: OperationName): boolean {
  const declaration = systemDeclaration(router, path, operation);
  return routeRequest({ path, declaration }, { node: 'standby', cluster: 'active' }).kind !== 'forward';
}

/** Whether a performance standby may be able to serve this request. Outside `sys/` that depends on the mount. */
export function triesOnStandby(router: Router, method: string, path: string): boolean {
  const isServed = (operation: OperationName) =>
    !path.startsWith('sys/') || systemDeclaration(router, path, operation)?.onStandbyNode === 'serve';
  return SERVABLE[method]?.some(isServed) === true;
}

export function servesOnStandby({ backend, operations }: Endpoint, operation: OperationName): boolean {
  const declaration = operations[operation];
  if (declaration === undefined) return false;
  if (declaration.onStandbyNode === 'serve') return true;
  const isRead = operation === 'read' || operation === 'list';
  return isRead && backend !== 'sys' && declaration.access !== 'login';
}
