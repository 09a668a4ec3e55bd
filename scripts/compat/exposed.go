package main

import (
	"go/types"
	"iter"
)

type typeNamesByPackage map[string]map[string]bool

// exposedTypes returns the named types reachable from the public API. Users can
// use the members of such a type even if its package is internal.
func exposedTypes(library map[string]*types.Package) typeNamesByPackage {
	set := typeNamesByPackage{}
	for obj := range publicObjects(library) {
		set.addObject(obj)
	}
	return set
}

func publicObjects(library map[string]*types.Package) iter.Seq[types.Object] {
	return func(yield func(types.Object) bool) {
		for path, pkg := range library {
			for _, name := range pkg.Scope().Names() {
				if obj := pkg.Scope().Lookup(name); obj.Exported() && !isInternal(path) && !yield(obj) {
					return
				}
			}
		}
	}
}

func (s typeNamesByPackage) addObject(obj types.Object) {
	if obj.Exported() {
		s.addType(obj.Type())
	} else if field, ok := obj.(*types.Var); ok && field.Embedded() {
		s.addPromoted(field.Type())
	}
}

// addPromoted adds the types that the members of a type lead to, when it is embedded under
// an unexported name. Users cannot reach the type itself, and apidiff compares its members
// as part of the outer type.
func (s typeNamesByPackage) addPromoted(embedded types.Type) {
	switch t := types.Unalias(embedded).(type) {
	case *types.Pointer:
		s.addPromoted(t.Elem())
	case *types.Named:
		s.addMembers(t, "embedded "+t.Obj().Name())
	}
}

func (s typeNamesByPackage) addType(t types.Type) {
	switch t := types.Unalias(t).(type) {
	case *types.Named:
		s.addNamed(t)
	case *types.Struct:
		for field := range t.Fields() {
			s.addObject(field)
		}
	case *types.Interface:
		for method := range t.Methods() {
			s.addObject(method)
		}
	case *types.Signature:
		s.addType(t.Params())
		s.addType(t.Results())
	case *types.Tuple:
		for v := range t.Variables() {
			s.addType(v.Type())
		}
	case *types.Map:
		s.addType(t.Key())
		s.addType(t.Elem())
	case interface{ Elem() types.Type }:
		s.addType(t.Elem())
	}
}

func (s typeNamesByPackage) addNamed(t *types.Named) { s.addMembers(t, t.Obj().Name()) }

// addMembers records t under name, and adds the types that it leads to.
func (s typeNamesByPackage) addMembers(t *types.Named, name string) {
	for arg := range t.TypeArgs().Types() {
		s.addType(arg)
	}

	pkg := t.Obj().Pkg()
	if pkg == nil || s[pkg.Path()][name] {
		return
	}
	if s[pkg.Path()] == nil {
		s[pkg.Path()] = make(map[string]bool)
	}
	s[pkg.Path()][name] = true

	s.addType(t.Underlying())
	for method := range t.Methods() {
		s.addObject(method)
	}
}
