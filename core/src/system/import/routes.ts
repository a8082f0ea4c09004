import type { Route } from '../../logical/context.ts';
import { accessorRoute } from './accessor.ts';
import { entityRoute } from './entity.ts';
import { groupRoute } from './group.ts';
import { journalRoute } from './journal.ts';
import { secretRoute } from './secret.ts';
import { secretIdRoute } from './secret-id.ts';
import { sshIssuerRoute } from './ssh-issuer.ts';

export const importRoutes: readonly Route[] = [
  accessorRoute,
  entityRoute,
  groupRoute,
  journalRoute,
  secretIdRoute,
  secretRoute,
  sshIssuerRoute,
];
