import { useState } from 'react';
import { isUnsaved } from './guards.ts';

/**
 * Returns the server's latest value, for a form that resets to it. A new value is held back while unsaved input would be lost, so
 * a user who keeps typing during a save gets it after the next one.
 */
export function useLatestWhenSaved<T>(latest: T | undefined): T | undefined {
  const [settled, settle] = useState(latest);
  if (settled === latest || (settled !== undefined && latest !== undefined && isUnsaved())) return settled;
  settle(latest);
  return latest;
}
