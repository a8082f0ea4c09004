/**
 * Chooses the token for the status and key ceremony endpoints. They are public by default, but a "hardened" listener is
 * configured to require a valid token for them.
 */
import { accessIn, type Endpoint, type OperationName } from '@holdfast/api';
import { secretsStore } from './secrets.ts';
import { currentToken } from './session.ts';
import { createStore, type Store } from './store.ts';

/** Whether the listener has hidden something from this page. Until then its status is polled without a token. */
export const hardenedStore: Store<boolean> = createStore(false);

const STATUS = /^(?:replication\/|health$|seal-status$)/;
const CEREMONY = /\/(?:generate-operation-token|lost-rekey)\//;

/** Returns the token to send: the operation token, else the session's, else one that was kept across a role change. */
export function statusToken(): string | undefined {
  const secrets = secretsStore.get();
  return secrets['operation-token'] || currentToken() || secrets['status-token'];
}

/**
 * Whether a request that is normally unauthenticated should carry `statusToken`: always for key ceremonies, and for status
 * endpoints once the listener is known to be hardened.
 */
export function needsStatusToken({ backend, path, operations }: Endpoint, operation: OperationName): boolean {
  const declaration = operations[operation];
  if (backend !== 'sys' || !declaration || accessIn(declaration, 'dr-secondary') !== 'unauthenticated')
    return false;
  return CEREMONY.test(path) || (hardenedStore.get() && STATUS.test(path));
}
