import type { Exporter } from '../../contract/exporter.ts';

export const cubbyholeExporter: Exporter = { sections: () => [] };
