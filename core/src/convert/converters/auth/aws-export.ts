import type { Exporter } from '../../contract/exporter.ts';

export const awsAuthExporter: Exporter = { sections: () => [] };
