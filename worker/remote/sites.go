package remote

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/escapement-go/scheduler"
	_ "github.com/escapement-go/scheduler/console" // registers the alert rules that a site evaluates
	"github.com/escapement-go/scheduler/internal/bridge"
	"github.com/escapement-go/scheduler/internal/notify"
	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/internal/sandbox"
	"github.com/escapement-go/scheduler/internal/setting"
	"github.com/escapement-go/scheduler/internal/site"
	"github.com/escapement-go/scheduler/internal/site/forward"
	"github.com/escapement-go/scheduler/internal/site/sitestatus"
	"github.com/escapement-go/scheduler/store"
	pb "github.com/escapement-go/scheduler/worker/remote/remotepb"
)

// AcceptSites makes the cluster a hub, to which other clusters attach with [WithHub]. Set
// it on every node that serves workers. A site is authorized as a worker of the same name.
//
// schedules is a directory of schedule files, or "" for none. Each site applies NAME.yaml,
// or else default.yaml, and runs those schedules itself. It deletes those that leave the
// file, unless that has "prune: false". An invalid or missing file changes nothing. Give
// every node the same files. The extension .yml works too. To return a site to the default
// file, rename its own to NAME.default.
func AcceptSites(schedules string) ServerOption {
	return func(s *service) { s.hub = site.NewHub(s.node, schedules) }
}

// WithHub makes the scheduler a site: its leader attaches to the hub at cfg.Addresses as
// one worker, with the label "site" set to cfg.Name. Give every node of the site the same
// option. It requires [scheduler.WithDataDir].
//
// The site receives only runs that require that label, makes all their attempts, and owns
// them until it has reported their outcomes, however long it is disconnected. Payloads
// arrive encoded, so the site needs the hub's [scheduler.WithCodec].
//
// The hub's receivers get every alert that the site would send to a webhook of its own.
//
// opts may be [scheduler.WithLabel], and [scheduler.WithConcurrency] for the number of
// runs that the site holds at once (default 1,000; at most 100,000). cfg must not set
// Patience, Dir or Codec.
func WithHub(cfg Config, opts ...scheduler.Option) scheduler.Option {
	_, err := newFailoverConn(cfg)
	err = errors.Join(err, runspec.CheckName("site name (--site; in Go, Config.Name)", cfg.Name))
	if cfg.Patience != 0 {
		err = errors.Join(err, fmt.Errorf("Config.Patience does not apply, because a site's leases never expire: %w", scheduler.ErrInvalid))
	}
	if cfg.Dir != "" {
		err = errors.Join(err, fmt.Errorf("Config.Dir does not apply; a site uses WithDataDir: %w", scheduler.ErrInvalid))
	}
	if cfg.Edition != 0 {
		err = errors.Join(err, fmt.Errorf("Config.Edition does not apply; a site uses WithEdition: %w", scheduler.ErrInvalid))
	}
	if cfg.Codec != nil {
		err = errors.Join(err, fmt.Errorf("Config.Codec does not apply; a site uses WithCodec: %w", scheduler.ErrInvalid))
	}
	if err != nil {
		return root.InvalidOption(setting.Errorf("%v: %w", setting.Hub, err))
	}

	return root.Sandboxed(root.Site(cfg.Name, opts, hubLink(cfg)), func(box *sandbox.Sandbox) scheduler.Option {
		return root.Site(cfg.Name, opts, sandboxedHubLink(box, cfg))
	})
}

// A siteLink keeps a site attached to its hub until ctx is done.
type siteLink = func(ctx context.Context, s *scheduler.Scheduler, labels []store.Pair, capacity int) error

func hubLink(cfg Config) siteLink {
	return func(ctx context.Context, s *scheduler.Scheduler, labels []store.Pair, capacity int) error {
		nodes, err := newFailoverConn(cfg)
		if err != nil {
			return err
		}
		defer nodes.close()

		calls := forward.NewServer(root.Node(s).SiteCalls.Grant.Load, nodes.exchange)
		var serving sync.WaitGroup
		defer serving.Wait()
		serving.Go(func() { calls.Run(ctx) })

		link := &site.Link{Node: root.Node(s), Schedules: root.Reconciler(s), Transport: newHubTransport(nodes, calls), Labels: labels, Capacity: capacity}
		rules := bridge.Lookup[bridge.Console[notify.MailChannel, scheduler.Option, *scheduler.Scheduler]]()
		link.NewAlertSource = func() sitestatus.AlertSource { return rules.NewAlertSource(s) }
		link.Run(ctx)
		return nil
	}
}

type sitesServer struct {
	pb.UnimplementedSitesServer
	*service
}

var errNotHub = fmt.Errorf("the node does not accept sites; start it with --accept-sites (in Go, remote.AcceptSites): %w", scheduler.ErrInvalid)

func (s sitesServer) OpenSite(ctx context.Context, q *pb.OpenSiteRequest) (*pb.OpenSiteResponse, error) {
	if err := s.admitAs(ctx, Access{Method: "Open", Worker: q.Worker.GetName(), Tasks: q.Worker.GetTasks()}); err != nil {
		return nil, statusOf(err)
	}
	if s.hub == nil {
		return nil, statusOf(errNotHub)
	}
	if q.Worker == nil || runspec.CheckName("cluster ID", q.Cluster) != nil {
		return nil, statusOf(fmt.Errorf("a site must send its name and cluster ID: %w", scheduler.ErrInvalid))
	}
	open, err := s.readOpen(ctx, q.Worker)
	if err != nil {
		return nil, statusOf(err)
	}
	open.Site = &store.SiteBinding{Cluster: q.Cluster, Epoch: q.Epoch, Token: q.Worker.Process}

	ctx, cancel := context.WithTimeout(ctx, serverTimeout)
	defer cancel()
	id, err := s.hub.Open(ctx, &site.OpenRequest{OpenSession: open, Attached: q.Attached, Refused: q.Refused})
	refusal, refused := errors.AsType[site.Refusal](err)
	if err != nil && !refused {
		return nil, statusOf(err)
	}
	return &pb.OpenSiteResponse{Session: id, Cluster: s.node.RemoteWorkers.ClusterID(), Refusal: string(refusal)}, nil
}

func (s sitesServer) SyncSite(ctx context.Context, q *pb.SyncSiteRequest) (*pb.SyncSiteResponse, error) {
	ctx, cancel := context.WithTimeout(ctx, serverTimeout)
	defer cancel()
	ses, err := s.admitSite(ctx, q.Session, q.Cluster)
	if err != nil {
		return nil, statusOf(err)
	}

	res, err := s.hub.Sync(ctx, ses.Node, &site.SyncRequest{
		Session: site.Session{ID: ses.ID}, Status: q.Status, ClockOffset: time.Duration(q.ClockOffset), FileVersion: q.FileVersion,
		Deleted: decodeDeletionReport(q),
	})
	if err != nil {
		return nil, statusOf(err)
	}
	f := res.File
	return &pb.SyncSiteResponse{
		Resend: res.Resend, PollInterval: int64(res.PollInterval), Deletions: encodeSiteDeletions(res.Deletions),
		FileName: f.Name, FileVersion: f.Version, FileData: f.Data, FileError: f.Error,
	}, nil
}

// admitSite authorizes a call on a site's session.
func (s *service) admitSite(ctx context.Context, session uint64, cluster string) (store.Session, error) {
	ses, err := s.sessionOfCluster(ctx, session, cluster)
	if err == nil {
		err = s.admitAs(ctx, Access{Method: "Work", Worker: ses.Node, Tasks: ses.Tasks})
	}
	switch {
	case err != nil:
		return ses, err
	case ses.Site == nil:
		return ses, scheduler.ErrNotFound
	case s.hub == nil:
		return ses, errNotHub
	}
	return ses, nil
}
