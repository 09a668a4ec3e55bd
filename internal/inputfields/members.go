package inputfields

import "reflect"

// A Member is a struct field that encoding/json reads and writes.
type Member struct {
	Name  string // in JSON
	Index []int  // for FieldByIndex
}

// Members returns the members of a struct type, and whether a conflict of names hides others.
func Members(t reflect.Type) (visible []Member, hidden bool) {
	for _, m := range members(t) {
		visible = append(visible, Member{m.name, m.index})
	}
	return visible, len(visible) < len(appendFields(nil, []reflect.Type{t}, nil))
}
