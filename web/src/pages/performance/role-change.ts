/** Code shared by the operations that change the performance role. */
import type { Endpoint } from '@holdfast/api';
import type { PerformanceStatus } from '@holdfast/api/performance-status';
import type { ApiResponse } from '../../api/call.ts';
import { useDenialReason } from '../../api/use-denial-reason.ts';
import { awaitChange } from '../../cluster/watch.ts';

export function useWhyNotWrite(endpoint: Endpoint): string | undefined {
  const path = `sys/${endpoint.path}`;
  return useDenialReason([path])(path, 'update');
}

export function awaitMode(mode: PerformanceStatus['mode'], text: string, answer: ApiResponse): void {
  awaitChange(text, ({ performance }) => performance?.mode === mode, answer);
}
