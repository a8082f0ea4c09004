/**
 * The request matrix: which steps run, in which order, for which kind of request.
 *
 *   before   run once, outside of a transaction
 *   probe    only for a write or login at a plugin's mount: run in a transaction that stores nothing; then the plugin is asked
 *            whether the entry exists
 *   ahead    only for handlers that call a system outside the cluster: run in a transaction that stores nothing but the
 *            intent to create a secret; then the handler makes its call, once, outside of transaction and gate
 *            For a plugin they also commit the use of the token, since its call is the request's effect
 *            In the `forward` row they run for every handler and are committed; then the performance primary is called
 *   inside   run in one transaction, again from the top after a conflict; what they wrote is one WAL entry
 *   after    run once when that entry is durable
 *   failed   run once when any other step has failed
 *
 * A step below `token` runs only for endpoints that need one, and a step below `open` only for the others, such as logins.
 * What is not in the table cannot happen: a step that a row does not name never runs for that kind.
 */

import type { FailureStep } from './failure-steps.ts';
import type { Step } from './steps.ts';

/** The steps for one kind of request, by column. */
export type Row = {
  readonly before: readonly Step[];
  readonly probe: readonly Step[];
  readonly ahead: readonly Step[];
  readonly inside: readonly Step[];
  readonly after: readonly Step[];
  readonly failed: readonly FailureStep[];
};

type Variant = 'token' | 'open';

type Column<S> = readonly (S | { readonly [variant in Variant]?: readonly S[] })[];

export type Kind =
  /** No authentication and no transaction: health, seal-status, unseal. */
  | 'bare'
  | 'ordinary'
  /** An ordinary request on a performance standby. A step that writes sends it to the active node, unaudited here. */
  | 'standby-read'
  /** An ordinary request on a performance secondary, whose handler runs on the primary. */
  | 'forward'
  /** A forwarded request on the performance primary. */
  | 'forwarded'
  /** Changes the node itself with a token: role changes, seal, step-down. */
  | 'control'
  /** An authenticated request about a standby node itself. The node may have no audit devices, so it keeps a local record. */
  | 'standby-control'
  /** On a DR secondary with a DR operation token. */
  | 'dr-operation'
  /** Path help: any valid token may ask. */
  | 'help';

const CALLER = { token: ['authenticate', 'authorize', 'spendUse'], open: ['identify'] } as const;
const FORWARDED_CALLER = { token: ['adoptCaller', 'authorize'], open: ['identify'] } as const;

/** The primary trusts no secondary: it checks filter, policies and placement again in each transaction. */
const CHECKS_OF_PRIMARY: Column<Step> = [
  'confirmReplicated',
  FORWARDED_CALLER,
  'validate',
  'auditRequest',
  'admitForwarded',
];

export const MATRIX: { readonly [kind in Kind]: Readonly<Record<Variant, Row>> } = {
  bare: row({ before: ['validate', 'handle', 'compose'], failed: ['auditRefusal'] }),
  ordinary: row({
    probe: [{ token: ['authenticate', 'authorize'], open: ['identify'] }, 'validate', 'takeCall', 'ask'],
    ahead: [
      { token: ['authenticate', 'authorize'], open: ['identify'] },
      'validate',
      'auditRequest',
      { open: ['refuseLocked'] },
      'place',
      'takeCall',
      'ask',
      { token: ['intend', 'reserveAhead', 'spendAhead'] },
    ],
    inside: [
      CALLER,
      'validate',
      'auditRequest',
      { open: ['refuseLocked'] },
      'place',
      'handle',
      'confirmWhole',
      { open: ['forgetFailures', 'requireMfa'] },
      'grantToken',
      'registerLease',
      'compose',
      'wrap',
      'reserveLeases',
      { open: ['auditDeferred'] },
    ],
    after: [{ open: ['refuseCommitted'] }, 'awaitSecondaries', 'awaitKeys', 'auditResponse'],
    failed: [
      'abandonSecret',
      { token: ['undoIntent', 'spendUse'], open: ['countFailedLogin'] },
      'auditRefusal',
    ],
  }),
  'standby-read': row({
    ahead: ['confirmSharedData', CALLER, 'validate', 'takeCall', 'ask'],
    inside: [
      'confirmSharedData',
      CALLER,
      'validate',
      'handle',
      'grantToken',
      'registerLease',
      'compose',
      'wrap',
    ],
    after: ['confirmRead', 'auditRequest', 'auditResponse'],
    failed: ['confirmRead', 'auditRefusal'],
  }),
  forward: row({
    ahead: [
      CALLER,
      'validate',
      'auditRequest',
      { open: ['refuseLocked'] },
      'takeCall',
      'reserveAhead',
      'describe',
    ],
    inside: [
      'takeResponse',
      { token: ['registerLease'], open: ['forgetFailures', 'requireMfa', 'grantToken'] },
      'compose',
      'wrap',
      'reserveLeases',
      { open: ['auditDeferred'] },
    ],
    after: [{ open: ['refuseCommitted'] }, 'awaitSecondaries', { open: ['awaitKeys'] }, 'auditResponse'],
    failed: [{ token: ['abandonSecret', 'spendUse'] }, 'auditRefusal'],
  }),
  forwarded: row({
    probe: ['confirmReplicated', FORWARDED_CALLER, 'validate', 'takeCall', 'ask'],
    ahead: [...CHECKS_OF_PRIMARY, 'takeCall', 'ask'],
    inside: [
      ...CHECKS_OF_PRIMARY,
      'handle',
      { open: ['writeIdentity'] },
      'composeForwarded',
      { open: ['auditDeferred'] },
    ],
    after: ['awaitSecondaries', 'awaitKeys', 'auditResponse'],
    failed: ['abandonSecret', 'auditRefusal'],
  }),
  control: row({
    inside: ['authenticate', 'authorize', 'spendUse', 'validate', 'auditRequest'],
    after: ['handle', 'compose', 'wrapLate', 'auditResponse'],
    failed: ['spendUse', 'auditRefusal'],
  }),
  'standby-control': row({
    inside: ['authenticate', 'authorize', 'spendUse', 'validate'],
    after: ['recordLocally', 'handle', 'compose'],
  }),
  'dr-operation': row({
    before: ['authorizeDrOperation', 'validate', 'recordLocally', 'handle', 'compose'],
    failed: ['auditRefusal'],
  }),
  help: row({
    ahead: ['authenticate', 'validate', 'auditRequest', 'takeCall', 'ask'],
    inside: ['authenticate', 'spendUse', 'validate', 'auditRequest', 'handle', 'compose'],
    after: ['awaitSecondaries', 'auditResponse'],
    failed: ['spendUse', 'auditRefusal'],
  }),
};

function row(columns: { readonly [name in keyof Row]?: Column<Row[name][number]> }): Record<Variant, Row> {
  const of = (variant: Variant): Row => ({
    before: stepsOf(columns.before, variant),
    probe: stepsOf(columns.probe, variant),
    ahead: stepsOf(columns.ahead, variant),
    inside: stepsOf(columns.inside, variant),
    after: stepsOf(columns.after, variant),
    failed: stepsOf(columns.failed, variant),
  });
  return { token: of('token'), open: of('open') };
}

function stepsOf<S extends string>(column: Column<S> | undefined, variant: Variant): readonly S[] {
  return column?.flatMap((entry) => (typeof entry === 'string' ? [entry] : (entry[variant] ?? []))) ?? [];
}
