//go:build unix

package soak_test

import (
	"time"

	"github.com/escapement-go/scheduler/internal/test/harness"
)

const countCuts = "cuts of the link of "

// A link carries one process's connections to the nodes, and is cut at random times.
type link struct {
	*harness.ProxyNetwork
	id         string
	longestCut time.Duration
	down       bool
	next       time.Time // of the next cut or repair
}

func (d *deployment) startLink(id string, longestCut time.Duration) {
	d.t.Helper()
	proxies, err := harness.NewProxyNetwork(append([]string{id}, nodeIDs...)...)
	if err != nil {
		d.t.Fatal(err)
	}
	d.t.Cleanup(func() { proxies.Close() })
	d.links = append(d.links, &link{ProxyNetwork: proxies, id: id, longestCut: longestCut})
	for _, node := range nodeIDs {
		proxies.SetAddress(node, d.args.GRPC[node])
		d.args.Proxies[id] = append(d.args.Proxies[id], proxies.Address(id, node))
	}
}

// disruptLinks cuts or repairs each link that is due.
func (d *deployment) disruptLinks() {
	for _, l := range d.links {
		switch {
		case time.Now().Before(l.next):
		case l.down:
			d.repair(l)
		default:
			d.cut(l)
		}
	}
}

// cut blocks a link in one or both directions.
func (d *deployment) cut(l *link) {
	spared := pick(d.rnd, "up", "down", "neither")
	for _, node := range nodeIDs {
		if spared != "up" {
			l.Cut(l.id, node)
		}
		if spared != "down" {
			l.Cut(node, l.id)
		}
	}

	length := upTo(d.rnd, l.longestCut)
	l.down, l.next = true, time.Now().Add(length)
	d.totals[countCuts+l.id]++
	d.t.Logf("%s cut the link of %s for %v, sparing %s", time.Now().Format(time.TimeOnly), l.id, length, spared)
}

func (d *deployment) repair(l *link) {
	if d.rnd.IntN(2) == 0 { // otherwise the held traffic arrives late
		l.Reset(l.id)
	}
	l.Heal()
	l.down, l.next = false, time.Now().Add(30*time.Second+upTo(d.rnd, time.Minute))
}
