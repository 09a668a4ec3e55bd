package console

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/message"
)

// unmask replaces each redaction placeholder in f with the schedule's stored value.
func (f Fields) unmask(prev *scheduler.Schedule) error {
	stored := make(Fields)
	if prev.Version != 0 {
		if err := json.Unmarshal(prev.Definition(), &stored); err != nil {
			return fmt.Errorf("decode schedule definition: %w", err)
		}
	}
	for name, value := range f {
		old := stored[name]
		if task := f.text("task"); task != "" && task != prev.Task {
			old = nil // another task's masking rules could reveal the secret
		}
		restore := unmask
		if name == "steps" {
			restore = unmaskSteps
		}
		restored, err := restore(value, old)
		if err != nil {
			return &Problem{Type: problemTypePrefix + "invalid", Title: message.TitleInvalid, Status: http.StatusBadRequest, Detail: err.Error(), In: name}
		}
		f[name] = restored
	}
	return nil
}

// checkUnmasked rejects new data that contains the redaction placeholder. It was
// copied from a response, and would be stored instead of the secret.
func checkUnmasked(field string, value json.RawMessage) error {
	if !bytes.ContainsRune(value, '•') && !bytes.Contains(value, []byte(`\u2022`)) {
		return nil // avoids parsing most inputs
	}
	if _, err := unmask(value, nil); err != nil {
		return invalidField(field, "%w", err)
	}
	return nil
}

// unmask returns sent with each redaction placeholder replaced by its value in stored.
func unmask(sent, stored json.RawMessage) (json.RawMessage, error) {
	dec := json.NewDecoder(bytes.NewReader(sent))
	dec.UseNumber()
	var out bytes.Buffer
	copied := int64(0) // bytes before this offset are already in out
	_, err := unmaskValue(dec, stored, func(start, end int64, value json.RawMessage) {
		// InputOffset precedes the separators before the value.
		start += int64(len(sent[start:]) - len(bytes.TrimLeft(sent[start:], ":, \t\r\n")))
		out.Write(sent[copied:start])
		out.Write(value)
		copied = end
	})
	out.Write(sent[copied:])
	return out.Bytes(), err
}

// unmaskValue finds the redaction placeholders in the next JSON value of dec.
// stored is the saved, unredacted version of that value. For each placeholder, it
// calls found with the byte range and the original secret. same reports whether the
// two versions are equal apart from the placeholders.
func unmaskValue(dec *json.Decoder, stored json.RawMessage, found func(start, end int64, value json.RawMessage)) (same bool, err error) {
	start := dec.InputOffset()
	token, err := dec.Token()
	if err != nil {
		return false, err
	}

	switch token {
	case masked:
		if stored == nil {
			return false, errors.New(masked + " stands for a redacted secret, but none is stored here; send the actual value")
		}
		found(start, dec.InputOffset(), stored)
		return true, nil
	case json.Delim('{'):
		same, err = unmaskFields(dec, stored, found)
	case json.Delim('['):
		same, err = unmaskList(dec, stored, found)
	default:
		return sameScalar(token, stored), nil
	}
	if err == nil {
		_, err = dec.Token() // the closing bracket
	}
	return same, err
}

func unmaskFields(dec *json.Decoder, stored json.RawMessage, found func(start, end int64, value json.RawMessage)) (same bool, err error) {
	var storedItems map[string]json.RawMessage
	_ = json.Unmarshal(stored, &storedItems) // a non-object has no fields
	n := 0
	for same = true; dec.More(); n++ {
		name, err := dec.Token()
		if err != nil {
			return false, err
		}
		itemSame, err := unmaskValue(dec, storedItems[fmt.Sprint(name)], found)
		if err != nil {
			return false, err
		}
		same = same && itemSame
	}
	return same && n == len(storedItems), nil
}

// unmaskList is [unmaskValue] for a JSON array: it finds the stored secret behind each
// redacted value. It matches elements by index, so reordering could restore the wrong
// secret. It therefore fails if a secret's element or the array's length has changed.
func unmaskList(dec *json.Decoder, stored json.RawMessage, found func(start, end int64, value json.RawMessage)) (same bool, err error) {
	var storedItems []json.RawMessage
	_ = json.Unmarshal(stored, &storedItems)

	n, anySecret := 0, false
	for same = true; dec.More(); n++ {
		var storedItem json.RawMessage
		if n < len(storedItems) {
			storedItem = storedItems[n]
		}

		hasSecret := false
		itemSame, err := unmaskValue(dec, storedItem, func(start, end int64, value json.RawMessage) {
			hasSecret = true
			found(start, end, value)
		})
		if err != nil {
			return false, err
		}
		if hasSecret && !itemSame {
			return false, fmt.Errorf("cannot keep the secret shown as %s because other parts of list item %d have changed; send the actual value", masked, n+1)
		}
		same, anySecret = same && itemSame, anySecret || hasSecret
	}
	if anySecret && n != len(storedItems) { // an element may have been removed from the middle
		return false, fmt.Errorf("cannot keep the secret shown as %s because the list length changed from %d to %d; send the actual value", masked, len(storedItems), n)
	}
	return same && n == len(storedItems), nil
}

// unmaskSteps replaces redacted secrets in the workflow steps that a client sent with
// the stored values. Steps are paired by name and task, so the client may reorder them.
func unmaskSteps(sent, stored json.RawMessage) (json.RawMessage, error) {
	steps, prev := parseSteps(sent), parseSteps(stored)
	if steps == nil {
		return sent, nil // the scheduler reports the error
	}
	for i, s := range steps {
		var original Fields
		for _, old := range prev {
			if old.text("name") == s.text("name") && old.text("task") == s.text("task") {
				original = old
			}
		}
		for name, value := range s {
			restored, err := unmask(value, original[name])
			if err != nil {
				return nil, fmt.Errorf("step %d: %w", i+1, err)
			}
			s[name] = restored
		}
	}
	return encodeJSON(steps)
}

func sameScalar(token json.Token, stored json.RawMessage) bool {
	dec := json.NewDecoder(bytes.NewReader(stored))
	dec.UseNumber()
	prev, err := dec.Token()
	return err == nil && prev == token
}
