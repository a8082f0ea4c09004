import type { Route } from '../../../model/logical/context.ts';
import { cubbyholeSecretRoute } from './secret.ts';

export const cubbyholeRoutes: readonly Route[] = [cubbyholeSecretRoute];
