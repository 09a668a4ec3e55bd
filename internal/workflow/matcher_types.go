package workflow

import (
	"reflect"
	"strings"
	"sync"
	"unsafe"
)

// A replay may run in a process that has never seen the error it rebuilds, and
// package reflect cannot find a type by name. The linker's table can. Go keeps
// these two functions available to other modules, see go.dev/issue/67401.

//go:linkname typelinks reflect.typelinks
func typelinks() (sections []unsafe.Pointer, offsets [][]int32)

//go:linkname toType reflect.toType
func toType(descriptor unsafe.Pointer) reflect.Type

type qualifiedTypeName struct{ pkg, name string }

// matcherTypes returns this binary's types T for which *T has an Is method, by name.
// A workflow replay uses the table to rebuild a stored error and call that method.
var matcherTypes = sync.OnceValue(func() map[qualifiedTypeName]reflect.Type {
	types := make(map[qualifiedTypeName]reflect.Type)
	sections, offsets := typelinks()
	for i, section := range sections {
		for _, offset := range offsets[i] {
			if t := toType(unsafe.Add(section, offset)); t.Kind() == reflect.Pointer && t.Implements(reflect.TypeFor[errorMatcher]()) {
				types[qualifiedTypeName{t.Elem().PkgPath(), t.Elem().String()}] = t.Elem()
			}
		}
	}
	return types
})

// findMatcherType returns the error type T for the name "T" or "*T", or nil if unknown.
func findMatcherType(pkg, name string) reflect.Type {
	return matcherTypes()[qualifiedTypeName{pkg, strings.TrimPrefix(name, "*")}]
}
