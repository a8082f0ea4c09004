export { staticSeal } from '../../tools/cluster/builder.ts';
