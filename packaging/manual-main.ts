/** Rewrites the manual in place, in the throwaway clone that npm packs when it installs from a git URL. */
import { ROOT } from '../tools/layers.ts';
import { AS_IN_REPOSITORY, installManual } from './manual.ts';

installManual(ROOT, AS_IN_REPOSITORY);
