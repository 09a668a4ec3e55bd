package console

import (
	"encoding/json"
	"runtime/debug"
	"slices"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/bridge"
)

// behind reaches what a scheduler does not show its users.
var behind = bridge.Of[*scheduler.Scheduler, scheduler.Option, scheduler.Call]()

// whole are the features that are about all runs, and closed to who sees a part of them.
var whole = []string{"advisor", "audit", "export", "journal", "nodes", "settings"}

func (a *api) meta(q *request, _ none) (Meta, error) {
	h := a.s.Health(q.ctx())
	m := Meta{
		Title: a.config.Title, User: q.user, Version: buildVersion(), Node: h.Node,
		Zone: behind.Zone(a.s), Now: a.now().UTC().Truncate(time.Millisecond), ReadOnly: a.config.ReadOnly, Allowed: []Action{}, Features: a.features,
	}
	if !q.scope.all() {
		m.Features = slices.DeleteFunc(slices.Clone(a.features), func(f string) bool { return slices.Contains(whole, f) })
	}
	for _, action := range actions {
		if q.authorize(action, Target{}) == nil {
			m.Allowed = append(m.Allowed, action)
		}
	}
	if q.present != nil && q.present(ChangeSchedule, Target{}) == nil {
		m.Features = append(slices.Clip(m.Features), "bring-back") // the past itself cannot be changed
	}
	return m, nil
}

// buildVersion is the version of the application's module, or the commit that it was built from.
func buildVersion() string {
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return ""
	}
	if v := info.Main.Version; v != "" && v != "(devel)" {
		return v
	}
	for _, s := range info.Settings {
		if s.Key == "vcs.revision" {
			return s.Value[:min(len(s.Value), 12)]
		}
	}
	return ""
}

// openapi answers with the description of the API, which a test makes from the table of routes.
func (a *api) openapi(*request, none) (json.RawMessage, error) {
	return files()["openapi.json"].plain, nil
}
