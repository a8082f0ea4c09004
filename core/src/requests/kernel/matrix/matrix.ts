/**
 * The request matrix: which steps run, in which order, for which kind of request.
 *
 *   before   run once, outside of a transaction
 *   ahead    only for handlers that call a system outside the cluster: run in a transaction that stores nothing but the
 *            intent to create a secret; then the handler makes its call, once, outside of transaction and gate
 *            In a `forward` row they run for every handler and are committed; then the performance primary is called
 *   inside   run in one transaction, again from the top after a conflict; what they wrote is one log record
 *   after    run once when that record is durable
 *   failed   run once when any other step has failed
 *
 * What is not in the table cannot happen: a step that a row does not name never runs for that kind.
 */
import { type Access, accessIn, type NodeState, type OperationDeclaration } from '@holdfast/api';

export type Kind =
  /** No authentication and no transaction: health, seal-status, unseal. */
  | 'bare'
  /** No token needed, in a transaction: logins, unwrapping. */
  | 'open'
  /** An ordinary request. */
  | 'token'
  /** Changes the node itself with a token: role changes, seal, step-down. */
  | 'control'
  /** On a DR secondary with a DR operation token. */
  | 'dr-operation'
  /** With a token, about a standby node itself. That may have no audit devices, so it keeps a local record. */
  | 'standby'
  /** A `token` or an `open` request on a performance standby. A step that writes sends it to the active node, unaudited here. */
  | 'read-token'
  | 'read-open'
  /** Path help: any valid token may ask. */
  | 'help'
  /** On a performance secondary: a `token` or an `open` request whose handler runs on the primary. */
  | 'forward-token'
  | 'forward-open'
  /** The same two on the performance primary. */
  | 'forwarded-token'
  | 'forwarded-open';

export type Step =
  | 'validate'
  | 'identify'
  | 'authenticate'
  | 'confirmReplicated'
  | 'adoptCaller'
  | 'authorize'
  | 'authorizeDrOperation'
  | 'spendUse'
  | 'auditRequest'
  | 'refuseLocked'
  | 'place'
  | 'admitForwarded'
  | 'describe'
  | 'takeCall'
  | 'ask'
  | 'intend'
  | 'reserveAhead'
  | 'handle'
  | 'takeResponse'
  | 'confirmWhole'
  | 'writeIdentity'
  | 'forgetFailures'
  | 'requireMfa'
  | 'grantToken'
  | 'registerLease'
  | 'compose'
  | 'composeForwarded'
  | 'wrap'
  | 'reserveLeases'
  | 'wrapLate'
  | 'refuseCommitted'
  | 'awaitSecondaries'
  | 'awaitKeys'
  | 'auditResponse'
  | 'recordLocally';

export type FailureStep = 'countFailedLogin' | 'undoIntent' | 'spendUse' | 'auditRefusal';

export type Row = {
  readonly before: readonly Step[];
  readonly ahead: readonly Step[];
  readonly inside: readonly Step[];
  readonly after: readonly Step[];
  readonly failed: readonly FailureStep[];
};

export const MATRIX: { readonly [kind in Kind]: Row } = {
  bare: {
    before: ['validate', 'handle', 'compose'],
    ahead: [],
    inside: [],
    after: [],
    failed: ['auditRefusal'],
  },
  open: {
    before: [],
    ahead: ['identify', 'validate', 'auditRequest', 'refuseLocked', 'place', 'takeCall', 'ask'],
    inside: [
      'identify',
      'validate',
      'auditRequest',
      'refuseLocked',
      'place',
      'handle',
      'confirmWhole',
      'forgetFailures',
      'requireMfa',
      'grantToken',
      'registerLease',
      'compose',
      'wrap',
      'reserveLeases',
    ],
    after: ['refuseCommitted', 'awaitSecondaries', 'awaitKeys', 'auditResponse'],
    failed: ['countFailedLogin', 'auditRefusal'],
  },
  token: {
    before: [],
    ahead: [
      'authenticate',
      'authorize',
      'validate',
      'auditRequest',
      'place',
      'takeCall',
      'ask',
      'intend',
      'reserveAhead',
    ],
    inside: [
      'authenticate',
      'authorize',
      'spendUse',
      'validate',
      'auditRequest',
      'place',
      'handle',
      'confirmWhole',
      'grantToken',
      'registerLease',
      'compose',
      'wrap',
      'reserveLeases',
    ],
    after: ['awaitSecondaries', 'awaitKeys', 'auditResponse'],
    failed: ['undoIntent', 'spendUse', 'auditRefusal'],
  },
  control: {
    before: [],
    ahead: [],
    inside: ['authenticate', 'authorize', 'spendUse', 'validate', 'auditRequest'],
    after: ['handle', 'compose', 'wrapLate', 'auditResponse'],
    failed: ['spendUse', 'auditRefusal'],
  },
  help: {
    before: [],
    ahead: [],
    inside: ['authenticate', 'spendUse', 'validate', 'auditRequest', 'handle', 'compose'],
    after: ['awaitSecondaries', 'auditResponse'],
    failed: ['spendUse', 'auditRefusal'],
  },
  standby: {
    before: [],
    ahead: [],
    inside: ['authenticate', 'authorize', 'spendUse', 'validate'],
    after: ['recordLocally', 'handle', 'compose'],
    failed: [],
  },
  'read-token': {
    before: [],
    ahead: ['authenticate', 'authorize', 'spendUse', 'validate', 'takeCall', 'ask'],
    inside: [
      'authenticate',
      'authorize',
      'spendUse',
      'validate',
      'handle',
      'grantToken',
      'registerLease',
      'compose',
      'wrap',
    ],
    after: ['auditRequest', 'auditResponse'],
    failed: ['auditRefusal'],
  },
  'read-open': {
    before: [],
    ahead: ['identify', 'validate', 'takeCall', 'ask'],
    inside: ['identify', 'validate', 'handle', 'grantToken', 'registerLease', 'compose', 'wrap'],
    after: ['auditRequest', 'auditResponse'],
    failed: ['auditRefusal'],
  },
  'forward-token': {
    before: [],
    ahead: [
      'authenticate',
      'authorize',
      'spendUse',
      'validate',
      'auditRequest',
      'takeCall',
      'reserveAhead',
      'describe',
    ],
    inside: ['takeResponse', 'compose', 'wrap', 'reserveLeases'],
    after: ['awaitSecondaries', 'auditResponse'],
    failed: ['spendUse', 'auditRefusal'],
  },
  'forward-open': {
    before: [],
    ahead: ['identify', 'validate', 'auditRequest', 'refuseLocked', 'takeCall', 'reserveAhead', 'describe'],
    inside: [
      'takeResponse',
      'forgetFailures',
      'requireMfa',
      'grantToken',
      'compose',
      'wrap',
      'reserveLeases',
    ],
    after: ['refuseCommitted', 'awaitSecondaries', 'awaitKeys', 'auditResponse'],
    failed: ['auditRefusal'],
  },
  'forwarded-token': {
    before: [],
    ahead: [
      'confirmReplicated',
      'adoptCaller',
      'authorize',
      'validate',
      'auditRequest',
      'admitForwarded',
      'takeCall',
      'ask',
    ],
    inside: [
      'confirmReplicated',
      'adoptCaller',
      'authorize',
      'validate',
      'auditRequest',
      'admitForwarded',
      'handle',
      'composeForwarded',
    ],
    after: ['awaitSecondaries', 'awaitKeys', 'auditResponse'],
    failed: ['auditRefusal'],
  },
  'forwarded-open': {
    before: [],
    ahead: ['confirmReplicated', 'identify', 'validate', 'auditRequest', 'admitForwarded', 'takeCall', 'ask'],
    inside: [
      'confirmReplicated',
      'identify',
      'validate',
      'auditRequest',
      'admitForwarded',
      'handle',
      'writeIdentity',
      'composeForwarded',
    ],
    after: ['awaitSecondaries', 'awaitKeys', 'auditResponse'],
    failed: ['auditRefusal'],
  },
  'dr-operation': {
    before: ['authorizeDrOperation', 'validate', 'recordLocally', 'handle', 'compose'],
    ahead: [],
    inside: [],
    after: [],
    failed: ['auditRefusal'],
  },
};

/** The kind of a request, from its declaration and the node's state. */
export function kindOf(declaration: OperationDeclaration, state: NodeState): Kind {
  const kinds: { readonly [access in Access]: Kind } = {
    unauthenticated: declaration.outsideTransaction ? 'bare' : 'open',
    login: 'open',
    token: declaration.outsideTransaction ? 'control' : 'token',
    sudo: declaration.outsideTransaction ? 'control' : 'token',
    'dr-operation': 'dr-operation',
  };
  return kinds[accessIn(declaration, state)];
}
