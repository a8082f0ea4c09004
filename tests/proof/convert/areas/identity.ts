import type { Area } from '../area.ts';
import { fillIdentity } from '../people.ts';

const area: Area = (source) => fillIdentity(source, '');

export default area;
