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
	"github.com/escapement-go/scheduler/internal/workflow"
	pb "github.com/escapement-go/scheduler/worker/remote/remotepb"
)

const (
	maxTails = 64               // logs that are followed at a node at a time
	maxAhead = 256              // lines that wait to be sent
	beat     = 10 * time.Second // after which a node that has nothing to tell says so
)

// Logs yields what a run has said, see [scheduler.Scheduler.Logs]. If its node is gone it goes on with another one, where it was.
func (c *Client) Logs(ctx context.Context, id scheduler.RunID, f scheduler.LogFilter) iter.Seq2[scheduler.LogLine, error] {
	return func(yield func(scheduler.LogLine, error) bool) {
		err := workflow.Sync(ctx)
		if f.Attempt < 0 || f.Last < 0 {
			err = fmt.Errorf("attempt %d, last %d: neither can be negative: %w", f.Attempt, f.Last, scheduler.ErrInvalid)
		}
		if err != nil {
			yield(scheduler.LogLine{}, failed(err, "log of run %v", id))
			return
		}

		l := &listener{nodes: c.nodes, yield: yield, told: make(map[uint64]int64), req: &pb.LogsRequest{
			Run: id[:], Attempt: uint32(min(f.Attempt, math.MaxInt32)), Last: uint32(min(f.Last, math.MaxInt32)), Follow: f.Follow,
		}}
		for {
			err := l.listen(ctx)
			if err == nil {
				return
			}
			if !elsewhere(err) || !clock.Sleep(ctx, maxPause/10) {
				if ctx.Err() != nil {
					err = fmt.Errorf("%w: %w", context.Cause(ctx), err)
				}
				yield(scheduler.LogLine{}, failed(err, "log of run %v", id))
				return
			}
		}
	}
}

// A listener reads one log, from one node after another.
type listener struct {
	nodes *nodes
	req   *pb.LogsRequest
	yield func(scheduler.LogLine, error) bool

	told  map[uint64]int64 // the last line of each attempt, by fence
	first uint64           // the fence of the first line
}

// listen reads what the present node tells. It returns nil when the log has ended, or nobody wants more of it.
func (l *listener) listen(ctx context.Context) error {
	conn, err := l.nodes.present()
	if err != nil {
		return err
	}
	try, end := context.WithCancel(ctx)
	defer end()
	watch := time.AfterFunc(2*beat, end)
	defer watch.Stop()

	stream, err := pb.NewRunsClient(conn).Logs(try, l.req)
	for err == nil {
		var res *pb.LogsResponse
		if res, err = stream.Recv(); err != nil {
			break
		}
		watch.Stop() // the reader may take its time
		if !l.tell(res.Speeches) {
			return nil
		}
		watch.Reset(2 * beat)
	}
	if errors.Is(err, io.EOF) {
		return nil
	}
	if err = errorOf(err); elsewhere(err) && ctx.Err() == nil {
		l.nodes.leave(conn)
	}
	return err
}

// tell yields the lines that were not told before, and reports whether more are wanted.
func (l *listener) tell(speeches []*pb.Speech) (more bool) {
	for _, s := range speeches {
		for _, line := range s.Lines {
			known, said := l.told[s.Fence], lineOf(line)
			again := said.Number < known || said.Number == known && said.Source != runlog.Gap // at the end a gap has the number of the last line
			if again || s.Fence < l.first {
				continue
			}
			if l.first == 0 {
				l.first, l.req.Last = s.Fence, 0 // another node is asked for all that follows
			}
			l.told[s.Fence] = said.Number

			out := scheduler.LogLine{
				Attempt: int(s.Attempt), Number: said.Number, Time: time.Unix(0, said.Time).UTC(), Source: said.Source, Level: said.Level, Text: said.Text,
			}
			if !l.yield(out, nil) {
				return false
			}
		}
	}
	return true
}

func (r runs) Logs(q *pb.LogsRequest, stream grpc.ServerStreamingServer[pb.LogsResponse]) error {
	if err := r.admit(stream.Context(), ""); err != nil {
		return statusOf(err)
	}
	if q.Follow {
		select {
		case r.tails <- struct{}{}:
			defer func() { <-r.tails }()
		default:
			return statusOf(fmt.Errorf("%d logs are followed at this node: ask for this one without Follow: %w", maxTails, scheduler.ErrOverloaded))
		}
	}

	ctx, end := context.WithCancel(scheduler.Linearizable(stream.Context()))
	var reading sync.WaitGroup
	defer reading.Wait()
	defer end()
	lines := make(chan runlog.Told, maxAhead)
	var fault error
	reading.Go(func() { // ends with ctx; awaited above
		defer close(lines)
		f := node.LogFilter{Attempt: int(q.Attempt), Last: int(q.Last), Follow: q.Follow}
		for line, err := range r.node.Logs(ctx, runID(q.Run), f) {
			if fault = err; err != nil {
				return
			}
			select {
			case lines <- line:
			case <-ctx.Done():
				return
			}
		}
	})

	if err := speak(stream, lines); err != nil {
		return err
	}
	return statusOf(fault)
}

// speak sends lines until there are no more.
func speak(to grpc.ServerStreamingServer[pb.LogsResponse], lines <-chan runlog.Told) error {
	idle := time.NewTicker(beat)
	defer idle.Stop()
	for {
		res := new(pb.LogsResponse)
		select {
		case line, more := <-lines:
			if !more {
				return nil
			}
			res.Speeches = append(res.Speeches, speechOf(&line))
			for size := len(line.Text); size < maxSaid && len(lines) > 0; size += len(line.Text) { // what is there already goes along
				line = <-lines
				res.Speeches = append(res.Speeches, speechOf(&line))
			}
		case <-idle.C:
		}
		if err := to.Send(res); err != nil {
			return err
		}
	}
}

func speechOf(l *runlog.Told) *pb.Speech {
	return &pb.Speech{Fence: l.Fence, Attempt: uint32(l.Attempt), Lines: []*pb.Line{lineTo(&l.Line)}}
}
