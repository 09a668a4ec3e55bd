package exec

import (
	"bytes"
	"context"
	"log/slog"
	"maps"
	"strings"
	"unicode/utf8"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/worker"
)

const (
	maxLine = 16 << 10 // bytes; longer lines are split, with lookahead for secrets
	maxTail = 4 << 10  // trailing bytes retained per stream
)

// An outputWriter splits a program's output into lines and redacts secrets.
type outputWriter struct {
	secrets *redactor
	onLine  func(line string) // receives lines without the newline
	line    []byte            // incomplete line, after any lines that may start a wrapped secret
	tail    []byte

	exact *outputWriter // if set, keeps a tail with the values of [Program].MaskEnv
}

// Write logs complete lines. It never blocks or fails, so it cannot stall the program.
func (s *outputWriter) Write(p []byte) (int, error) {
	if s.exact != nil {
		_, _ = s.exact.Write(p)
	}

	n, limit := len(p), maxLine+s.secrets.longest
	for len(p) > 0 {
		end := bytes.IndexByte(p, '\n')
		if end >= 0 && len(s.line)+end <= limit {
			s.line, p = append(s.line, p[:end+1]...), p[end+1:]
			if !s.secrets.wrapped.mayContinue(s.line[:len(s.line)-1], s.secrets.longest) {
				s.emit(s.line)
				s.line = s.line[:0]
			}
			continue
		}
		take := min(len(p), limit+1-len(s.line))
		s.line, p = append(s.line, p[:take]...), p[take:]
		if len(s.line) > limit {
			s.split()
		}
	}
	return n, nil
}

// split logs the first part of a line that is too long to buffer. It holds back the
// end of the line, so that a secret that has only partly arrived can still be redacted.
func (s *outputWriter) split() {
	clean := s.secrets.redact(string(s.line))
	end := max(len(clean)-max(s.secrets.longest, 1), 0)
	for range utf8.UTFMax - 1 { // bounded, because binary output may have no rune start
		if end > 0 && !utf8.RuneStart(clean[end]) {
			end--
		}
	}
	if i := strings.LastIndexByte(clean[:end], '\n'); i >= 0 {
		end = i + 1 // keep buffered lines whole
	}
	if end > 0 {
		s.emit([]byte(clean[:end]))
	}
	s.line = append(s.line[:0], clean[end:]...)
}

func (s *outputWriter) close() {
	if len(s.line) > 0 {
		s.emit(s.line)
		s.line = nil
	}
}

func (s *outputWriter) emit(text []byte) {
	clean := strings.ToValidUTF8(s.secrets.redact(string(text)), "?")
	for line := range strings.Lines(clean) {
		s.onLine(strings.TrimSuffix(line, "\n"))
	}

	s.tail = append(s.tail, clean...)
	if len(s.tail) > 2*maxTail { // amortize the copy
		s.tail = append(s.tail[:0], s.tail[len(s.tail)-maxTail:]...)
	}
}

func (s *outputWriter) last() string {
	tail := s.tail[max(len(s.tail)-maxTail, 0):]
	for len(tail) > 0 && !utf8.RuneStart(tail[0]) {
		tail = tail[1:]
	}
	return string(tail)
}

// exit returns the result of a program that wrote its standard output to s, which is closed.
func (s *outputWriter) exit(code int) Exit {
	exit := Exit{Code: code, Output: s.last()}
	if s.exact == nil {
		return exit
	}
	s.exact.close()
	if output := s.exact.last(); output != exit.Output {
		exit.Output, exit.MaskedOutput = output, exit.Output
	}
	return exit
}

func logger(ctx context.Context) *slog.Logger { return scheduler.Current(ctx).Logger() }

func (p *Program) newOutputWriters(ctx context.Context, secrets map[string]string) (out, errs *outputWriter) {
	hidden := maps.Clone(secrets)
	for _, name := range p.MaskEnv {
		hidden[name] = p.Env[name]
	}

	r := newRedactor(hidden)
	to := func(source string) func(line string) {
		return func(line string) { worker.Current(ctx).Say(source, line) }
	}
	out = &outputWriter{secrets: r, onLine: to("stdout")}
	if len(p.MaskEnv) > 0 {
		out.exact = &outputWriter{secrets: newRedactor(secrets), onLine: func(string) {}}
	}
	return out, &outputWriter{secrets: r, onLine: to("stderr")}
}
