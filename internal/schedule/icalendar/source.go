package icalendar

import (
	"bytes"
	"compress/gzip"
	"encoding/base64"
	"io"
	"slices"
	"unicode/utf8"
)

const sourceProperty = "X-ESCAPEMENT-SOURCE:"

// AttachSource returns data, the output of [Import], with a compressed copy of the
// original file embedded. Every scheduler version still reads the same events from it.
// If file is empty, is not UTF-8 or does not fit in [MaxStored] bytes, data is unchanged.
func AttachSource(data, file []byte) []byte {
	if len(file) == 0 || len(file) > MaxStored || !utf8.Valid(file) {
		return data
	}
	var compressed bytes.Buffer
	w := gzip.NewWriter(&compressed)
	_, _ = w.Write(file) // writing to a buffer cannot fail
	_ = w.Close()

	line := base64.StdEncoding.AppendEncode([]byte(sourceProperty), compressed.Bytes())
	if all := slices.Concat(bytes.TrimSuffix(data, []byte(footer)), line, []byte("\n"+footer)); len(all) <= MaxStored {
		return all
	}
	return data
}

// Source returns the file that [AttachSource] added to data, or else data itself.
func Source(data []byte) []byte {
	_, encoded, found := bytes.Cut(bytes.TrimSuffix(data, []byte(footer)), []byte("\n"+sourceProperty))
	if !found {
		return data
	}
	r, err := gzip.NewReader(base64.NewDecoder(base64.StdEncoding, bytes.NewReader(encoded)))
	if err != nil {
		return data
	}
	file, err := io.ReadAll(io.LimitReader(r, MaxStored))
	if err != nil {
		return data
	}
	return file
}
