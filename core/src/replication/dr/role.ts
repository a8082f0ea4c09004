/**
 * The DR role of this cluster and the only legal ways to change it. Pure: this table is the one place where
 * the rule "what may be done when" lives. The server refuses by it, status shows it, CLI and Web UI render it.
 *
 * The rows follow Vault's behaviour. Columns for states that Vault does not know:
 *   fenced   a primary that learned of a higher or forked epoch of its own set (R8): it can only be demoted or
 *            disabled, which prevents a split brain
 *   syncing  a secondary during a Merkle sync, or with damaged or partially synced data until the next one ends
 *   idle     a secondary without a primary (demoted, or update-primary with an empty token)
 *   replaced an idle one that knows of the cluster that was promoted in its place
 *   warm-standby  a secondary that converts the snapshots of a Vault or OpenBao cluster; the API shows it as a secondary
 */

import type { DrMode, DrRole } from '@holdfast/api/dr-status';
import { Refusal } from '../../base/refusal.ts';
import { SOURCE_TEXT } from './source/texts.ts';
import { TEXT } from './texts.ts';

export type Role = DrRole | 'warm-standby';

/** The DR mode stored in the role row. */
export type Mode = DrMode;

export type Command =
  | 'enable-primary'
  | 'secondary-token'
  | 'revoke-secondary'
  | 'demote'
  | 'disable-primary'
  | 'generate-public-key'
  | 'enable-secondary'
  | 'promote'
  | 'update-primary'
  | 'disable-secondary'
  | 'recover'
  | 'reindex'
  | 'merkle-check'
  | 'generate-operation-token'
  | 'restore';

type Allowed = {
  /** The role afterwards. */
  readonly to: Role;
  /** `replace`: the data is exchanged for the primary's, by one swap after it was fetched and verified. */
  readonly data: 'keep' | 'replace';
  /** What happens to the replication set: it is created, joined, kept or left. */
  readonly set: 'new' | 'adopt' | 'same' | 'none';
  /** A new writer needs a new epoch and a new data key (R7, R30). */
  readonly epoch: 'same' | 'next';
};
/** A refused command. `forcible` is the decision that applies instead with `force`. */
export type Refused = { readonly status: number; readonly text: string; readonly forcible?: Allowed };
export type Decision = Allowed | Refused;

type Row = { readonly [role in Role]: Decision };

const no = (text: string, status = 400): Refused => ({ status, text });
const ok = (
  to: Role,
  data: Allowed['data'] = 'keep',
  set: Allowed['set'] = 'same',
  epoch: Allowed['epoch'] = 'same',
): Allowed => ({ to, data, set, epoch });

const NOT_PRIMARY = no(TEXT.notPrimary);
const CLOSED = no(TEXT.pathDisabled);
const NOT_SECONDARY = no(TEXT.notSecondary);
const FENCED = no(TEXT.fenced);
const ONE_WAY = no(SOURCE_TEXT.oneWay);
const BOOTSTRAPPING = no(TEXT.bootstrapping);
const RESTORE_ELSEWHERE = no(
  'this cluster is a DR secondary and holds the data of its primary: restore the snapshot there, or promote this cluster first',
);
const PROMOTED = ok('primary', 'keep', 'same', 'next');
/**
 * The data continues under a new writer, so leaving the replication set while its primary runs opens an epoch, as a promotion
 * does.
 */
const LEFT = ok('disabled', 'keep', 'none', 'next');
/** Another cluster has replaced it, and a second writable cluster must not be created by accident. */
const LEFT_BY_FORCE: Refused = { ...no(TEXT.disableReplaced), forcible: LEFT };

/** The row of a command that every role allows, and that changes none. */
const SAME_ROLE: Row = {
  disabled: ok('disabled'),
  primary: ok('primary'),
  fenced: ok('fenced'),
  secondary: ok('secondary'),
  syncing: ok('syncing'),
  idle: ok('idle'),
  replaced: ok('replaced'),
  bootstrapping: ok('bootstrapping'),
  'warm-standby': ok('warm-standby'),
};

const onAnySecondary = (decision: Decision) => ({
  secondary: decision,
  syncing: decision,
  idle: decision,
  replaced: decision,
  'warm-standby': decision,
});

/** The row of the commands with which a primary manages its secondaries. */
const ON_PRIMARY: Row = {
  disabled: NOT_PRIMARY,
  primary: ok('primary'),
  fenced: FENCED,
  ...onAnySecondary(CLOSED),
  bootstrapping: BOOTSTRAPPING,
};

const TABLE: { readonly [command in Command]: Row } = {
  'enable-primary': {
    disabled: ok('primary', 'keep', 'new'),
    primary: no(TEXT.alreadyPrimary),
    fenced: no(TEXT.alreadyPrimary),
    ...onAnySecondary(no(TEXT.usePromote)),
    bootstrapping: BOOTSTRAPPING,
  },
  'secondary-token': ON_PRIMARY,
  'revoke-secondary': ON_PRIMARY,
  demote: { ...ON_PRIMARY, primary: ok('idle'), fenced: ok('idle') },
  'disable-primary': {
    ...ON_PRIMARY,
    primary: ok('disabled', 'keep', 'none'),
    fenced: LEFT_BY_FORCE,
    bootstrapping: ok('disabled', 'keep', 'none'),
  },
  'generate-public-key': {
    ...SAME_ROLE,
    primary: no(TEXT.publicKeyOnPrimary),
    fenced: no(TEXT.publicKeyOnPrimary),
    bootstrapping: BOOTSTRAPPING,
    'warm-standby': ONE_WAY,
  },
  'enable-secondary': {
    disabled: ok('bootstrapping', 'replace', 'adopt'),
    primary: no(TEXT.demoteFirst),
    fenced: FENCED,
    ...onAnySecondary(CLOSED),
    bootstrapping: BOOTSTRAPPING,
  },
  promote: {
    disabled: NOT_SECONDARY,
    primary: NOT_SECONDARY,
    fenced: NOT_SECONDARY,
    secondary: PROMOTED,
    syncing: { ...no(TEXT.catchingUp, 503), forcible: PROMOTED },
    idle: PROMOTED,
    replaced: { ...no(TEXT.replaced), forcible: PROMOTED },
    bootstrapping: no(TEXT.catchingUp, 503),
    'warm-standby': PROMOTED,
  },
  'update-primary': {
    disabled: NOT_SECONDARY,
    primary: NOT_SECONDARY,
    fenced: FENCED,
    secondary: ok('secondary'),
    syncing: ok('syncing'),
    idle: ok('secondary'),
    replaced: ok('secondary'),
    bootstrapping: BOOTSTRAPPING,
    'warm-standby': ONE_WAY,
  },
  'disable-secondary': {
    disabled: NOT_SECONDARY,
    primary: NOT_SECONDARY,
    fenced: NOT_SECONDARY,
    secondary: LEFT,
    syncing: { ...no(TEXT.catchingUp, 503), forcible: LEFT },
    idle: LEFT,
    replaced: LEFT_BY_FORCE,
    bootstrapping: ok('disabled', 'keep', 'none'),
    'warm-standby': LEFT,
  },
  recover: { ...SAME_ROLE, disabled: no(TEXT.notEnabled), fenced: FENCED },
  reindex: { ...SAME_ROLE, syncing: no(TEXT.reindexWhileSyncing), bootstrapping: BOOTSTRAPPING },
  'merkle-check': { ...SAME_ROLE, bootstrapping: BOOTSTRAPPING },
  // Nobody can log in to a fenced cluster, so key holders need this token to demote it.
  'generate-operation-token': {
    ...SAME_ROLE,
    disabled: NOT_SECONDARY,
    primary: NOT_SECONDARY,
    bootstrapping: BOOTSTRAPPING,
  },
  restore: {
    disabled: ok('disabled', 'replace'),
    primary: ok('primary', 'replace'),
    fenced: FENCED,
    ...onAnySecondary(RESTORE_ELSEWHERE),
    bootstrapping: BOOTSTRAPPING,
  },
};

const MODES: { readonly [role in Role]: Mode } = {
  disabled: 'disabled',
  primary: 'primary',
  fenced: 'primary',
  secondary: 'secondary',
  syncing: 'secondary',
  idle: 'secondary',
  replaced: 'secondary',
  bootstrapping: 'bootstrapping',
  'warm-standby': 'secondary',
};

/** The role changes around an initial sync (a bootstrap) that have no command of their own. */
const BOOTSTRAP_TRANSITIONS = {
  /** update-primary with `force`, and the token of another replication set. */
  'join-other-set': { from: 'secondary', to: 'bootstrapping' },
  'finish-bootstrap': { from: 'bootstrapping', to: 'secondary' },
  'abandon-bootstrap': { from: 'bootstrapping', to: 'disabled' },
} as const;

export type Transition = Command | keyof typeof BOOTSTRAP_TRANSITIONS;

export const COMMANDS: readonly Command[] = Object.keys(TABLE) as Command[];

/** Looks up the command in the role table. With `force`, a forcible refusal yields its allowed decision. */
export function decide(role: Role, command: Command, force = false): Decision {
  const decision = TABLE[command][role];
  if ('text' in decision && decision.forcible !== undefined && force) return decision.forcible;
  if ('text' in decision && command === 'promote' && role === 'bootstrapping' && force) {
    return no(TEXT.forceWithoutData, 503);
  }
  return decision;
}

/**
 * Whether `transition` may store the mode `to`. It decides as with `force`, because a cluster may be fenced or replaced between
 * the check of a command and its commit.
 */
export function isLegal(from: Role, transition: Transition, to: Mode): boolean {
  if (!isCommand(transition)) {
    const allowed = BOOTSTRAP_TRANSITIONS[transition];
    return allowed.from === MODES[from] && allowed.to === to;
  }
  const decision = decide(from, transition, true);
  return isAllowed(decision) && MODES[decision.to] === to;
}

function isCommand(transition: Transition): transition is Command {
  return transition in TABLE;
}

export function isAllowed(decision: Decision): decision is Allowed {
  return !('text' in decision);
}

/**
 * Returns the decision of an allowed command, or throws its Refusal. `detail` is added to a forcible refusal, for example to name
 * the cluster that serves instead.
 */
export function mustAllow(role: Role, command: Command, force = false, detail = ''): Allowed {
  const decision = decide(role, command, force);
  if (isAllowed(decision)) return decision;
  throw new Refusal(decision.status, refusalText(decision, detail));
}

/** Returns the text of a refusal, with `detail` if the operator may force the command. */
export function refusalText(decision: Refused, detail: string): string {
  return decision.forcible === undefined || detail === '' ? decision.text : `${decision.text}. ${detail}`;
}
