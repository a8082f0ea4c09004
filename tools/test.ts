/** `npm test`: the unit tests, or the tiers, folders and files that are named. */
import { parseArgs } from 'node:util';
import { argumentsOf } from './arguments.ts';
import { filesFor, runSuite } from './suite.ts';

const usage = `npm test -- [unit | slow | system]... [FOLDER | FILE]...

Without arguments, runs the unit tests. A folder runs every tier below it, unless tiers are named. A file is a test, or
the source beside one. CONTRIBUTING.md describes the tiers.`;

const words = argumentsOf({ name: 'test', usage }, () => parseArgs({ allowPositionals: true }).positionals);
const files = filesFor('gate', words.length > 0 ? words : ['unit']);
process.exitCode = (await runSuite(files, { purpose: 'gate', seed: 1 })) ? 0 : 1;
