package console

import (
	"fmt"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/bridge"
)

// errNodes is for who sees a part of all runs: the nodes work for all, and say how much.
var errNodes = fmt.Errorf("%w: you see a part of all runs, and the nodes execute all of them", errForbidden)

// nodes answers with the cluster as this node knows it.
func (a *api) nodes(q *request, _ none) (out Cluster, err error) {
	if !q.scope.all() {
		return out, errNodes
	}
	out.Health = a.s.Health(q.ctx())
	if out.Nodes, err = a.members(q, &out.Health); err != nil {
		return out, err
	}
	if out.Workers, err = a.s.Workers(q.ctx()); err != nil {
		return out, err
	}
	if out.Health.OK { // else the disk may hang, and this page is needed
		out.DiskUsed, out.DiskFree = behind.Node(a.s).Disk()
	}
	out.Stats, err = a.s.Stats(q.ctx())
	return out, err
}

// members returns the nodes of the cluster.
func (a *api) members(q *request, health *scheduler.Health) ([]Node, error) {
	rows := []Node{}
	nodes, err := a.s.Nodes(q.ctx())
	applied, silent := make(map[string]uint64), make(map[string]time.Duration)
	for _, m := range behind.Node(a.s).Members() {
		applied[m.ID], silent[m.ID] = m.Applied, m.Silent
	}
	for _, n := range nodes {
		row := Node{ID: n.ID, Address: n.Address, Voter: n.Voter, Leader: n.Leader, Observer: n.Observer, Self: n.ID == health.Node}
		if health.Role == "leader" && !row.Self {
			if n.Contact >= 0 {
				row.Contact = n.Contact.Round(time.Millisecond).String()
				row.Behind = health.Applied - min(applied[n.ID], health.Applied)
			} else if silent[n.ID] > 0 { // this leader has never heard from it: it may be the one that led before
				row.Contact = silent[n.ID].Round(time.Millisecond).String()
			}
			if n.ClockError > 0 {
				row.ClockOffset, row.ClockError, row.ClockDrift = n.ClockOffset.String(), n.ClockError.String(), n.ClockDrift
			}
		}
		rows = append(rows, row)
	}
	return rows, err
}

func (a *api) removeNode(q *request, in nodePath) (none, error) {
	return none{}, a.s.RemoveNode(q.ctx(), in.ID)
}

// settings answers with the options of the scheduler and of the console.
func (a *api) settings(q *request, _ none) (Settings, error) {
	if !q.scope.all() {
		return Settings{}, errForbidden
	}
	all := behind.Settings(a.s)
	for _, own := range []struct {
		name string
		set  bool
	}{
		{"Password", a.config.Password != ""},
		{"Token", a.config.Token != ""},
		{"Authorize", a.config.Authorize != nil},
		{"User", a.config.User != nil},
		{"Scope", a.config.Scope != nil},
		{"Mask", a.config.Mask != nil},
		{"ReadOnly", a.config.ReadOnly},
		{"Path", a.config.Path != ""},
	} {
		s := bridge.Setting{Name: "console.Config." + own.name, Usual: !own.set}
		if own.set {
			s.Value = "on"
		}
		all = append(all, s)
	}
	return Settings{Settings: all}, nil
}
