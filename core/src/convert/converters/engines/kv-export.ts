import type { Exporter } from '../../contract/exporter.ts';

export const kvExporter: Exporter = { sections: () => [] };
