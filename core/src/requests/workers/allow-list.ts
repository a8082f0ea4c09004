/**
 * The requests that workers serve. Their handlers keep nothing in memory but caches, wake no job and call nothing outside.
 * A backend that is not listed is served by the writer.
 */
import type { Endpoint, OperationName } from '@holdfast/api';
import { servesOnStandby } from '../kernel/standby/routing.ts';

type Rule = (endpoint: Endpoint, operation: OperationName) => boolean;

const everything: Rule = () => true;

const RULES: Readonly<Record<string, Rule | undefined>> = {
  'kv-v1': everything,
  'kv-v2': everything,
  cubbyhole: everything,
  token: (endpoint, operation) => endpoint.path.startsWith('create') || servesOnStandby(endpoint, operation),
  transit: servesOnStandby,
  approle: ({ path }) => path === 'login',
};

export function servesOnWorker(endpoint: Endpoint, operation: OperationName): boolean {
  return RULES[endpoint.backend]?.(endpoint, operation) === true;
}
