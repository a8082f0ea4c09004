/** `npm run reference`: regenerates docs/reference. */
import { loadSources, referencePages, writePages } from './pages.ts';

writePages(referencePages(await loadSources()));
