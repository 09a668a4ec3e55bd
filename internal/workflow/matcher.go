package workflow

import (
	"encoding/json"
	"reflect"
	"slices"

	"github.com/escapement-go/scheduler/worker"
)

// maxMatcherDepth limits how many levels of nested structs are inspected when an
// error's fields are saved for workflow replay; see [serializedErrorFields].
const maxMatcherDepth = 4

type errorMatcher interface{ Is(target error) bool }

// A serializedErrorFields stores the fields of an error that has an Is method, so
// that a workflow replay can rebuild the error and call the method. Its JSON
// encoding is persisted.
//
// The alternative is to record the result of each Is call. That requires wrapping
// the original error, which breaks == and type assertions in the handler.
type serializedErrorFields struct {
	Package string                     `json:"package"`
	Fields  map[string]json.RawMessage `json:"fields,omitempty"` // plain data, by path
}

// recordMatcher saves error m's fields and the targets that its Is method matches, so
// that errors.Is behaves the same when the workflow is replayed. v is m, dereferenced.
func (r *serializedError) recordMatcher(m errorMatcher, v reflect.Value) {
	targets := slices.Clone(standardTargets[:])
	switch pkg := v.Type().PkgPath(); pkg {
	case "syscall", "net", "net/http", reflect.TypeFor[worker.Execution]().PkgPath():
		// standardTargets covers these, also on another operating system.
	default:
		r.Matcher = &serializedErrorFields{Package: pkg, Fields: make(map[string]json.RawMessage)}
		addressable := reflect.New(v.Type()).Elem()
		addressable.Set(v)
		visitFields(addressable, "", maxMatcherDepth, func(path string, field reflect.Value) {
			if data := plainJSON(field); data != nil {
				r.Matcher.Fields[path] = data
			} else if fieldErr, ok := reflect.TypeAssert[error](field); ok && !field.IsZero() {
				// A sentinel cannot be rebuilt, so it is tested now.
				walkErrors(fieldErr, func(e error) { targets = append(targets, e) })
				if field.Kind() == reflect.Pointer {
					r.Matcher.Fields[path] = json.RawMessage("{}")
				}
			}
		})
	}

	for _, target := range targets {
		if tryIs(m, target) {
			r.Matches = append(r.Matches, errorKey(target))
		}
	}
}

// is rebuilds an error of the named type and calls its Is method.
func (m *serializedErrorFields) is(typeName string, target error) bool {
	t := findMatcherType(m.Package, typeName)
	if t == nil { // the current code no longer has it
		return false
	}
	rebuilt := reflect.New(t)
	visitFields(rebuilt.Elem(), "", maxMatcherDepth, func(path string, field reflect.Value) {
		if data, ok := m.Fields[path]; ok && field.Kind() == reflect.Pointer {
			field.Set(reflect.New(field.Type().Elem()))
		} else if ok {
			_ = json.Unmarshal(data, field.Addr().Interface()) // stays zero if its type has changed
		}
	})
	return tryIs(rebuilt.Interface().(errorMatcher), target)
}

// tryIs calls m.Is and treats a panic as false. An error that was decoded from a
// stored record may have nil fields that its Is method does not expect.
func tryIs(m errorMatcher, target error) (matches bool) {
	defer func() { _ = recover() }()
	return m.Is(target)
}

// visitFields calls visit for each field of v, including unexported and nested fields.
// v must be addressable. It follows a pointer only if the pointer's type implements
// error. Other pointers could lead to secrets, such as a client's credentials.
func visitFields(v reflect.Value, path string, depth int, visit func(path string, field reflect.Value)) {
	if v.Kind() != reflect.Struct {
		visit(path, v)
		if v.Kind() == reflect.Pointer && !v.IsNil() && v.Type().Implements(reflect.TypeFor[error]()) {
			visitFields(v.Elem(), path+"*", depth, visit)
		}
		return
	}
	for field, value := range v.Fields() {
		if depth > 0 && field.Tag.Get("json") != "-" {
			settable := reflect.NewAt(field.Type, value.Addr().UnsafePointer()).Elem()
			visitFields(settable, path+"."+field.Name, depth-1, visit)
		}
	}
}
