package cmdline

import (
	"io"
	"os"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/escapement-go/scheduler/internal/cli/exit"
	"github.com/escapement-go/scheduler/internal/textparse"
)

// MaxTextBytes limits input files, in case a device or database is passed by mistake.
const MaxTextBytes = 64 << 20

// ReadText returns the contents of a file, or of stdin for "-", as UTF-8.
func ReadText(path string, stdin io.Reader) ([]byte, error) {
	source := stdin
	if path != "-" {
		f, err := os.Open(path)
		if err != nil {
			return nil, err
		}
		defer f.Close() //nolint:errcheck // read-only
		source = f
	}

	data, err := io.ReadAll(io.LimitReader(source, MaxTextBytes+1))
	if err != nil {
		return nil, err
	}
	if len(data) > MaxTextBytes {
		return nil, exit.Errorf(exit.Usage, "%s is larger than %d MiB", path, MaxTextBytes>>20)
	}
	if data, err = textparse.UTF8(data); err != nil {
		return nil, exit.Errorf(exit.Usage, "%s:%d: %w", path, strings.Count(string(data), "\n")+1, err)
	}
	return data, nil
}

// IsControl reports whether r could control a terminal or reorder its text.
func IsControl(r rune) bool {
	return unicode.In(r, unicode.Cc, unicode.Bidi_Control, unicode.Zl, unicode.Zp)
}

// EscapeControls replaces control characters and invalid UTF-8 with Go escape sequences.
func EscapeControls(text string) string {
	var b strings.Builder
	for text != "" {
		r, size := utf8.DecodeRuneInString(text)
		char := text[:size]
		if IsControl(r) || r == utf8.RuneError && size == 1 {
			char = strings.Trim(strconv.QuoteToASCII(char), `"`)
		}
		b.WriteString(char)
		text = text[size:]
	}
	return b.String()
}
