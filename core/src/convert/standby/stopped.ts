/** Why a warm standby cannot apply the next snapshot. */
import type { SourceState } from '@holdfast/api/warm-standby';

type Cause = Exclude<SourceState, 'starting' | 'following'>;

/** Its message goes into the status, which needs no token. So it names no path, and quotes no response. */
export class Stopped extends Error {
  override readonly name = 'Stopped';
  readonly state: Cause;

  constructor(state: Cause, message: string, cause?: unknown) {
    super(message, { cause });
    this.state = state;
  }
}
