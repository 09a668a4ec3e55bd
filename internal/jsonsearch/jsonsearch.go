// Package jsonsearch finds text in JSON payloads, whichever encoder wrote them.
package jsonsearch

import (
	"bytes"
	"encoding/hex"
	"strings"
	"unicode/utf16"
	"unicode/utf8"
)

// Contains reports whether data contains text, either verbatim or as quoted, which is text
// as Go escapes it in a JSON string.
//
// It searches data as it is stored, and as Go would spell its escapes. Quotes and backslashes
// thus stay escaped, so that `"12"` does not match the string `"12\" vinyl"`.
func Contains(data []byte, text string, quoted []byte) bool {
	if bytes.Contains(data, []byte(text)) {
		return true
	}
	if bytes.IndexByte(data, '\\') < 0 { // every other spelling has an escape
		return false
	}
	if containsQuoted(data, text, quoted) {
		return true
	}

	var buf [512]byte
	respelled, changed := respell(buf[:0], data)
	return changed && (bytes.Contains(respelled, []byte(text)) || containsQuoted(respelled, text, quoted))
}

func containsQuoted(data []byte, text string, quoted []byte) bool {
	if len(quoted) == 0 || string(quoted) == text {
		return false
	}
	if bytes.Contains(data, quoted) {
		return true
	}
	return bytes.Contains(quoted, []byte(`\u00`)) && bytes.Contains(data, []byte(unescapeHTML.Replace(string(quoted))))
}

// unescapeHTML reverts the HTML escapes that Go's JSON encoder adds. Encoders in other languages do
// not add them.
var unescapeHTML = strings.NewReplacer(`\u003c`, "<", `\u003e`, ">", `\u0026`, "&", `\\`, `\\`)

// respell appends data to out, with each escape replaced by Go's spelling of its character.
// If that changes nothing, it copies nothing and returns false.
func respell(out, data []byte) (_ []byte, changed bool) {
	copied := 0
	for at := 0; at < len(data); {
		next := bytes.IndexByte(data[at:], '\\')
		if next < 0 {
			break
		}
		at += next

		r, size := decodeEscape(data[at:])
		if size == 0 {
			at += 2 // the second character may be a backslash, which starts no escape
			continue
		}
		var buf [unicodeEscapeLen]byte
		if spelling := appendSpelling(buf[:0], r); !bytes.Equal(spelling, data[at:at+size]) {
			out = append(append(out, data[copied:at]...), spelling...)
			copied = at + size
		}
		at += size
	}

	if copied == 0 {
		return out, false
	}
	return append(out, data[copied:]...), true
}

const unicodeEscapeLen = len(`\u0000`)

// decodeEscape returns the character and the length of the `\/` or `\u` escape at the start
// of data, or a length of 0. All encoders agree on the other escapes.
func decodeEscape(data []byte) (r rune, size int) {
	if bytes.HasPrefix(data, []byte(`\/`)) {
		return '/', 2
	}
	r, ok := decodeUnit(data)
	if !ok {
		return 0, 0
	}
	if !utf16.IsSurrogate(r) {
		return r, unicodeEscapeLen
	}

	low, _ := decodeUnit(data[unicodeEscapeLen:])
	if r = utf16.DecodeRune(r, low); r == utf8.RuneError {
		return 0, 0
	}
	return r, 2 * unicodeEscapeLen
}

// decodeUnit returns the UTF-16 code unit of the `\u` escape at the start of data.
func decodeUnit(data []byte) (_ rune, ok bool) {
	if len(data) < unicodeEscapeLen || data[0] != '\\' || data[1] != 'u' {
		return 0, false
	}
	var unit [2]byte
	if _, err := hex.Decode(unit[:], data[2:unicodeEscapeLen]); err != nil {
		return 0, false
	}
	return rune(unit[0])<<8 | rune(unit[1]), true
}

// appendSpelling appends r as encoding/json writes it in a string.
func appendSpelling(out []byte, r rune) []byte {
	if i := strings.IndexRune("\"\\\b\f\n\r\t", r); i >= 0 {
		return append(out, '\\', `"\bfnrt`[i])
	}
	if r < ' ' || r == '<' || r == '>' || r == '&' || r == '\u2028' || r == '\u2029' {
		return hex.AppendEncode(append(out, `\u`...), []byte{byte(r >> 8), byte(r)})
	}
	return utf8.AppendRune(out, r)
}
