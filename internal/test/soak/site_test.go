//go:build unix

package soak_test

import (
	"context"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/harness"
	"github.com/escapement-go/scheduler/worker/remote"
)

// lostSite is a single-node site of the cluster. It is killed and loses its link.
const lostSite = "site"

const (
	countCuts      = "cuts of the site's link"
	countDelegated = "acknowledged runs that the site finished"
)

func (p *process) setUpSite(opts []scheduler.Option) (run func(context.Context) error, _ error) {
	link := remote.WithHub(remote.Config{Name: p.ID, Addresses: p.Hub},
		scheduler.WithConcurrency(pick(p.rnd, 8, 1000)),
		scheduler.WithLabel("process", deployedWorker)) // see drawRun
	s, err := scheduler.New(append(opts, link, scheduler.WithDataDir(p.Dir))...)
	if err != nil {
		return nil, err
	}
	p.setNode(s)
	return s.Run, nil
}

// A siteLink carries the site's connections to the nodes.
type siteLink struct {
	*harness.ProxyNetwork
	down bool
	next time.Time // of the next cut or repair
}

func (d *deployment) startSiteLink() {
	d.t.Helper()
	proxies, err := harness.NewProxyNetwork(append([]string{lostSite}, nodeIDs...)...)
	if err != nil {
		d.t.Fatal(err)
	}
	d.t.Cleanup(func() { proxies.Close() })
	d.link.ProxyNetwork = proxies
	for _, id := range nodeIDs {
		proxies.SetAddress(id, d.args.GRPC[id])
		d.args.Hub = append(d.args.Hub, proxies.Address(lostSite, id))
	}
}

// disruptSiteLink cuts the link in one or both directions, or repairs it, if that is due.
func (d *deployment) disruptSiteLink() {
	link := &d.link
	if time.Now().Before(link.next) {
		return
	}
	link.down = !link.down
	if !link.down {
		if d.rnd.IntN(2) == 0 { // otherwise the held traffic arrives late
			link.Reset(lostSite)
		}
		link.Heal()
		link.next = time.Now().Add(30*time.Second + upTo(d.rnd, time.Minute))
		return
	}

	spared := pick(d.rnd, "up", "down", "neither")
	for _, id := range nodeIDs {
		if spared != "up" {
			link.Cut(lostSite, id)
		}
		if spared != "down" {
			link.Cut(id, lostSite)
		}
	}
	link.next = time.Now().Add(upTo(d.rnd, 20*time.Second))
	d.totals[countCuts]++
}
