/** auth/token/tidy. */
import { tokenTidy } from '@holdfast/api/endpoints/auth-token';
import { startTidy } from '../../leases/tidy.ts';
import { route } from '../../logical/context.ts';

export const tidyRoute = route(tokenTidy, {
  update: ({ tx }) => startTidy(tx),
});
