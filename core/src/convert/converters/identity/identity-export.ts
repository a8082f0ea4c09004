import type { Exporter } from '../../contract/exporter.ts';

export const identityExporter: Exporter = { sections: () => [] };
