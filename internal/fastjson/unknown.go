package fastjson

import (
	"bytes"
	"encoding/json"
	"maps"
	"slices"
	"strconv"
	"strings"
)

// Unknown returns the names of the fields in data that a T has no place for: decoding ignores them. data must be JSON of a
// T. It takes several times as long as decoding does.
func Unknown[T any](data []byte) []string {
	first := firstUnknown[T](data)
	if first == "" {
		return nil
	}
	var fields map[string]json.RawMessage
	if json.Unmarshal(data, &fields) != nil {
		return []string{first} // of something within a list
	}

	// encoding/json names one field at a time, and its rules for names are not simple. So it is asked for each.
	var names []string
	for _, key := range slices.Sorted(maps.Keys(fields)) {
		alone, err := json.Marshal(map[string]json.RawMessage{key: fields[key]})
		if err != nil {
			continue
		}
		if name := firstUnknown[T](alone); name != "" {
			names = append(names, name)
		}
	}
	return names
}

// firstUnknown returns the name of the first field without a place, "" if there is none.
func firstUnknown[T any](data []byte) string {
	strict := json.NewDecoder(bytes.NewReader(data))
	strict.DisallowUnknownFields()
	err := strict.Decode(new(T))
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
