package exec

import (
	"bytes"
	"context"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"sync"
	"unicode/utf8"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/edition"
	"github.com/escapement-go/scheduler/internal/runlog"
	"github.com/escapement-go/scheduler/internal/workerbridge"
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
	exact   *outputWriter     // if set, keeps a tail with the values of [Program].MaskEnv

	mu      sync.Mutex
	line    []byte // incomplete line, after any lines that may start a wrapped secret
	flushed []byte // the last bytes before line, if flush logged the start of that line
	tail    []byte
	timer   *runlog.FlushTimer // nil unless unfinished lines are flushed
}

// flushUnfinished makes s log a line that stays unfinished. Call it before the first write.
func (s *outputWriter) flushUnfinished() { s.timer = runlog.NewFlushTimer(&s.mu, s.flushLocked) }

// Write logs complete lines. It never blocks or fails, so it cannot stall the program.
func (s *outputWriter) Write(p []byte) (int, error) {
	if s.exact != nil {
		_, _ = s.exact.Write(p)
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	n, limit := len(p), maxLine+s.secrets.longest
	for len(p) > 0 {
		end := bytes.IndexByte(p, '\n')
		if end >= 0 && len(s.line)+end <= limit {
			s.line, p = append(s.line, p[:end+1]...), p[end+1:]
			if !s.mayWrapLocked() {
				s.emitLocked(s.line)
				s.line = s.line[:0]
			}
			continue
		}
		take := min(len(p), limit+1-len(s.line))
		s.line, p = append(s.line, p[:take]...), p[take:]
		if len(s.line) > limit {
			s.splitLocked()
		}
	}
	if len(s.line) > 0 {
		s.timer.Start()
	}
	return n, nil
}

// mayWrapLocked reports whether the line that has just ended may end inside a wrapped secret.
func (s *outputWriter) mayWrapLocked() bool {
	text := s.line[:len(s.line)-1]
	if len(s.flushed) > 0 {
		text = slices.Concat(s.flushed, text)
	}
	return s.secrets.wrapped.mayContinue(text, s.secrets.longest)
}

// flushLocked logs the buffered output, except for an end that may be the start of a
// secret or of a character.
func (s *outputWriter) flushLocked() {
	text := runlog.WholeRunes(s.line)
	text = text[:s.secrets.safeSplit(string(text))]
	if len(text) == 0 {
		return
	}

	logged := slices.Concat(s.flushed, text)
	logged = logged[bytes.LastIndexByte(logged, '\n')+1:]
	s.emitLocked(text)
	s.flushed = logged[max(len(logged)-minWrapWidth-len("\r"), 0):]
	s.line = append(s.line[:0], s.line[len(text):]...)
}

// splitLocked logs the first part of a line that is too long to buffer. It holds back the
// end of the line, so that a secret that has only partly arrived can still be redacted.
func (s *outputWriter) splitLocked() {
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
		s.emitLocked([]byte(clean[:end]))
	}
	s.line = append(s.line[:0], clean[end:]...)
}

func (s *outputWriter) close() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.line) > 0 {
		s.emitLocked(s.line)
		s.line = nil
	}
}

func (s *outputWriter) emitLocked(text []byte) {
	clean := strings.ToValidUTF8(s.secrets.redact(string(text)), "?")
	for line := range strings.Lines(clean) {
		endsFlushedLine := len(s.flushed) > 0 && (line == "\n" || line == "\r\n")
		if !endsFlushedLine {
			s.onLine(strings.TrimSuffix(line, "\n"))
		}
		s.flushed = nil
	}
	s.timer.Stop()

	s.tail = append(s.tail, clean...)
	if len(s.tail) > 2*maxTail { // amortize the copy
		s.tail = append(s.tail[:0], s.tail[len(s.tail)-maxTail:]...)
	}
}

func (s *outputWriter) last() string {
	s.mu.Lock()
	defer s.mu.Unlock()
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
	out, errs = &outputWriter{secrets: r, onLine: to("stdout")}, &outputWriter{secrets: r, onLine: to("stderr")}
	if workerbridge.Follows(worker.Current(ctx), edition.UnfinishedLines) {
		out.flushUnfinished()
		errs.flushUnfinished()
	}
	if len(p.MaskEnv) > 0 {
		out.exact = &outputWriter{secrets: newRedactor(secrets), onLine: func(string) {}}
	}
	return out, errs
}
