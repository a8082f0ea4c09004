import type { Exporter } from '../../contract/exporter.ts';

export const userpassExporter: Exporter = { sections: () => [] };
