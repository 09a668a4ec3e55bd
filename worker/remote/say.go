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
	pb "github.com/escapement-go/scheduler/worker/remote/remotepb"
)

// maxSaid is how many bytes of lines are sent at once. A gRPC server takes 4 MiB if its host has not said otherwise.
const maxSaid = 1 << 20

// say brings what handlers have said to a node. After an error it is called again with the same.
func (w *Worker) say(ctx context.Context, chunks []runlog.Chunk) error {
	for len(chunks) > 0 {
		req := &pb.SayRequest{Session: w.session.Load()}
		size := 0
		for size < maxSaid && len(chunks) > 0 {
			c := &chunks[0]
			speech := &pb.Speech{Run: c.Run[:], Fence: c.Fence, Attempt: uint32(c.Attempt), Offset: c.Offset}
			for i := range c.Lines {
				speech.Lines = append(speech.Lines, lineTo(&c.Lines[i]))
			}
			req.Speeches = append(req.Speeches, speech)
			size += proto.Size(speech) // there may be more around the texts than in them
			chunks = chunks[1:]
		}

		_, err := w.client.nodes.ask(ctx, patience, pb.Workers_Say_FullMethodName, req, new(pb.SayResponse))
		switch {
		case err == nil:
		case ctx.Err() != nil, elsewhere(err), busy(err), unwell(err):
			return err
		default: // it would be so each time
			w.log.Warn("no node takes what handlers say", keyWorker, w.name, keyError, err)
		}
	}
	return nil
}

// sayFirst lets what handlers have said arrive before their results do, so that the log of a run that has ended is complete. But no
// result waits for long.
func (w *Worker) sayFirst(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	_ = w.said.Flush(ctx) // what has not arrived is sent later
}

// sayLast waits a little until a node has taken what handlers have said last. After the end of the session nobody can say whose it is.
func (w *Worker) sayLast(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, retireTime)
	defer cancel()
	for more := true; more; {
		more = w.said.Flush(ctx) != nil && clock.Sleep(ctx, maxPause/10)
	}
}

// maxSpeech is how many bytes a line may have.
const maxSpeech = 16 << 10

// sources are those that a line may have.
var sources = []string{runlog.FromLogger, runlog.FromOutput, "stdout", "stderr", runlog.Gap}

// A line of a log as it travels, and back.

func lineTo(l *runlog.Line) *pb.Line {
	return &pb.Line{Number: l.Number, Time: l.Time, Source: l.Source, Level: int32(l.Level), Text: l.Text}
}

func lineOf(l *pb.Line) runlog.Line {
	return runlog.Line{Number: l.Number, Time: l.Time, Source: l.Source, Level: slog.Level(l.Level), Text: l.Text}
}

func (w workers) Say(ctx context.Context, q *pb.SayRequest) (*pb.SayResponse, error) {
	ses, err := w.admitWorker(ctx, q.Session)
	if errors.Is(err, scheduler.ErrNotFound) { // nobody can say whose runs these are
		return new(pb.SayResponse), nil
	}
	if err != nil {
		return nil, statusOf(err)
	}

	var chunks []runlog.Chunk
	for _, s := range q.Speeches {
		c := runlog.Chunk{Run: runID(s.Run), Fence: s.Fence, Attempt: int(s.Attempt), Offset: max(s.Offset, 0)}
		for _, l := range s.Lines {
			line := lineOf(l)
			line.Text = strings.ToValidUTF8(line.Text[:min(len(line.Text), maxSpeech)], "")
			if !slices.Contains(sources, line.Source) { // people know what these mean
				line.Source = runlog.FromOutput
			}
			c.Lines = append(c.Lines, line)
		}
		chunks = append(chunks, c)
	}

	ctx, cancel := context.WithTimeout(ctx, answerTime)
	defer cancel()
	if err := w.node.AppendWorkerLogs(ctx, ses, chunks); err != nil {
		return nil, statusOf(err)
	}
	return new(pb.SayResponse), nil
}
