// Package textparse parses user-supplied text encodings, times and durations. It
// accepts common unambiguous spellings, and its errors suggest a correction.
package textparse

import (
	"bytes"
	"errors"
	"fmt"
	"unicode/utf16"
	"unicode/utf8"
)

// UTF8 converts data to UTF-8 without a byte order mark. data must be UTF-8, or
// UTF-16 with a byte order mark. On an error, the result is the text that precedes
// the invalid character. The result may share memory with data.
func UTF8(data []byte) ([]byte, error) {
	switch {
	case bytes.HasPrefix(data, []byte("\xff\xfe\x00\x00")), bytes.HasPrefix(data, []byte("\x00\x00\xfe\xff")):
		return nil, errors.New("UTF-32 is not supported: save the text as UTF-8")
	case bytes.HasPrefix(data, []byte("\xff\xfe")):
		return decodeUTF16(data[2:], 1)
	case bytes.HasPrefix(data, []byte("\xfe\xff")):
		return decodeUTF16(data[2:], 0)
	}

	data = bytes.TrimPrefix(data, []byte("\ufeff"))
	for i := 0; i < len(data); {
		r, size := utf8.DecodeRune(data[i:])
		switch {
		case r == 0:
			return data[:i], errors.New("NUL byte, as in UTF-16 or binary data: save the text as UTF-8")
		case r == utf8.RuneError && size == 1:
			return data[:i], fmt.Errorf("invalid byte %#x: save the text as UTF-8", data[i])
		}
		i += size
	}
	return data, nil
}

// decodeUTF16 converts UTF-16 to UTF-8. high is 0 for big-endian data and 1 for
// little-endian. Unlike [utf16.Decode], it rejects unpaired surrogates.
func decodeUTF16(data []byte, high int) ([]byte, error) {
	unit := func(i int) rune { return rune(data[i+high])<<8 | rune(data[i+1-high]) }
	text := make([]byte, 0, len(data)/2)
	for len(data) >= 2 {
		r, size := unit(0), 2
		if utf16.IsSurrogate(r) {
			if len(data) < 4 {
				break
			}
			if r, size = utf16.DecodeRune(r, unit(2)), 4; r == utf8.RuneError {
				break
			}
		}
		text, data = utf8.AppendRune(text, r), data[size:]
	}
	if len(data) > 0 {
		return text, errors.New("invalid or truncated UTF-16: save the text as UTF-8")
	}
	return text, nil
}
