/** The types that shell completion offers. */
import { mountableTypes } from '@holdfast/api/backend-types';
import { loginMethods } from '../commands/login/methods.ts';

/** The secrets engine types to complete, including `kv-v2`, which is short for a kv engine of version 2. */
export const ENGINE_TYPES: readonly string[] = [...mountableTypes('secret'), 'kv-v2'].sort();

export const AUTH_TYPES: readonly string[] = mountableTypes('auth');

/** The values of `login -method`. */
export const LOGIN_TYPES: readonly string[] = Object.keys(loginMethods);
