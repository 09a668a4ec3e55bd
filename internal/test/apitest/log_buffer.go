package apitest

import (
	"log/slog"
	"strings"
	"sync"

	"github.com/escapement-go/scheduler"
)

// A LogBuffer captures log output. It is safe for concurrent use.
type LogBuffer struct {
	mu   sync.Mutex // guards text
	text strings.Builder
}

// Capture returns an option that logs records at or above level to b.
func (b *LogBuffer) Capture(level slog.Level) scheduler.Option {
	return scheduler.WithLogger(slog.New(slog.NewTextHandler(b, &slog.HandlerOptions{Level: level})))
}

func (b *LogBuffer) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.text.Write(p)
}

func (b *LogBuffer) String() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.text.String()
}

// CountLines returns the number of lines that contain text.
func (b *LogBuffer) CountLines(text string) (n int) {
	for line := range strings.Lines(b.String()) {
		if strings.Contains(line, text) {
			n++
		}
	}
	return n
}

// Reset discards the captured output.
func (b *LogBuffer) Reset() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.text.Reset()
}
