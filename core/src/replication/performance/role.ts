/**
 * The performance role of this cluster and the only legal ways to change it. The role machine refuses commands by this table,
 * and asserts each commit against it. `fenced` is a former primary that knows of a newer one; it is stored as a secondary.
 */
import { badRequest } from '../../base/refusal.ts';
import { REPLICATION_TEXT } from '../skeleton/texts.ts';
import type { RoleRow } from './rows.ts';
import { PERFORMANCE_TEXT } from './texts.ts';

type Mode = RoleRow['mode'];
export type Role = Mode | 'fenced';
export type Command = keyof typeof TABLE;

/** The mode afterwards, or the text of a Refusal 400. */
type Decision = Mode | { readonly text: string };

const NOT_ENABLED = { text: REPLICATION_TEXT.notEnabled };
const NOT_PRIMARY = { text: REPLICATION_TEXT.notPrimary };
const NOT_SECONDARY = { text: PERFORMANCE_TEXT.notSecondary };
const BOOTSTRAPPING = { text: REPLICATION_TEXT.bootstrapping };

const TABLE = {
  'enable-primary': {
    disabled: 'primary',
    primary: { text: REPLICATION_TEXT.alreadyPrimary },
    other: { text: REPLICATION_TEXT.usePromote },
  },
  'enable-secondary': {
    disabled: 'bootstrapping',
    primary: { text: REPLICATION_TEXT.demoteFirst },
    bootstrapping: BOOTSTRAPPING,
    other: { text: PERFORMANCE_TEXT.alreadySecondary },
  },
  demote: { primary: 'secondary', fenced: 'secondary', other: NOT_PRIMARY },
  promote: { secondary: 'primary', fenced: 'primary', bootstrapping: BOOTSTRAPPING, other: NOT_SECONDARY },
  'update-primary': {
    secondary: 'secondary',
    fenced: 'secondary',
    bootstrapping: BOOTSTRAPPING,
    other: NOT_SECONDARY,
  },
  'disable-primary': { primary: 'disabled', fenced: 'disabled', disabled: NOT_ENABLED, other: NOT_PRIMARY },
  'disable-secondary': { disabled: NOT_ENABLED, primary: NOT_SECONDARY, other: 'disabled' },
} as const;

/** The changes that a role makes without a command: a primary is fenced, and an initial sync finishes or is abandoned. */
export const OWN_CHANGES: { readonly [mode in Mode]?: readonly Mode[] } = {
  primary: ['secondary'],
  bootstrapping: ['secondary', 'disabled'],
};

/** Returns the mode that `command` stores, or throws its Refusal, with `reason` if the caller knows a more exact one. */
export function mustAllow(role: Role, command: Command, reason?: string): Mode {
  const row: { readonly [role in Role]?: Decision } & { readonly other: Decision } = TABLE[command];
  const decision = row[role] ?? row.other;
  if (typeof decision === 'string') return decision;
  throw badRequest(reason ?? decision.text);
}
