package reconcile

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/engine/cron"
	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/internal/schedule/forecast"
	"github.com/escapement-go/scheduler/store"
)

// ruleEdition is the lint rule for an application whose processes have different editions.
const ruleEdition = "edition"

// editionRollout is the time allowed for a deploy that changes the edition.
const editionRollout = time.Hour

// lintEditions reports each application whose processes have had different editions for
// longer than [editionRollout]. It names the oldest process that lacks the newest edition.
func (r *Reconciler) lintEditions() (found []forecast.LintFinding) {
	_, now := r.node.Replica.Now()
	byApp := make(map[string][]store.Session)
	for _, ses := range slices.Collect(node.Walk(r.node, (*store.State).Sessions)) {
		live := !ses.Ended && !ses.Lost && !ses.Stops
		isSite := ses.Site != nil // a cluster of its own, which lints itself
		if live && !isSite && time.Duration(now-ses.Opened) > editionRollout {
			byApp[ses.App] = append(byApp[ses.App], ses)
		}
	}

	for _, app := range slices.Sorted(maps.Keys(byApp)) {
		all := byApp[app]
		slices.SortFunc(all, func(a, b store.Session) int {
			return cmp.Or(cmp.Compare(b.Edition, a.Edition), cmp.Compare(a.ID, b.ID))
		})
		newest := all[0]
		if i := slices.IndexFunc(all, func(ses store.Session) bool { return ses.Edition != newest.Edition }); i >= 0 {
			text := fmt.Sprintf(message.LintEditionsMixed, newest.Node, newest.Edition, len(all)-i, all[i].Node)
			found = append(found, clusterFinding(cron.Warning, ruleEdition, text))
		}
	}
	return found
}
