package store

import (
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"strings"

	"github.com/cespare/xxhash/v2"
)

// A Cause groups runs that fail in the same way. It hashes the task and the error's
// first line, ignoring numbers, quoted text and addresses. Zero means no cause.
type Cause uint64

// CauseOf returns the hash that groups a task's similar errors. It is stable across
// nodes and releases, because it is persisted.
func CauseOf(task, err string) Cause {
	if err == "" {
		return 0
	}
	h := xxhash.New()
	_, _ = h.WriteString(task)
	_, _ = h.Write([]byte{0})
	_, _ = h.Write(appendNormalized(nil, err))
	return Cause(max(h.Sum64(), 1))
}

// Cause returns the error fingerprint of a failed or retrying run. It is 0 for all
// other runs, including those that succeeded after a failure.
func (r *Run) Cause() Cause {
	if !r.hasCause() {
		return 0
	}
	return CauseOf(r.Spec.Task, r.More.Error)
}

// hasCause reports whether the run failed or is retrying after an error. It is
// false for a canceled run, even while its cleanup steps are still executing.
func (r *Run) hasCause() bool {
	end := r.Becomes()
	return r.More != nil && r.More.Error != "" && (!end.Final() || end == Failed)
}

// String returns 16 hexadecimal digits, "" for no cause.
func (c Cause) String() string {
	if c == 0 {
		return ""
	}
	return fmt.Sprintf("%016x", uint64(c))
}

// ParseCause parses the output of [Cause.String].
func ParseCause(s string) (Cause, error) {
	if s == "" {
		return 0, nil
	}
	b, err := hex.DecodeString(s)
	if err != nil || len(b) != 8 {
		return 0, fmt.Errorf("failure cause ID %.40q must be 16 hexadecimal digits: %w", s, ErrInvalid)
	}
	return Cause(binary.BigEndian.Uint64(b)), nil
}

// maxCauseBytes is how many bytes of an error's first line are hashed.
const maxCauseBytes = 300

// appendNormalized appends an error's first line, with quoted text and run-specific
// words replaced by "#".
func appendNormalized(b []byte, err string) []byte {
	line, _, _ := strings.Cut(err, "\n")
	line = line[:min(len(line), maxCauseBytes)]
	for len(line) > 0 {
		if n := quotedLen(line); n > 0 {
			b, line = append(b, '#'), line[n:]
			continue
		}

		n := 0
		for n < len(line) && !isSeparator(line[n]) {
			n++
		}
		if n == 0 {
			b, line = append(b, line[0]), line[1:]
			continue
		}

		if word := line[:n]; isVariable(word) {
			b = append(b, '#')
		} else {
			b = append(b, word...)
		}
		line = line[n:]
	}
	return b
}

// quotedLen returns the length of the quoted string at the start of line, or 0.
func quotedLen(line string) int {
	quote := line[0]
	if quote != '"' && quote != '\'' && quote != '`' {
		return 0
	}
	for i := 1; i < len(line); i++ {
		switch {
		case line[i] == '\\' && quote == '"':
			i++
		case line[i] == quote:
			return i + 1
		}
	}
	return 0
}

// isSeparator reports whether c separates words. Apostrophes, colons and dots do
// not, so an address is one word.
func isSeparator(c byte) bool { return strings.IndexByte(" \t,;=(){}<>|\"`", c) >= 0 }

// minHex is the minimum length at which a word like "deadbeef" is treated as a hex ID.
const minHex = 8

// isVariable reports whether a word looks like a number, ID, URL or address.
func isVariable(word string) bool {
	hexadecimal := true
	for i := range len(word) {
		c := word[i]
		if '0' <= c && c <= '9' {
			return true
		}
		hexadecimal = hexadecimal && ('a' <= c|0x20 && c|0x20 <= 'f' || c == '-')
	}
	return hexadecimal && len(word) >= minHex || strings.Contains(word, "://") || strings.Contains(word, "@")
}
