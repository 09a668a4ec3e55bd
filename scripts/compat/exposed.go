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
	if field, ok := obj.(*types.Var); obj.Exported() || ok && field.Embedded() {
		s.addType(obj.Type())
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

func (s typeNamesByPackage) addNamed(t *types.Named) {
	for arg := range t.TypeArgs().Types() {
		s.addType(arg)
	}

	pkg, name := t.Obj().Pkg(), t.Obj().Name()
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
