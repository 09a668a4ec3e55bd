// Types that the pages derive from the generated API types.

// The fields of a schedule file, as the editor reads them by name.
export type Definition = Record<string, unknown>;
