/** Fails this process for a fault that no assertion may notice, or that the code under test may catch. */

/** The runner's reporter listens for it, so that an interrupted run has the failure too. */
export const FAILURE_EVENT = 'holdfast:failure';

export function failProcess(report: string): void {
  if (!(process as NodeJS.EventEmitter).emit(FAILURE_EVENT, report)) console.error(report);
  process.once('exit', () => {
    process.exitCode ||= 1;
  });
}
