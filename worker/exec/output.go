package exec

import (
	"bytes"
	"context"
	"log/slog"
	"strings"
	"unicode/utf8"

	"github.com/escapement-go/scheduler"

	"github.com/escapement-go/scheduler/worker"
)

const (
	maxLine = 16 << 10 // bytes; a longer line is split, a little later if there are secrets
	maxTail = 4 << 10  // bytes of a stream that are kept
)

// A stream is what a program writes to one of its outputs: cut into lines, without secrets.
type stream struct {
	secrets *redactor
	to      func(line string) // without its end
	line    []byte            // not complete
	tail    []byte
}

// Write takes everything, so that no program waits or fails for what it says.
func (s *stream) Write(p []byte) (int, error) {
	n, most := len(p), maxLine+s.secrets.longest
	for len(p) > 0 {
		end := bytes.IndexByte(p, '\n')
		if end >= 0 && len(s.line)+end <= most {
			s.line = append(s.line, p[:end]...)
			s.pass(s.line, "\n")
			s.line, p = s.line[:0], p[end+1:]
			continue
		}
		some := min(len(p), most+1-len(s.line))
		s.line, p = append(s.line, p[:some]...), p[some:]
		if len(s.line) > most {
			s.split()
		}
	}
	return n, nil
}

// split passes on the beginning of a line that is too long. Its end may have the beginning of a secret, and so it stays.
func (s *stream) split() {
	clean := s.secrets.text(string(s.line))
	end := max(len(clean)-max(s.secrets.longest, 1), 0)
	for range utf8.UTFMax - 1 { // no more: what is no text may have no beginning of a character at all
		if end > 0 && !utf8.RuneStart(clean[end]) {
			end--
		}
	}
	if end > 0 {
		s.pass([]byte(clean[:end]), "")
	}
	s.line = append(s.line[:0], clean[end:]...)
}

// close passes on a last line without an end.
func (s *stream) close() {
	if len(s.line) > 0 {
		s.pass(s.line, "")
		s.line = nil
	}
}

func (s *stream) pass(line []byte, end string) {
	clean := strings.ToValidUTF8(s.secrets.text(string(line)), "?")
	s.to(clean)

	s.tail = append(append(s.tail, clean...), end...)
	if len(s.tail) > 2*maxTail { // not at each line
		s.tail = append(s.tail[:0], s.tail[len(s.tail)-maxTail:]...)
	}
}

// last returns the end of what was written.
func (s *stream) last() string {
	tail := s.tail[max(len(s.tail)-maxTail, 0):]
	for len(tail) > 0 && !utf8.RuneStart(tail[0]) {
		tail = tail[1:]
	}
	return string(tail)
}

func logger(ctx context.Context) *slog.Logger { return scheduler.Current(ctx).Logger() }

// newStreams returns where a program's outputs go: without secrets, into the log of the run.
func newStreams(ctx context.Context, secrets map[string]string) (out, errs *stream) {
	r := newRedactor(secrets)
	to := func(source string) func(line string) {
		return func(line string) { worker.Current(ctx).Say(source, line) }
	}
	return &stream{secrets: r, to: to("stdout")}, &stream{secrets: r, to: to("stderr")}
}
