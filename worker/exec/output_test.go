package exec

import (
	"encoding/base64"
	"fmt"
	"slices"
	"strings"
	"testing"
)

type lineRecorder []string

func (r *lineRecorder) add(line string) { *r = append(*r, line) }

func TestOutputWriter_RedactsAcrossWrites(t *testing.T) {
	secrets := newRedactor(map[string]string{
		"PASSWORD": "correct horse",
		"KEY":      "-----BEGIN KEY-----\nMIIEvQIBADAN\nab\n-----END KEY-----\n",
		"PIN":      "1234", // too short
	})
	text := "a correct horse b\nMIIEvQIBADAN 1234\nab correct+horse\n" + strings.Repeat("x", maxLine+5) + "correct horse" + strings.Repeat("y", 2*maxLine) + "\nend"
	want := "a *** b|*** 1234|ab ***|" + strings.Repeat("x", maxLine+5) + "***" + strings.Repeat("y", 2*maxLine) + "|end"

	for _, size := range []int{1, 2, 7, 1000, maxLine, len(text)} {
		t.Run(fmt.Sprint(size), func(t *testing.T) {
			lines := new(lineRecorder)
			s := &outputWriter{secrets: secrets, onLine: lines.add}
			for rest := text; rest != ""; {
				n := min(size, len(rest))
				if wrote, err := s.Write([]byte(rest[:n])); wrote != n || err != nil {
					t.Fatalf("wrote %d of %d: %v", wrote, n, err)
				}
				rest = rest[n:]
			}
			s.close()

			for _, line := range *lines {
				if len(line) > maxLine+secrets.longest+1 {
					t.Errorf("line too long: %d bytes", len(line))
				}
			}
			// Reassemble the split line.
			short := strings.Join((*lines)[:3], "|") + "|"
			long := strings.Join((*lines)[3:len(*lines)-1], "") + "|" + (*lines)[len(*lines)-1]
			if got := short + long; got != want {
				t.Errorf("got %d bytes, want %d: %.60q … %.20q", len(got), len(want), got, got[len(got)-20:])
			}
		})
	}
}

// JSON encoders differ in which characters they escape.
func TestRedactor_HandlesJSONVariants(t *testing.T) {
	r := newRedactor(map[string]string{"KEY": `wJal/K7"MD<E&NG\u003c`})
	for language, text := range map[string]string{
		"Go":         `wJal/K7\"MD\u003cE\u0026NG\\u003c`,
		"JavaScript": `wJal/K7\"MD<E&NG\\u003c`,
		"PHP":        `wJal\/K7\"MD<E&NG\\u003c`,
	} {
		if got := r.redact(`{"key":"` + text + `"}`); got != `{"key":"***"}` {
			t.Errorf("%s: got %s", language, got)
		}
	}
}

func TestOutputWriter_SplitsBinaryOutput(t *testing.T) {
	for name, secrets := range map[string]map[string]string{"with secrets": {"KEY": "correct horse"}, "without": nil} {
		t.Run(name, func(t *testing.T) {
			lines := new(lineRecorder)
			s := &outputWriter{secrets: newRedactor(secrets), onLine: lines.add}
			binary := strings.Repeat("\x80", 3*maxLine) // continuation bytes only
			if n, err := s.Write([]byte(binary)); n != len(binary) || err != nil {
				t.Errorf("wrote %d of %d: %v", n, len(binary), err)
			}
			text := "\n" + strings.Repeat("é", 2*maxLine) + "x" + strings.Repeat("é", 2*maxLine)
			if n, err := s.Write([]byte(text)); n != len(text) || err != nil {
				t.Errorf("wrote %d of %d: %v", n, len(text), err)
			}
			s.close()
			if all := strings.Join(*lines, ""); strings.Count(all, "é") != 4*maxLine {
				t.Errorf("wrote %d runes, got %d", 4*maxLine, strings.Count(all, "é"))
			}
		})
	}
}

func TestOutputWriter_RetainsTail(t *testing.T) {
	s := &outputWriter{secrets: newRedactor(nil), onLine: new(lineRecorder).add}
	for i := range 10_000 {
		fmt.Fprintf(s, "line %d é\n", i)
	}
	last := s.last()
	if len(last) > maxTail || len(last) < maxTail-4 || !strings.HasSuffix(last, "line 9998 é\nline 9999 é\n") {
		t.Errorf("got %d bytes, %.20q … %q", len(last), last, last[len(last)-20:])
	}
}

// wrapBase64 encodes text with a separator after every width characters.
func wrapBase64(text string, width int, separator string) string {
	var out strings.Builder
	for line := range slices.Chunk(base64.StdEncoding.AppendEncode(nil, []byte(text)), width) {
		out.WriteString(string(line) + separator)
	}
	return out.String()
}

func TestOutputWriter_RedactsWrappedBase64(t *testing.T) {
	for name, secret := range map[string]string{
		"short":     "s3cr3t",
		"long":      strings.Repeat("correct horse battery staple?", 6),
		"multiline": "user: backup\npin:\n1234\npassword: correct horse",
	} {
		t.Run(name, func(t *testing.T) {
			secrets := newRedactor(map[string]string{"KEY": secret})
			for _, separator := range []string{"\n", "\r\n", "\n    ", " ", `\n`} {
				for _, width := range []int{minWrapWidth, 64, 76} {
					for offset := range width {
						text := wrapBase64(strings.Repeat("\x00", offset)+secret, width, separator)
						s := &outputWriter{secrets: secrets, onLine: new(lineRecorder).add}
						for chunk := range slices.Chunk([]byte(text), 7) {
							fmt.Fprintf(s, "%s", chunk)
						}
						s.close()

						// Zero bytes encode as A. One character at each edge may remain.
						got := s.last()
						left := strings.NewReplacer(separator, "", "A", "", "=", "", "***", "").Replace(got)
						if len(left) > 2 || strings.Count(got, separator) != strings.Count(text, separator) {
							t.Fatalf("%q was redacted to %q", text, got)
						}
					}
				}
			}
		})
	}
}

func TestOutputWriter_BuffersOnlyPossibleSecrets(t *testing.T) {
	var got lineRecorder
	s := &outputWriter{secrets: newRedactor(map[string]string{"KEY": "s3cr3t"}), onLine: got.add} // czNjcjN0
	want := lineRecorder{"starting rsync"}
	fmt.Fprintln(s, want[0])
	if !slices.Equal(got, want) {
		t.Fatalf("lines = %q, want %q", got, want)
	}

	// Every line is a near miss, so the buffer fills up repeatedly.
	for i := range 2000 {
		line := fmt.Sprintf("%030dczNj", i)
		want = append(want, line)
		fmt.Fprintln(s, line)
	}
	if len(s.line) > 2*maxLine {
		t.Errorf("buffered %d bytes, want at most %d", len(s.line), 2*maxLine)
	}
	s.close()
	if !slices.Equal(got, want) {
		t.Errorf("got %d lines, want %d unchanged lines", len(got), len(want))
	}
}
