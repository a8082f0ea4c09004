/** auth/token/tidy. */
import { tokenTidy } from '@holdfast/api/endpoints/auth-token';
import { startTidy } from '../../../model/leases/tidy.ts';
import { route } from '../../../model/logical/context.ts';

export const tidyRoute = route(tokenTidy, {
  update: ({ tx }) => startTidy(tx),
});
