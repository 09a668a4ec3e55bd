// Package schedfile parses YAML and JSON schedule files, reporting each error with
// its line and column. Semantic validation is left to the caller. The format is
// published as internal/schedfile/schedules.schema.json.
package schedfile
