package remote

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"iter"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/inputlimit"
	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/internal/workflow"
	"github.com/escapement-go/scheduler/store"
	pb "github.com/escapement-go/scheduler/worker/remote/remotepb"
)

// readStream is the client's [bridge.Extensions].ReadStream. If a node fails, it resumes on
// another node without losing or repeating an item.
func (c *Client) readStream(ctx context.Context, run store.RunID, name string, offset int64) iter.Seq2[store.StoredItem, error] {
	return func(yield func(store.StoredItem, error) bool) {
		err := errors.Join(runspec.CheckName("stream name", name), workflow.Sync(ctx))
		for next := offset; err == nil; {
			res := new(pb.ReadStreamResponse)
			req := &pb.ReadStreamRequest{Run: run[:], Name: name, Offset: next}
			if _, err = c.nodes.invokeWithRetry(ctx, longPollTimeout, pb.Streams_ReadStream_FullMethodName, req, res); err != nil {
				break
			}
			for _, got := range res.Items {
				source := store.ItemSource{Run: runID(got.Run), Attempt: got.Attempt, Step: got.Step, Checkpoint: got.Checkpoint}
				if !yield(store.StoredItem{ItemSource: source, Offset: next, Value: got.Value}, nil) {
					return
				}
				next++
			}
			if res.Ended {
				return
			}
		}
		yield(store.StoredItem{}, callError(streamError(err), "read stream %q of run %v", name, run))
	}
}

// appendItems implements [worker.Config].Append over RPC.
func (w *workerProcess) appendItems(ctx context.Context, appends []store.Append) ([]store.Code, error) {
	data, err := store.EncodeCommand(store.Command{Kind: store.KindAppendItems, Append: &store.AppendItems{Appends: appends}})
	if err != nil {
		return nil, err
	}
	req, res := &pb.AppendItemsRequest{Session: w.session.Load(), Command: data}, new(pb.AppendItemsResponse)
	if _, err := w.client.nodes.invokeWithRetry(ctx, uploadTimeout(req), pb.Streams_AppendItems_FullMethodName, req, res); err != nil {
		if !overloaded(err) && !inconclusive(err) && !transientFailure(err) && len(appends) > 0 {
			err = fmt.Errorf("%w: %w", err, scheduler.ErrInvalid) // repeating the call would not help
		}
		return nil, streamError(err)
	}
	results := make([]store.Code, len(res.Codes))
	for i, code := range res.Codes {
		results[i] = store.Code(code)
	}
	return results, nil
}

// streamError explains the error of a node that has no Streams service.
func streamError(err error) error {
	if status.Code(err) == codes.Unimplemented {
		return fmt.Errorf("the node's release does not support streams: upgrade all nodes first: %w", scheduler.ErrFormatLevel)
	}
	return err
}

type streamsServer struct {
	pb.UnimplementedStreamsServer
	*service
}

func (s streamsServer) AppendItems(ctx context.Context, q *pb.AppendItemsRequest) (*pb.AppendItemsResponse, error) {
	_, err := s.admitWorker(ctx, q.Session)
	if errors.Is(err, scheduler.ErrNotFound) {
		err = scheduler.ErrLeaseLost
	}
	if err != nil {
		return nil, statusOf(err)
	}
	appends, err := readAppends(q.Command, s.node.RemoteWorkers.MaxPayload())
	if err != nil {
		return nil, statusOf(err)
	}

	ctx, cancel := context.WithTimeout(ctx, serverTimeout)
	defer cancel()
	results, err := s.node.Replica.AppendItems(ctx, q.Session, appends) // verifies the leases
	if err != nil {
		return nil, statusOf(err)
	}
	res := new(pb.AppendItemsResponse)
	for _, code := range results {
		res.Codes = append(res.Codes, uint32(code))
	}
	return res, nil
}

// maxDigestBytes limits a [store.AppendDigests], apart from its key, which is a payload.
const maxDigestBytes = 1 << 10

// readAppends decodes and validates a worker's items before they enter the Raft log.
func readAppends(data []byte, maxPayload int) ([]store.Append, error) {
	entry, err := inputlimit.DecodeBatch(data)
	if err != nil || len(entry.Commands) != 1 || entry.Commands[0].Append == nil {
		return nil, fmt.Errorf("request must contain exactly one command that appends items: %w", scheduler.ErrInvalid)
	}
	appends := entry.Commands[0].Append.Appends
	for i := range appends {
		if d := appends[i].Digests; d != nil && d.Msgsize() > maxPayload+maxDigestBytes {
			return nil, runspec.PayloadTooLarge("digests", d.Msgsize(), maxPayload+maxDigestBytes)
		}
		for _, item := range appends[i].Items {
			if err := errors.Join(runspec.CheckName("stream name", item.Stream), checkOptionalName("step name", item.Step)); err != nil {
				return nil, err
			}
			if len(item.Value) > maxPayload {
				return nil, runspec.PayloadTooLarge("item", len(item.Value), maxPayload)
			}
			if !json.Valid(item.Value) {
				return nil, fmt.Errorf("an item of stream %q is not JSON: %w", item.Stream, scheduler.ErrInvalid)
			}
		}
	}
	return appends, nil
}

// streamPollTime limits how long ReadStream waits for items. It bounds how long a client
// stays with a node that is cut off from its cluster.
const streamPollTime = 5 * time.Second

func (s streamsServer) ReadStream(ctx context.Context, q *pb.ReadStreamRequest) (*pb.ReadStreamResponse, error) {
	if err := s.admit(ctx, ""); err != nil {
		return nil, statusOf(err)
	}
	res, err := s.readStream(ctx, q)
	return res, statusOf(root.Error(err, "read stream %q of run %v", q.Name, runID(q.Run)))
}

func (s streamsServer) readStream(ctx context.Context, q *pb.ReadStreamRequest) (*pb.ReadStreamResponse, error) {
	ctx, cancel := context.WithTimeout(ctx, streamPollTime+serverTimeout)
	defer cancel()
	reader, err := s.node.Workflows.OpenStream(ctx, runID(q.Run), q.Name, q.Offset)
	if err != nil {
		return nil, err
	}
	poll, cancel := context.WithTimeout(ctx, streamPollTime)
	defer cancel()
	items, _, err := reader.Next(poll)
	if err != nil && poll.Err() == nil {
		return nil, err
	}

	// Committed items are valid on any node, but their absence may be due to lag. The
	// end is therefore only reported after catching up.
	ended := false
	if len(items) == 0 {
		if err = s.node.Replica.AwaitAllWrites(ctx); err == nil {
			items, ended, err = reader.Poll()
		}
		if err != nil {
			return nil, err
		}
	}
	res := &pb.ReadStreamResponse{Ended: ended}
	for i := range items {
		item := &items[i]
		res.Items = append(res.Items, &pb.StreamItem{Run: item.Run[:], Step: item.Step, Attempt: item.Attempt, Checkpoint: item.Checkpoint, Value: item.Value})
	}
	return res, nil
}
