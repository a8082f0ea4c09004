/** `npm run reference`: regenerates docs/reference and the alert rules. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT } from '../layers.ts';
import { ALERT_RULES, alertRulesText } from './alert-rules.ts';
import { loadSources, referencePages, writePages } from './pages.ts';

writeFileSync(join(ROOT, ALERT_RULES), alertRulesText());
writePages(referencePages(await loadSources()));
