/** `npm test`: the unit tests, or the tiers, folders and files that are named. */
import { filesFor, runSuite } from './suite.ts';

const words = process.argv.slice(2);
const files = filesFor('gate', words.length > 0 ? words : ['unit']);
process.exitCode = (await runSuite(files, { purpose: 'gate', seed: 1 })) ? 0 : 1;
