import type { Attempt } from './types';

// Types that the pages derive from the generated API types.

// An attempt as drawn on the timeline. The worker is known only while it runs.
export type Try = Attempt & { worker?: string };

// The fields of a schedule file, as the editor reads them by name.
export type Definition = Record<string, unknown>;
