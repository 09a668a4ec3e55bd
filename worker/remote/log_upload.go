package remote

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/internal/runlog"
	"github.com/escapement-go/scheduler/internal/taskinfo"
	pb "github.com/escapement-go/scheduler/worker/remote/remotepb"
)

// maxLogBatch is the target size of a Logs response, in bytes. It is small enough to
// cross the slowest supported link before the client's keepalive timeout.
const maxLogBatch = 128 << 10

// sendLogs uploads run logs. After an error, the caller must pass the same chunks
// again, and sendLogs skips those that it already sent.
func (w *workerProcess) sendLogs(ctx context.Context, chunks []runlog.Chunk) error {
	for limit := maxUpload; w.chunksSent < len(chunks); {
		req := &pb.SayRequest{Session: w.session.Load(), Speeches: logBatch(chunks[w.chunksSent:], limit)}
		_, err := w.client.nodes.invoke(ctx, uploadTimeout(req), pb.Workers_Say_FullMethodName, req, new(pb.SayResponse))
		switch {
		case err == nil:
		case ctx.Err() != nil:
			return err
		case tooLarge(err) && len(req.Speeches) > 1:
			limit = proto.Size(req) / 2
			continue
		case !tooLarge(err) && (shouldFailOver(err) || overloaded(err) || transientFailure(err)):
			w.logLoop.Record(err)
			return err
		default: // retrying cannot help
			w.log.Warn("node rejected run logs", keyWorker, w.name, keyError, err)
		}
		w.logLoop.Record(nil)
		w.chunksSent += len(req.Speeches)
	}
	w.chunksSent = 0
	return nil
}

// logBatch converts chunks of run logs to protobuf messages for one upload. It takes
// chunks in order for as long as their total size fits in limit bytes. The first chunk
// is always included, even if it alone exceeds the limit.
func logBatch(chunks []runlog.Chunk, limit int) (batch []*pb.Speech) {
	for _, c := range chunks {
		chunk := &pb.Speech{Run: c.Run[:], Fence: c.Fence, Attempt: uint32(c.Attempt), Offset: c.Offset}
		for i := range c.Lines {
			chunk.Lines = append(chunk.Lines, lineToProto(&c.Lines[i]))
		}
		if limit -= proto.Size(chunk); limit < 0 && len(batch) > 0 {
			break
		}
		batch = append(batch, chunk)
	}
	return batch
}

// flushLogs uploads buffered logs for up to a second. It is called before reporting
// results, so that a finished run's log is complete.
func (w *workerProcess) flushLogs(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	_ = w.logs.Flush(ctx) // the remainder is sent later
}

// drainLogs uploads the remaining logs at shutdown, retrying briefly. The session
// must still be open, or nodes ignore them.
func (w *workerProcess) drainLogs(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, retireTimeout)
	defer cancel()
	for more := true; more; {
		more = w.logs.Flush(ctx) != nil && clock.Sleep(ctx, maxBackoff/10)
	}
}

// maxLogLine is the line length limit in bytes.
const maxLogLine = 16 << 10

var sources = []string{runlog.FromLogger, runlog.FromOutput, "stdout", "stderr", runlog.Gap, taskinfo.SourceCommand, taskinfo.SourceDescription}

func lineToProto(l *runlog.Line) *pb.Line {
	return &pb.Line{Number: l.Number, Time: l.Time, Source: l.Source, Level: int32(l.Level), Text: l.Text}
}

func lineFromProto(l *pb.Line) runlog.Line {
	return runlog.Line{Number: l.Number, Time: l.Time, Source: l.Source, Level: slog.Level(l.Level), Text: l.Text}
}

func (w workersServer) Say(ctx context.Context, q *pb.SayRequest) (*pb.SayResponse, error) {
	ses, err := w.admitWorker(ctx, q.Session)
	if errors.Is(err, scheduler.ErrNotFound) { // cannot be authorized, so drop the lines
		return new(pb.SayResponse), nil
	}
	if err != nil {
		return nil, statusOf(err)
	}

	var chunks []runlog.Chunk
	for _, s := range q.Speeches {
		if len(s.Lines) == 0 {
			continue
		}
		c := runlog.Chunk{Run: runID(s.Run), Fence: s.Fence, Attempt: int(s.Attempt), Offset: max(s.Offset, 0)}
		c.Lines = slices.Grow(c.Lines, len(s.Lines))
		for _, l := range s.Lines {
			line := lineFromProto(l)
			line.Text = strings.ToValidUTF8(line.Text[:min(len(line.Text), maxLogLine)], "")
			if !slices.Contains(sources, line.Source) { // readers expect a documented source
				line.Source = runlog.FromOutput
			}
			c.Lines = append(c.Lines, line)
		}
		chunks = append(chunks, c)
	}

	ctx, cancel := context.WithTimeout(ctx, serverTimeout)
	defer cancel()
	if err := w.node.AppendWorkerLogs(ctx, ses, chunks); err != nil {
		return nil, statusOf(err)
	}
	return new(pb.SayResponse), nil
}
