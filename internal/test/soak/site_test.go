//go:build unix

package soak_test

import (
	"context"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/bridge"
	"github.com/escapement-go/scheduler/worker/remote"
)

// lostSite is a single-node site of the cluster. It is killed and loses its link.
const lostSite = "site"

const countDelegated = "acknowledged runs that the site finished"

func (p *process) setUpSite(opts []scheduler.Option) (run func(context.Context) error, _ error) {
	link := remote.WithHub(remote.Config{Name: p.ID, Addresses: p.Proxies[p.ID]},
		scheduler.WithConcurrency(pick(p.rnd, 8, 1000)),
		scheduler.WithLabel("process", deployedWorker)) // see drawRun
	wall := internals.Override(bridge.TestOverrides{Clock: drawClock(p.rnd, siteClockError)})
	s, err := scheduler.New(append(opts, link, wall, scheduler.WithDataDir(p.Dir))...)
	if err != nil {
		return nil, err
	}
	p.setNode(s)
	return s.Run, nil
}
