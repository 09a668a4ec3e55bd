package main

import (
	"cmp"
	"context"
	"fmt"
	"go/types"
	"reflect"
	"regexp"
	"strings"

	"golang.org/x/exp/apidiff"
	"golang.org/x/tools/go/packages"
)

const modulePath = "github.com/escapement-go/scheduler"

// packageMoves maps the old paths of moved internal packages to the new ones. Their
// types appear in public signatures, but users cannot import them, so moving is safe.
var packageMoves = strings.NewReplacer(modulePath+"/internal/door", modulePath+"/internal/bridge")

// These patterns match apidiff's messages, which are its only output.
var (
	changeSubject = regexp.MustCompile(`\w+`)
	typeChange    = regexp.MustCompile(`: changed from (.+) to (.+)$`)
)

// compareGoAPI lists the incompatible changes between two versions of a module:
// in public packages, in the internal types they expose, and in JSON keys.
func compareGoAPI(ctx context.Context, releasedDir, currentDir string) ([]string, error) {
	was, err := loadLibrary(ctx, releasedDir)
	if err != nil {
		return nil, fmt.Errorf("read baseline API: %w", err)
	}
	now, err := loadLibrary(ctx, currentDir)
	if err != nil {
		return nil, err
	}

	breaks := jsonContract(was).brokenBy(jsonContract(now))
	exposed := exposedTypes(was)
	for path, old := range was {
		if isInternal(path) && exposed[path] == nil {
			continue
		}
		current := cmp.Or(now[path], now[packageMoves.Replace(path)])
		if current == nil {
			breaks = append(breaks, path+": package removed")
			continue
		}
		for _, change := range apidiff.Changes(old, current).Changes {
			hidden := isInternal(path) && !exposed[path][changeSubject.FindString(change.Message)]
			if !change.Compatible && !hidden && !isPackageMove(change.Message) && !raisesFormatLevel(path, change.Message) {
				breaks = append(breaks, path+": "+change.Message)
			}
		}
	}
	return breaks, nil
}

// loadLibrary returns, by import path, the public packages of the module in dir
// and the internal packages they depend on. Commands and test support code are
// not compiled.
func loadLibrary(ctx context.Context, dir string) (map[string]*types.Package, error) {
	cfg := &packages.Config{Context: ctx, Dir: dir}
	cfg.Mode = packages.NeedName | packages.NeedFiles | packages.NeedImports | packages.NeedDeps | packages.NeedModule
	listed, err := packages.Load(cfg, "./...")
	if err != nil {
		return nil, err
	}

	var public []*packages.Package
	for _, p := range listed {
		if p.Name != "main" && len(p.GoFiles) > 0 && !isInternal(p.PkgPath) {
			public = append(public, p)
		}
	}
	var paths []string
	for p := range packages.Postorder(public) {
		if p.Module != nil && p.Module.Main {
			paths = append(paths, p.PkgPath)
		}
	}
	if len(paths) == 0 {
		return nil, fmt.Errorf("no library packages in %s", dir)
	}

	cfg.Mode = packages.NeedName | packages.NeedTypes
	loaded, err := packages.Load(cfg, paths...)
	if err != nil {
		return nil, err
	}
	library := make(map[string]*types.Package)
	for _, p := range loaded {
		if len(p.Errors) > 0 {
			return nil, p.Errors[0]
		}
		library[p.PkgPath] = p.Types
	}
	return library, nil
}

func isInternal(path string) bool { return strings.Contains(path+"/", "/internal/") }

// isPackageMove reports whether an apidiff message only reflects a known package move.
func isPackageMove(message string) bool {
	m := typeChange.FindStringSubmatch(message)
	return m != nil && m[1] != m[2] && packageMoves.Replace(m[1]) == m[2]
}

// raisesFormatLevel reports whether an apidiff message is about an increase of
// store.FormatLevel, the newest supported data format. That is not a breaking change.
func raisesFormatLevel(path, message string) bool {
	var from, to int
	_, err := fmt.Sscanf(message, "FormatLevel: value changed from %d to %d", &from, &to)
	return path == modulePath+"/store" && err == nil && to > from
}

// jsonContract returns the JSON keys of public struct fields. apidiff ignores
// struct tags.
func jsonContract(library map[string]*types.Package) apiContract {
	c := apiContract{}
	for obj := range publicObjects(library) {
		fields, isStruct := obj.Type().Underlying().(*types.Struct)
		if _, isType := obj.(*types.TypeName); !isType || !isStruct {
			continue
		}
		for i := range fields.NumFields() {
			key, _, _ := strings.Cut(reflect.StructTag(fields.Tag(i)).Get("json"), ",")
			if f := fields.Field(i); f.Exported() && key != "-" {
				c[fmt.Sprintf("%s: JSON key of %s.%s", obj.Pkg().Path(), obj.Name(), f.Name())] = cmp.Or(key, f.Name())
			}
		}
	}
	return c
}
