//go:build unix

package main

import (
	"context"
	"fmt"
	"log/slog"
	"path/filepath"
	"time"

	"github.com/hashicorp/raft"
	"google.golang.org/grpc"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/bench/internal/program"
	"github.com/escapement-go/scheduler/bench/internal/slownet"
	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/bridge"
	"github.com/escapement-go/scheduler/internal/node/replica"
	"github.com/escapement-go/scheduler/internal/test/harness"
	"github.com/escapement-go/scheduler/store/memstore"
	"github.com/escapement-go/scheduler/worker/remote"
)

var (
	root    = bridge.Of[*scheduler.Scheduler, scheduler.Option, scheduler.Call, scheduler.RunFilter, scheduler.Run]()
	nothing = scheduler.NewJob[string]("nothing")
)

const scheduleFile = `schedules:
  - {id: report, task: nothing, input: x, cron: "0 0 29 2 *"}
`

type sitesConfig struct {
	Hub, Dir        string
	Sites, Capacity int
	RTT             time.Duration
}

// runSites is the entry point of the child process. For each number that it receives, every
// site executes that many local runs, and then its schedule.
func runSites(parent *harness.ParentProcessConn) error {
	var cfg sitesConfig
	if err := parent.Parse(&cfg); err != nil {
		return err
	}
	slog.SetLogLoggerLevel(slog.LevelWarn)
	ctx := context.Background() // the sites run until the process exits

	const parallel = 8
	all := make([]*scheduler.Scheduler, cfg.Sites)
	err := program.ForEach(parallel, len(all), func(i int) (err error) {
		all[i], err = cfg.newSite(fmt.Sprint("site-", i))
		if err != nil {
			return err
		}
		return all[i].Start(ctx)
	})
	for runs := 0; err == nil && parent.Receive(&runs); {
		err = program.ForEach(parallel, len(all), func(i int) error { return runLocally(ctx, all[i], runs) })
	}
	return err
}

func (cfg *sitesConfig) newSite(name string) (*scheduler.Scheduler, error) {
	storage := scheduler.WithDataDir(filepath.Join(cfg.Dir, name))
	if cfg.Sites > 1 { // their preallocated files would fill the hub's disk
		storage = root.Override(bridge.TestOverrides{
			OpenLog: func() (cluster.LogStore, error) { return memoryLog{raft.NewInmemStore()}, nil },
			Storage: func() (replica.Storage, error) { return memstore.New(memstore.Options{}), nil },
		})
	}
	network := slownet.Network{RTT: func(string) time.Duration { return cfg.RTT }}
	link := remote.Config{Name: name, Addresses: []string{cfg.Hub}, Dial: []grpc.DialOption{grpc.WithContextDialer(network.Dial)}}
	return scheduler.New(storage,
		scheduler.WithFunc(nothing, func(context.Context, string) error { return nil }),
		remote.WithHub(link, scheduler.WithConcurrency(cfg.Capacity)))
}

type memoryLog struct{ *raft.InmemStore }

func (memoryLog) Bytes() int64 { return 0 }
func (memoryLog) Close() error { return nil }

func runLocally(ctx context.Context, s *scheduler.Scheduler, runs int) error {
	if err := program.EnqueueN(ctx, s, runs, func(int) scheduler.Call { return nothing.With("x") }); err != nil {
		return err
	}
	if _, err := program.Finished(ctx, s); err != nil {
		return err
	}
	_, err := s.RunNow(ctx, "report")
	return err
}

type sitesProcess struct {
	*harness.Process
	sites int
}

func spawnSites(cfg sitesConfig) (*sitesProcess, error) {
	process, err := harness.Spawn("", "sites", cfg, nil)
	return &sitesProcess{process, cfg.Sites}, err
}

// await waits until every site is connected, and its status at the hub satisfies ok.
func (p *sitesProcess) await(ctx context.Context, hub *scheduler.Scheduler, ok func(*scheduler.SiteStatus) bool) error {
	ctx, cancel := context.WithTimeout(ctx, 3*time.Minute)
	defer cancel()
	ready := 0
	err := program.Poll(ctx, 500*time.Millisecond, func() (bool, error) {
		select {
		case <-p.Done():
			return false, fmt.Errorf("their process exited: %v", p.Err())
		default:
		}

		workers, err := hub.Workers(ctx)
		ready = 0
		for _, w := range workers {
			if w.Site != nil && w.Connected && ok(w.Site) {
				ready++
			}
		}
		return ready == p.sites, err
	})
	if err != nil {
		return fmt.Errorf("%d of %d sites are ready: %w\n%s", ready, p.sites, err, p.Log())
	}
	return nil
}
