package fastjson

import (
	"bytes"
	"encoding/json"
	"maps"
	"reflect"
	"slices"
	"strconv"
	"strings"
)

// Unknown returns the fields in data that decoding into type t ignores. It is several
// times slower than decoding.
func Unknown(t reflect.Type, data []byte) []string {
	first := firstUnknown(t, data)
	if first == "" {
		return nil
	}
	var fields map[string]json.RawMessage
	if json.Unmarshal(data, &fields) != nil {
		return []string{first} // nested in a list
	}

	// encoding/json reports only the first unknown field, so test each separately.
	var names []string
	for _, key := range slices.Sorted(maps.Keys(fields)) {
		singleField, err := json.Marshal(map[string]json.RawMessage{key: fields[key]})
		if err != nil {
			continue
		}
		if name := firstUnknown(t, singleField); name != "" {
			names = append(names, name)
		}
	}
	return names
}

func firstUnknown(t reflect.Type, data []byte) string {
	strict := json.NewDecoder(bytes.NewReader(data))
	strict.DisallowUnknownFields()
	err := strict.Decode(reflect.New(t).Interface())
	if err == nil {
		return ""
	}
	_, quoted, _ := strings.Cut(err.Error(), "unknown field ")
	name, err := strconv.Unquote(quoted)
	if err != nil {
		return ""
	}
	return name
}
