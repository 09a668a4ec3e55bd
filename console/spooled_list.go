package console

import (
	"bytes"
	"cmp"
	"compress/flate"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io"
)

// A spooledList is a list in a response that is too long to hold as values or as plain JSON.
// It is held compressed instead. Unlike a stream, the response is
// complete before it is sent, so it has an ETag, and a failure has a status.
type spooledList struct {
	field      string // the JSON name of the field that it replaces
	compressed bytes.Buffer
	compressor *flate.Writer
	item       bytes.Buffer
	encoder    *json.Encoder // writes to item
	err        error         // the first failure
}

// spool returns an empty list that replaces a field of the handler's output. It lifts the request
// timeout, which does not apply to the encoding of other responses either.
func (q *apiRequest) spool(field string) *spooledList {
	q.http = q.http.WithContext(q.untimed.Context())

	l := &spooledList{field: field}
	l.compressor, l.err = flate.NewWriter(&l.compressed, flate.BestSpeed)
	l.encoder = json.NewEncoder(&l.item)
	l.encoder.SetEscapeHTML(false)
	q.spooled = append(q.spooled, l)
	return l
}

// add appends an item, without retaining it. An error fails the response.
func (l *spooledList) add(item any) {
	if l.err = cmp.Or(l.err, l.encoder.Encode(item)); l.err == nil {
		_, l.err = l.compressor.Write(bytes.TrimSuffix(l.item.Bytes(), []byte("\n")))
	}
	l.item.Reset()
	l.item.WriteByte(',')
}

// A responseBody is an encoded JSON document.
type responseBody struct {
	lists []*spooledList // its first fields
	rest  []byte
}

// encodeBody encodes out, of which lists replace some fields.
func encodeBody(out any, lists []*spooledList) (responseBody, error) {
	data, err := encodeJSON(out)
	if err != nil || len(lists) == 0 {
		return responseBody{rest: data}, err
	}

	var fields map[string]json.RawMessage
	err = json.Unmarshal(data, &fields)
	for _, l := range lists {
		delete(fields, l.field)
		err = cmp.Or(err, l.err, l.compressor.Close())
	}
	if err != nil {
		return responseBody{}, err
	}
	if len(fields) == 0 {
		return responseBody{lists, []byte("}\n")}, nil
	}
	if data, err = encodeJSON(fields); err == nil {
		data[0] = ',' // the first list opens the object
	}
	return responseBody{lists, data}, err
}

func (b responseBody) hash() []byte {
	h := sha256.New()
	for _, l := range b.lists {
		h.Write(l.compressed.Bytes())
	}
	h.Write(b.rest)
	return h.Sum(nil)
}

func (b responseBody) write(w io.Writer) error {
	opening := '{'
	for _, l := range b.lists {
		name := bytes.NewReader(fmt.Appendf(nil, "%c%q:[", opening, l.field))
		if _, err := io.Copy(w, io.MultiReader(name, flate.NewReader(&l.compressed), bytes.NewBufferString("]"))); err != nil {
			return err
		}
		opening = ','
	}
	_, err := w.Write(b.rest)
	return err
}
