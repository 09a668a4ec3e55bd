package remote

import (
	"context"
	"fmt"
	"log/slog"
	"sync/atomic"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/runlog"
	"github.com/escapement-go/scheduler/internal/schedule/schedfile"
	"github.com/escapement-go/scheduler/internal/session"
	"github.com/escapement-go/scheduler/internal/site"
	"github.com/escapement-go/scheduler/internal/site/forward"
	"github.com/escapement-go/scheduler/store"
	pb "github.com/escapement-go/scheduler/worker/remote/remotepb"
)

// A hubTransport implements [site.Transport] with the calls of a [Worker] that has no pool.
type hubTransport struct {
	worker    *workerProcess
	roundTrip *atomic.Int64 // ns; estimated by the last Open
}

func newHubTransport(nodes *failoverConn, calls *forward.Server) hubTransport {
	return hubTransport{roundTrip: new(atomic.Int64), worker: &workerProcess{
		isSite: true, siteCalls: calls, client: newClient(Config{}, nodes),
		log:        slog.New(slog.DiscardHandler), // a discarded report is only a duplicate
		streamLoop: nodes.stalls.Loop("receiving runs"), logLoop: nodes.stalls.Loop("uploading logs"),
	}}
}

// Open implements [site.Transport].
func (t hubTransport) Open(ctx context.Context, q *site.OpenRequest) (site.Session, error) {
	defaults, err := store.EncodeCommand(store.Command{Kind: store.KindSetDefaults, Defaults: q.Defaults})
	if err != nil {
		return site.Session{}, err
	}
	req := &pb.OpenSiteRequest{
		Worker: &pb.OpenRequest{
			Name: q.Node, Process: q.Site.Token, Tasks: q.Tasks, Slots: q.Slots, Queues: q.Uses, Level: store.FormatLevel, DefaultRecords: defaults,
		},
		Cluster: q.Site.Cluster, Epoch: q.Site.Epoch, Attached: q.Attached, Refused: q.Refused,
	}
	setCapabilities(req.Worker, q.Labels, q.Resources)

	w, res := t.worker, new(pb.OpenSiteResponse)
	timeout := t.connectTimeout() + transferTime(len(defaults))
	began := time.Now()
	_, err = w.client.nodes.invoke(ctx, timeout, pb.Sites_OpenSite_FullMethodName, req, res)
	t.roundTrip.Store(int64(min(time.Since(began), site.MaxRoundTrip)))
	switch {
	case status.Code(err) == codes.Unimplemented:
		return site.Session{}, fmt.Errorf("the hub's release does not support sites; upgrade it first: %w", scheduler.ErrFormatLevel)
	case err != nil:
		return site.Session{}, err
	case res.Refusal != "":
		return site.Session{}, site.Refusal(res.Refusal)
	case !q.Attached:
		w.session.Store(res.Session)
		w.cluster = res.Cluster
	}
	return site.Session{Hub: res.Cluster, ID: res.Session}, nil
}

// Dial implements [site.Transport].
func (t hubTransport) Dial(ctx context.Context) (session.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, t.connectTimeout())
	defer cancel()
	return t.worker.dial(ctx)
}

// connectTimeout limits a call that may have to connect first. It is short after a quick
// response, so that a dead node is soon replaced.
func (t hubTransport) connectTimeout() time.Duration {
	const roundTrips = 4 // TCP, TLS, HTTP/2 and the call
	return serverTimeout + roundTrips*time.Duration(t.roundTrip.Load())
}

// Report implements [site.Transport].
func (t hubTransport) Report(ctx context.Context, reports []store.Report) error {
	return t.worker.send(ctx, t.worker.session.Load(), reports)
}

// SendLogs implements [site.Transport].
func (t hubTransport) SendLogs(ctx context.Context, chunks []runlog.Chunk) error {
	t.worker.chunksSent = 0 // a failed upload is not resumed
	return t.worker.sendLogs(ctx, chunks)
}

// Sync implements [site.Transport].
func (t hubTransport) Sync(ctx context.Context, q *site.SyncRequest) (site.SyncResponse, error) {
	req := &pb.SyncSiteRequest{Session: q.Session.ID, Cluster: q.Session.Hub, Status: q.Status, ClockOffset: int64(q.ClockOffset), FileVersion: q.FileVersion}
	if d := q.Deleted; d != nil {
		req.TakesDeletions, req.Deleted, req.PurgeIndex, req.PurgedIndex = true, d.Numbers, d.Purge, d.Purged
	}
	res := new(pb.SyncSiteResponse)
	timeout := uploadTimeout(req) + transferTime(schedfile.MaxBytes) // a broken link cancels ctx sooner
	_, err := t.worker.client.nodes.invoke(ctx, timeout, pb.Sites_SyncSite_FullMethodName, req, res)
	file := site.File{Name: res.FileName, Version: res.FileVersion, Data: res.FileData, Error: res.FileError}
	return site.SyncResponse{Resend: res.Resend, PollInterval: time.Duration(res.PollInterval), File: file, Deletions: decodeSiteDeletions(res.Deletions)}, err
}
