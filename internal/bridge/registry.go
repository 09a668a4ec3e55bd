package bridge

import "fmt"

// A table holds the unexported functions of one public package. There are three:
// [PublicTypeConverters], [Commands] and [Console]. Add no others.
type table interface{ isTable() }

func (PublicTypeConverters[S, O, C, F, R]) isTable() {}
func (Commands[T, P, O]) isTable()                   {}
func (Console[C, O, S]) isTable()                    {}

// tables is written only during package initialization.
var tables []table

// Register publishes a package's functions. The package calls it once, as
// "var _ = Register(...)", hence the empty result.
func Register(t table) struct{} {
	tables = append(tables, t)
	return struct{}{}
}

// Lookup returns the registered table of type T. It panics unless the package that
// registers T, with the same type arguments, is initialized.
func Lookup[T table]() T {
	for _, t := range tables {
		if found, ok := t.(T); ok {
			return found
		}
	}
	panic(fmt.Sprintf("bridge: %T is not registered", *new(T)))
}

// Of is [Lookup] for the root package's table.
func Of[S, O, C, F, R any]() PublicTypeConverters[S, O, C, F, R] {
	return Lookup[PublicTypeConverters[S, O, C, F, R]]()
}
