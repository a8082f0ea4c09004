/** Code shared by the operations that change the performance role. */
import type { Endpoint } from '@holdfast/api';
import type { PerformanceStatus } from '@holdfast/api/performance-status';
import type { ApiResponse } from '../../api/call.ts';
import { useDenial } from '../../api/use-denial-reason.ts';
import { awaitChange } from '../../cluster/watch.ts';

/** Returns why the token may not write to `endpoint`, or undefined if it may. */
export function useWhyNotWrite(endpoint: Endpoint): string | undefined {
  return useDenial(`sys/${endpoint.path}`, 'update');
}

/** Shows `text` on every page until the performance mode is `mode`. */
export function awaitMode(mode: PerformanceStatus['mode'], text: string, answer: ApiResponse): void {
  awaitChange(text, ({ performance }) => performance?.mode === mode, answer);
}
