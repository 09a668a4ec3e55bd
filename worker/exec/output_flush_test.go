package exec

import (
	"encoding/base64"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler/internal/runlog"
)

// writeSlowly lets the writer flush after each part, and returns its lines and its tail.
func writeSlowly(secrets *redactor, parts ...string) (lines lineRecorder, tail string) {
	s := &outputWriter{secrets: secrets, onLine: lines.add}
	s.flushUnfinished()
	for _, part := range parts {
		_, _ = s.Write([]byte(part))
		time.Sleep(runlog.FlushDelay + time.Second)
	}
	s.close()
	return lines, s.last()
}

func TestOutputWriter_FlushesUnfinishedLine(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		secrets := newRedactor(map[string]string{"KEY": "tangerine-submarine"})
		for _, c := range []struct{ parts, want []string }{
			{[]string{"1/2:", "\n\n2/2:", "\r\n"}, []string{"1/2:", "", "2/2:"}},
			{[]string{"using tangerine-", "submarine now\n"}, []string{"using ", "*** now"}},
			{[]string{"using tangerine-submarine", "!"}, []string{"using ***", "!"}},
			{[]string{"a tangerine", " tree\n"}, []string{"a ", "tangerine tree"}},
			{[]string{"1 \xe2\x82", "\xac\n"}, []string{"1 ", "€"}},
		} {
			if got, _ := writeSlowly(secrets, c.parts...); !slices.Equal(got, c.want) {
				t.Errorf("%q: got lines %q, want %q", c.parts, got, c.want)
			}
		}
	})
}

// Wherever a program stalls, a flush must not reveal a secret in the log or the result.
func TestLongOutputWriter_FlushRevealsNoSecret(t *testing.T) {
	const password = `pa"ss/wörd&pa"ss-0123456789`
	secrets := newRedactor(map[string]string{"A": password, "B": "abcabc", "C": "bcabcd-x", "D": "nnnnnn\nsecond line"})
	encoded := base64.StdEncoding.EncodeToString([]byte("a-long-user-name-in-front:" + password))
	wrap := func(width int, separator string) (text string) {
		for part := range slices.Chunk([]byte(encoded), width) {
			text += string(part) + separator
		}
		return text + "end\n"
	}

	synctest.Test(t, func(t *testing.T) {
		for _, text := range []string{
			"ü " + strings.Join(escapedForms(password), " ") + "\n", "xabcabcabcd-x abcabcd-x \\nnnnnn\nsecond line\n",
			encoded + "\n", wrap(16, "\n"), wrap(19, "\r\n"), wrap(36, "\n  "), wrap(20, `\n`), wrap(7, " "),
		} {
			wantLines, wantTail := writeSlowly(secrets, text)
			stalls := [][]string{make([]string, len(text))}
			for i := range len(text) {
				stalls[0][i] = text[i : i+1]
				stalls = append(stalls, []string{text[:i], text[i:]})
			}

			for _, parts := range stalls {
				lines, tail := writeSlowly(secrets, parts...)
				joined := func(lines []string) string { return strings.ReplaceAll(strings.Join(lines, ""), "\r", "") }
				if joined(lines) != joined(wantLines) || tail != wantTail {
					t.Errorf("%q: got lines %q and tail %q, want %q and %q", parts, lines, tail, wantLines, wantTail)
				}
			}
		}
	})
}
