package dispatch

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/store"
)

// requirements are the labels and resources that runs need from a worker. Values
// are interned, and nil means none. They determine the [workerGroup], so if the
// first run of a tier does not fit a worker, none does.
type wants struct {
	labels  []store.Pair
	uses    []store.Use
	release release          // see [Canary]
	crewOf  map[string]*crew // by task

	backlog *backlog
}

// requirementsOf returns the interned requirements of a run.
func (b *backlog) wantsOf(spec *store.Spec, id store.RunID) *wants {
	of := b.releaseOf(spec, id)
	if len(spec.Labels)+len(spec.Uses) == 0 && of == anyRelease {
		return nil
	}

	name := []byte{byte(of)}
	for _, l := range spec.Labels {
		name = append(append(append(append(name, l.Key...), 0), l.Value...), 0)
	}
	for _, u := range spec.Uses {
		name = strconv.AppendUint(append(append(append(name, 1), u.Name...), 0), uint64(u.N), 10)
	}
	n := b.wanted[string(name)]
	if n == nil {
		n = &wants{labels: spec.Labels, uses: spec.Uses, release: of, crewOf: make(map[string]*crew), backlog: b}
		b.wanted[string(name)] = n
	}
	return n
}

// maxInterned is the number of requirements, or groups, below which none is dropped.
const maxWanted = 256

// pruneRequirements drops unused requirements after their number has doubled, since
// every run may have different ones.
func (b *backlog) forgetWants() {
	if len(b.wanted) <= max(2*b.wantedLeft, maxWanted) {
		return
	}
	wanted := make(map[*wants]bool)
	for at := range b.lanes {
		wanted[at.wants] = true
	}
	maps.DeleteFunc(b.wanted, func(_ string, n *wants) bool { return !wanted[n] })
	if b.wantedLeft = len(b.wanted); len(b.crews) > maxWanted {
		b.rankAll()
	}
}

// rounded returns the resources charged for a run. Amounts are rounded up to two
// significant digits to keep the number of groups small, but never beyond an
// eligible worker's total.
func rounded(uses []store.Use, workers []*worker) []store.Use {
	all := slices.Clone(uses)
	for i := range all {
		u := &all[i]
		step := uint32(1)
		for u.N/step >= 100 {
			step *= 10
		}
		if u.N > 64 {
			u.N = (u.N + step - 1) / step * step
		}
		for _, w := range workers {
			u.N = min(u.N, uint32(w.gear.Has(u.Name)))
		}
	}
	return all
}

// satisfies reports whether w, when idle, meets the requirements.
func (w *worker) could(n *wants) bool {
	return n == nil || w.gear.Labeled(n.labels) && !slices.ContainsFunc(n.uses, func(u store.Use) bool { return w.gear.Has(u.Name) < int(u.N) })
}

// hasFree reports whether w has the given resources available.
func (w *worker) spares(uses []store.Use) bool {
	for _, u := range uses {
		if w.used[u.Name]+int(u.N) > w.gear.Has(u.Name) {
			return false
		}
	}
	return true
}

// count adds n (+1 or -1) times the lease's slot and resources to w.
func (w *worker) count(l *lease, n int) {
	w.held += n
	for _, u := range l.uses {
		if w.used == nil {
			w.used = make(map[string]int)
		}
		w.used[u.Name] += n * int(u.N)
	}
}

// lacking returns the gate and reason if no worker is eligible for the run.
func (l *look) lacking() (gate, what string) {
	if len(l.crew.workers) > 0 {
		return "", ""
	}
	n, able, labeled := l.at.wants, 0, []*worker(nil)
	if n != nil {
		for _, w := range n.backlog.workers {
			if !w.tasks[l.at.task] {
				continue
			}
			if able++; w.gear.Labeled(n.labels) {
				labeled = append(labeled, w)
			}
		}
	}

	switch {
	case able == 0:
		return "handler", fmt.Sprintf(message.NoHandler, l.at.task)
	case l.at.queue == store.Locks:
		return "labels", message.LockRequesterLost
	case len(labeled) == 0:
		return "labels", fmt.Sprintf(message.NoMatchingWorker, labelText(n.labels))
	}
	for _, u := range n.uses {
		most := 0
		for _, w := range labeled {
			most = max(most, w.gear.Has(u.Name))
		}
		if most < int(u.N) {
			return "resources", fmt.Sprintf(message.ResourceTooLarge, u.N, u.Name, most)
		}
	}
	return "resources", fmt.Sprintf(message.NoMatchingWorker, useText(n.uses))
}

// lacks returns a predicate that is true if lacking names the given gate.
func lacks(gate string) func(*look) bool {
	return func(l *look) bool {
		if len(l.crew.workers) > 0 { // nearly always
			return false
		}
		by, _ := l.lacking()
		return by == gate
	}
}

func whatLacks(l *look) string {
	_, what := l.lacking()
	return what
}

// short reports whether the run is blocked only by resources in use, not by slots.
func (l *look) short() bool {
	if len(l.crew.uses) == 0 {
		return false
	}
	bare := *l
	bare.crew, bare.saving = &crew{workers: l.crew.workers}, new(saving)
	return bare.choose() != nil
}

// labelText formats labels as "gpu = a100 or h100, and zone = eu".
func labelText(labels []store.Pair) string {
	var text strings.Builder
	for i, l := range labels {
		switch {
		case i > 0 && labels[i-1].Key == l.Key:
			text.WriteString(" or " + l.Value)
			continue
		case i > 0:
			text.WriteString(", and ")
		}
		if text.WriteString(l.Key); l.Value != "" {
			text.WriteString(" = " + l.Value)
		}
	}
	return text.String()
}

// useText formats resources as "4 gpu and 100 memory_mb".
func useText(uses []store.Use) string {
	each := make([]string, len(uses))
	for i, u := range uses {
		each[i] = fmt.Sprintf("%d %s", u.N, u.Name)
	}
	return strings.Join(each, " and ")
}
