package exec

import (
	"fmt"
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
