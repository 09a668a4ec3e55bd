package inputlimit

import (
	"bytes"
	"encoding/json"
	"errors"
	"strconv"
	"strings"
)

// CheckJSON returns an [*Error] for the first value of a JSON document that is above its
// limit. It takes linear time, and leaves malformed JSON to the caller's decoder.
//
// If the document replaces a stored one, stored returns that; otherwise it is nil. A field
// that is stored above its limit stays editable: it may keep its size, but not grow.
func CheckJSON(data []byte, stored func() []byte) error {
	found := findExcesses(data)
	if len(found) == 0 {
		return nil
	}

	allowed := make(map[excessKind]int)
	if stored != nil {
		for _, x := range findExcesses(stored()) {
			allowed[x.kind] = max(allowed[x.kind], x.err.Size)
		}
	}
	for _, x := range found {
		if x.err.Size > allowed[x.kind] {
			return x.err
		}
	}
	return nil
}

// An excess is a value above its limit.
type excess struct {
	kind excessKind
	err  *Error
}

// An excessKind identifies a limit regardless of list positions and the user's keys, which
// an edit may change.
type excessKind struct {
	field, unit string
	max         int
}

func findExcesses(data []byte) []excess {
	if len(data) <= Smallest || !json.Valid(data) { // Valid also bounds the depth
		return nil
	}
	w := jsonWalker{dec: json.NewDecoder(bytes.NewReader(data))}
	w.dec.UseNumber()
	_ = w.value("", standard) // valid JSON decodes
	return w.found
}

type jsonWalker struct {
	dec     *json.Decoder
	path    []pathStep // of the current value
	found   []excess
	skipped json.RawMessage // a buffer for payloads
}

// A pathStep is a position in a list or, if index is negative, a key of an object.
type pathStep struct {
	key   string
	index int
}

// value checks the next value, which belongs to the named field.
func (w *jsonWalker) value(field string, l Limit) error {
	if l.IsPayload() {
		return w.dec.Decode(&w.skipped)
	}
	token, err := w.dec.Token()
	if err != nil {
		return err
	}
	if text, ok := token.(string); ok {
		w.record(field, l.CheckText("", text))
	}
	if _, isContainer := token.(json.Delim); !isContainer {
		return nil
	}

	n := 0
	for ; w.dec.More() && err == nil; n++ {
		if token == json.Delim('{') {
			err = w.member(field, l)
		} else {
			err = w.descend(pathStep{index: n}, field, l)
		}
	}
	if err != nil {
		return err
	}
	w.record(field, l.CheckItems("", n))
	_, err = w.dec.Token() // the closing delimiter
	return err
}

func (w *jsonWalker) member(field string, l Limit) error {
	token, err := w.dec.Token()
	if err != nil {
		return err
	}
	key, _ := token.(string)
	w.record(field, l.CheckText("", key))
	if l.values == nil {
		field = key
	}
	return w.descend(pathStep{key: key, index: -1}, field, l.Member(key))
}

func (w *jsonWalker) descend(step pathStep, field string, l Limit) error {
	w.path = append(w.path, step)
	err := w.value(field, l)
	w.path = w.path[:len(w.path)-1]
	return err
}

// maxPathSteps limits the steps of a path in an error. No field is nested that deeply.
const maxPathSteps = 10

// record adds the current path to the result of a check, and keeps it unless it is nil.
func (w *jsonWalker) record(field string, err error) {
	e, ok := errors.AsType[*Error](err)
	if !ok {
		return
	}
	var path strings.Builder
	for _, step := range w.path[:min(len(w.path), maxPathSteps)] {
		if step.index >= 0 {
			path.WriteString("[" + strconv.Itoa(step.index) + "]")
		} else {
			path.WriteString("." + step.key[:min(len(step.key), Smallest)])
		}
	}
	e.Field = strings.TrimPrefix(path.String(), ".")
	w.found = append(w.found, excess{excessKind{field, e.Unit, e.Max}, e})
}
