package remote

import (
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"math"
	"sync"
	"time"

	"google.golang.org/grpc"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/internal/runlog"
	"github.com/escapement-go/scheduler/internal/taskinfo"
	"github.com/escapement-go/scheduler/internal/workflow"
	pb "github.com/escapement-go/scheduler/worker/remote/remotepb"
)

const (
	maxTails     = 64               // concurrently followed logs per node
	logBuffer    = 256              // lines buffered per stream
	logKeepalive = 10 * time.Second // interval between empty responses
)

// Logs yields a run's log lines; see [scheduler.Scheduler.Logs]. If the node fails,
// it resumes at the same position on another.
func (c *Client) Logs(ctx context.Context, id scheduler.RunID, f scheduler.LogFilter) iter.Seq2[scheduler.LogLine, error] {
	return func(yield func(scheduler.LogLine, error) bool) {
		err := workflow.Sync(ctx)
		if f.Attempt < 0 || f.Last < 0 {
			err = fmt.Errorf("LogFilter.Attempt and LogFilter.Last must not be negative, got %d and %d: %w", f.Attempt, f.Last, scheduler.ErrInvalid)
		}
		if err != nil {
			yield(scheduler.LogLine{}, callError(err, "read log of run %v", id))
			return
		}

		l := &logReader{nodes: c.nodes, kind: waitingTry, yield: yield, yielded: make(map[uint64]int64), req: &pb.LogsRequest{
			Run: id[:], Attempt: uint32(min(f.Attempt, math.MaxInt32)), Last: uint32(min(f.Last, math.MaxInt32)), Follow: f.Follow,
		}}
		for {
			err := l.read(ctx)
			if err == nil {
				return
			}
			if !shouldFailOver(err) || !clock.Sleep(ctx, maxBackoff/10) {
				if ctx.Err() != nil {
					err = fmt.Errorf("%w: %w", context.Cause(ctx), err)
				}
				yield(scheduler.LogLine{}, callError(err, "read log of run %v", id))
				return
			}
		}
	}
}

// A logReader reads one run's log across node failovers.
type logReader struct {
	nodes *failoverConn
	kind  tryKind // lowered by an interruption, and reset by progress
	req   *pb.LogsRequest
	yield func(scheduler.LogLine, error) bool

	yielded map[uint64]int64 // last line number yielded, by fence
	first   uint64           // the fence of the first line
}

// read streams a run's log from the current node. It returns nil at the end of the
// log or when the consumer stops.
func (l *logReader) read(ctx context.Context) error {
	callCtx, end := context.WithCancel(ctx)
	defer end()
	try, err := l.nodes.beginTry(ctx, l.kind, end)
	if err != nil {
		return err
	}
	defer l.nodes.endTry(try, nil)
	conn := try.link.calls
	watch := time.AfterFunc(2*logKeepalive, end)
	defer watch.Stop()

	stream, err := pb.NewRunsClient(conn).Logs(callCtx, l.req)
	for err == nil {
		var res *pb.LogsResponse
		if res, err = stream.Recv(); err != nil {
			break
		}
		l.nodes.recordProgress(try)
		if len(res.Speeches) == 0 { // a keepalive, so the backlog has arrived
			l.kind = waitingTry
		}
		watch.Stop() // a slow consumer is not a timeout
		if !l.emit(res.Speeches) {
			return nil
		}
		l.nodes.setKind(try, l.kind)
		watch.Reset(2 * logKeepalive)
	}
	if errors.Is(err, io.EOF) {
		return nil
	}
	l.kind = l.kind.after(err)
	if err = errorOf(err); shouldFailOver(err) && ctx.Err() == nil {
		l.nodes.failOver(conn, err)
	}
	return err
}

// emit yields new log lines and reports whether the consumer wants more.
func (l *logReader) emit(chunks []*pb.Speech) (more bool) {
	for _, s := range chunks {
		for _, line := range s.Lines {
			known, logged := l.yielded[s.Fence], lineFromProto(line)
			again := logged.Number < known || logged.Number == known && logged.Source != runlog.Gap // a trailing gap repeats the last line number
			if again || s.Fence < l.first {
				continue
			}
			if l.first == 0 {
				l.first, l.req.Last = s.Fence, 0 // after a failover, request everything and deduplicate
			}
			l.yielded[s.Fence] = logged.Number
			l.kind = waitingTry

			out := scheduler.LogLine{
				Attempt: int(s.Attempt), Number: logged.Number, Time: time.Unix(0, logged.Time).UTC(), Source: logged.Source, Level: logged.Level, Text: logged.Text,
			}
			if !l.yield(out, nil) {
				return false
			}
		}
	}
	return true
}

func (r runsServer) Logs(q *pb.LogsRequest, stream grpc.ServerStreamingServer[pb.LogsResponse]) error {
	if err := r.admit(stream.Context(), ""); err != nil {
		return statusOf(err)
	}
	if q.Follow {
		select {
		case r.tails <- struct{}{}:
			defer func() { <-r.tails }()
		default:
			return statusOf(fmt.Errorf("node is at its limit of %d followed logs; retry without Follow: %w", maxTails, scheduler.ErrOverloaded))
		}
	}

	ctx, end := context.WithCancel(scheduler.Linearizable(stream.Context()))
	var wg sync.WaitGroup
	defer wg.Wait()
	defer end()
	lines := make(chan runlog.AttemptLogLine, logBuffer)
	var readErr error
	wg.Go(func() { // exits with ctx; awaited above
		defer close(lines)
		f := node.LogFilter{Attempt: int(q.Attempt), Last: int(q.Last), Follow: q.Follow}
		for line, err := range r.node.Logs(ctx, runID(q.Run), f) {
			if readErr = err; err != nil {
				return
			}
			if taskinfo.IsHeader(line.Source) { // only the console reads it
				continue
			}
			select {
			case lines <- line:
			case <-ctx.Done():
				return
			}
		}
	})

	if err := streamLogs(stream, lines); err != nil {
		return err
	}
	return statusOf(readErr)
}

// streamLogs sends a run's log lines and keepalives until the channel is closed.
func streamLogs(to grpc.ServerStreamingServer[pb.LogsResponse], lines <-chan runlog.AttemptLogLine) error {
	idle := time.NewTicker(logKeepalive)
	defer idle.Stop()
	for {
		res := new(pb.LogsResponse)
		select {
		case line, more := <-lines:
			if !more {
				return nil
			}
			res.Speeches = append(res.Speeches, entryToProto(&line))
			for size := len(line.Text); size < maxLogBatch && len(lines) > 0; size += len(line.Text) { // batch the buffered lines
				line = <-lines
				res.Speeches = append(res.Speeches, entryToProto(&line))
			}
		case <-idle.C:
		}
		if err := to.Send(res); err != nil {
			return err
		}
	}
}

func entryToProto(l *runlog.AttemptLogLine) *pb.Speech {
	return &pb.Speech{Fence: l.Fence, Attempt: uint32(l.Attempt), Lines: []*pb.Line{lineToProto(&l.Line)}}
}
