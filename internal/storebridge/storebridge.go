// Package storebridge gives the module's other packages access to the parts of store, boltstore,
// cluster and seglog that applications do not need, and keeps them out of the public API.
//
// Each of those packages registers one table of operations. A table's type parameters stand for
// types that this package cannot import. Package storeops supplies them for store's table.
package storebridge

// tables holds each table under a nil pointer of its type. It is read-only after initialization.
var tables = map[any]any{}

// Register installs a package's table. The package calls it once, as "var _ = Register(...)",
// hence the empty result.
func Register[Table any](table *Table) struct{} {
	tables[(*Table)(nil)] = table
	return struct{}{}
}

// Lookup returns a table, or nil if the program does not link the package that registers it.
func Lookup[Table any]() *Table {
	table, _ := tables[(*Table)(nil)].(*Table)
	return table
}
