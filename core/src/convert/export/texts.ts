/** An export's messages for its operator and the key holders. */
import { EXPORT_SILENCE_MS, type ExportState } from '@holdfast/api/export-status';

const STATES: Readonly<Record<Exclude<ExportState, 'none'>, string>> = {
  'awaiting-keys': 'the export needs a quorum of key shares',
  authorized: 'the key holders have authorized the export, and its operator can start it',
  exporting: 'the export has stopped writes, and reads the data',
  ready: 'the export has stopped writes, and its snapshot is ready',
  completed: 'the export has completed: this cluster serves no clients, and rotates and revokes nothing',
  failed: 'the export has failed, or was cancelled',
};

export const TEXT = {
  state(state: keyof typeof STATES, isDryRun: boolean): string {
    if (!isDryRun || state === 'failed') return STATES[state];
    return state === 'completed'
      ? 'the dry run has completed, and changed nothing'
      : 'the dry run reads the data';
  },
  failed: (cause: string, isDryRun: boolean) =>
    `the ${isDryRun ? 'dry run' : 'export'} failed: ${cause.replace(/\.$/, '')}`,
  blocked: 'without some items that cannot be exported, the target would grant more. Correct the blockers',
  needsPartial: 'some items cannot be exported. Correct them, or accept their loss with -partial',
  cancelled: 'an operator cancelled it',
  abandoned: 'the active node stopped or changed its role',
  expired: 'it was not authorized and started within an hour',
  silent: `its operator has sent no request for ${EXPORT_SILENCE_MS / 1000} seconds`,
  notSent: 'the snapshot of the export has not been downloaded',
  otherToken: 'only the token that prepared the export may continue it',
} as const;
