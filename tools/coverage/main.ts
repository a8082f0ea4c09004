/** `npm run generate -- api-coverage`: prints every API path with its operations and tests. */
import { coverageTable } from './page.ts';

process.stdout.write(await coverageTable());
