package site

import (
	"context"
	"fmt"
	"slices"

	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/internal/runlog"
	"github.com/escapement-go/scheduler/store"
)

// Limits on the part of a copy's log that the hub receives.
const (
	maxLogBytes = 64 << 10
	maxLogLines = 4096
)

// lineOverhead is the approximate encoded size of a line without its text, in bytes.
const lineOverhead = 32

// sendLogs uploads the logs of finished copies, concurrently with their reports.
func (c *connection) sendLogs(ctx context.Context) error {
	send := func(ctx context.Context, chunks []runlog.Chunk) error {
		return c.Transport.SendLogs(ctx, slices.DeleteFunc(chunks, func(c runlog.Chunk) bool { return len(c.Lines) == 0 }))
	}
	done := func(o *outcome) {
		c.logBacklog.Add(-1)
		close(o.logged)
		c.acknowledge(o)
	}

	var sizer uploadSizer
	return c.unlogged.consume(ctx, func(ctx context.Context, batch []*outcome) error {
		if err := upload(ctx, &sizer, batch, c.logReader(ctx, batch), send, done); err != nil {
			return fmt.Errorf("send run logs: %w", err)
		}
		return nil
	})
}

// logReader returns a function that returns the log of an outcome in batch, and its size.
func (c *connection) logReader(ctx context.Context, batch []*outcome) func(*outcome) (runlog.Chunk, int) {
	var copies []store.RunID
	for _, o := range batch {
		if o.run != nil {
			copies = append(copies, o.run.ID)
		}
	}
	nodes := c.Node.LocateLogs(ctx, copies)

	return func(o *outcome) (chunk runlog.Chunk, size int) {
		chunk = runlog.Chunk{Run: o.lease.Run, Fence: o.lease.Fence, Attempt: int(o.lease.Attempt)}
		if o.run != nil && nodes[o.run.ID] != nil {
			chunk.Lines = c.logTail(ctx, o.run.ID, nodes[o.run.ID])
		}
		for _, line := range chunk.Lines {
			size += len(line.Text) + lineOverhead
		}
		return chunk, size
	}
}

// logTail returns the last lines of a copy's attempts, numbered as those of one attempt.
func (c *connection) logTail(ctx context.Context, id store.RunID, nodes []string) (lines []runlog.Line) {
	size, number := 0, int64(0)
	for line, err := range c.Node.Logs(ctx, id, node.LogFilter{Last: maxLogLines, Nodes: nodes}) {
		if err != nil { // an unreadable log must not withhold the outcome
			break
		}
		number = max(number+1, line.Number)
		line.Number = number
		line.Time = c.hubTime(line.Time)
		lines = append(lines, line.Line)
		size += len(line.Text)
		for size > maxLogBytes {
			size -= len(lines[0].Text)
			lines = lines[1:]
		}
	}
	return lines
}
