import type { Exporter } from '../../../contract/exporter.ts';

export const pkiExporter: Exporter = { sections: () => [] };
