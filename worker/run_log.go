package worker

import (
	"context"
	"io"
	"log/slog"
	"strconv"
	"strings"
	"sync/atomic"
	"time"
	"unicode"

	"github.com/escapement-go/scheduler/internal/edition"
	"github.com/escapement-go/scheduler/internal/runlog"
)

type attemptLog struct {
	writer *runlog.Voice                     // nil if run logs are disabled
	output atomic.Pointer[runlog.LineWriter] // nil until Output is called
	host   hostLogLimiter
	copyTo atomic.Pointer[func(runlog.Line)]
}

func (s *attemptLog) write(line runlog.Line) {
	if s.writer != nil {
		s.writer.Say(line)
	}
	if copyTo := s.copyTo.Load(); copyTo != nil {
		(*copyTo)(line)
	}
}

func (x *Execution) openLog() *attemptLog {
	if s := x.log.Load(); s != nil {
		return s
	}
	s := new(attemptLog)
	if x.pool.cfg.Log != nil {
		s.writer = x.pool.cfg.Log.Voice(x.run.ID, x.fence, x.Attempt())
	}
	x.log.CompareAndSwap(nil, s)
	return x.log.Load()
}

func (x *Execution) copyLog(ctx context.Context, to *slog.Logger) {
	to = x.named(to)
	copyTo := func(line runlog.Line) {
		to.LogAttrs(ctx, line.Level, line.Text, slog.String(keySource, line.Source)) //nolint:sloglint // the line is the message
	}
	x.openLog().copyTo.Store(&copyTo)
}

// closeLog flushes a partial output line after the handler returned.
func (x *Execution) closeLog() {
	if s := x.log.Load(); s != nil {
		if output := s.output.Load(); output != nil {
			output.Close()
		}
		x.logDropped(s.host.takeDropped())
	}
}

// Output returns a writer that appends lines to the run log. It never blocks or fails.
func (x *Execution) Output() io.Writer {
	if x.pool.cfg.Log == nil {
		return io.Discard
	}
	s := x.openLog()
	if s.output.Load() == nil {
		output := runlog.NewLineWriter(func(line string) { x.Say(runlog.FromOutput, line) })
		if x.edition().Has(edition.UnfinishedLines) {
			output.FlushUnfinished()
		}
		s.output.CompareAndSwap(nil, output)
	}
	return s.output.Load()
}

// Say appends a line to the run log and logs it to Config.HandlerLogger at Debug level,
// within the limit of [Execution.Logger]. source names the line's origin, such as "stdout".
func (x *Execution) Say(source, line string) {
	x.openLog().write(runlog.Line{Time: x.pool.now().wall, Source: source, Text: line})
	if to := x.pool.cfg.HandlerLogger; to.Enabled(x.pool.base, slog.LevelDebug) && x.admitRecord(len(line)) {
		x.named(to).LogAttrs(x.pool.runLogCtx, slog.LevelDebug, "output", slog.String(keySource, source), slog.String(keyText, line))
	}
}

// Logger returns the handler logger with the attributes run_id, task, attempt and
// fence (the lease's fencing token). Records at Info or above also go to the run
// log.
//
// Config.HandlerLogger receives about 1 MiB of an attempt's records at once, and 16 KiB
// per second after that. Config.Logger reports how many were left out.
func (x *Execution) Logger() *slog.Logger {
	return slog.New(&logHandler{x: x, to: x.namedHandler(x.pool.cfg.HandlerLogger)})
}

// typicalAttrBytes estimates the length of an attribute in a line of the run log.
const typicalAttrBytes = 24

type logHandler struct {
	x     *Execution
	to    slog.Handler
	attrs string // preformatted
	group string // key prefix, ending in a dot
}

func (h *logHandler) inRunLog(level slog.Level) bool {
	return level >= slog.LevelInfo && h.x.pool.cfg.Log != nil
}

func (h *logHandler) Enabled(ctx context.Context, level slog.Level) bool {
	return h.inRunLog(level) || h.to.Enabled(ctx, level)
}

func (h *logHandler) Handle(ctx context.Context, r slog.Record) error {
	text := new(strings.Builder)
	text.Grow(len(r.Message) + len(h.attrs) + r.NumAttrs()*typicalAttrBytes)
	text.WriteString(r.Message)
	text.WriteString(h.attrs)
	r.Attrs(func(a slog.Attr) bool {
		writeAttr(text, h.group, a)
		return true
	})

	if h.inRunLog(r.Level) {
		h.x.openLog().write(runlog.Line{Time: h.x.pool.now().wall, Source: runlog.FromLogger, Level: r.Level, Text: text.String()})
	}
	if !h.to.Enabled(ctx, r.Level) || !h.x.admitRecord(text.Len()) {
		return nil
	}
	return h.to.Handle(runlog.Mark(ctx), r)
}

func (h *logHandler) WithAttrs(attrs []slog.Attr) slog.Handler {
	text := new(strings.Builder)
	text.WriteString(h.attrs)
	for _, a := range attrs {
		writeAttr(text, h.group, a)
	}
	return &logHandler{h.x, h.to.WithAttrs(attrs), text.String(), h.group}
}

func (h *logHandler) WithGroup(name string) slog.Handler {
	if name == "" {
		return h
	}
	return &logHandler{h.x, h.to.WithGroup(name), h.attrs, h.group + name + "."}
}

func writeAttr(to *strings.Builder, group string, a slog.Attr) {
	value := a.Value.Resolve()
	switch {
	case a.Equal(slog.Attr{}):
		return
	case value.Kind() == slog.KindGroup:
		if a.Key != "" {
			group += a.Key + "."
		}
		for _, part := range value.Group() {
			writeAttr(to, group, part)
		}
		return
	}

	to.WriteByte(' ')
	to.WriteString(group)
	to.WriteString(a.Key)
	to.WriteByte('=')
	if value.Kind() == slog.KindInt64 { // needs neither an allocation nor quotes
		var digits [20]byte
		to.Write(strconv.AppendInt(digits[:0], value.Int64(), 10))
		return
	}

	text := value.String()
	if value.Kind() == slog.KindTime {
		text = value.Time().Format(time.RFC3339Nano)
	}
	if text == "" || strings.ContainsFunc(text, func(r rune) bool { return unicode.IsSpace(r) || r == '"' || r == '=' || !unicode.IsPrint(r) }) {
		text = strconv.Quote(text)
	}
	to.WriteString(text)
}
