/** A response without a body carries its handler's warnings in a header. Few clients show that, so they are logged too. */
import { formatWarnings, WARNINGS_HEADER } from '@holdfast/api/warnings-header';
import type { Response } from '../../../model/logical/request.ts';
import type { Pass } from '../matrix/pass.ts';

/** Returns the request's response, with the warnings of a 204 moved to a header. Call it once, after the commit. */
export function withHeaderWarnings({ core, request, response }: Pass): Response | undefined {
  if (response?.status !== 204 || !response.warnings?.length) return response;
  const { warnings, ...rest } = response;
  for (const warning of warnings) {
    core.env.log.named('core').write('warn', 'request succeeded with a warning', {
      request_id: request.id,
      path: request.path,
      warning,
    });
  }
  return { ...rest, headers: { ...rest.headers, [WARNINGS_HEADER]: formatWarnings(warnings) } };
}
