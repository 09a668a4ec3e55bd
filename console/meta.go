package console

import (
	"encoding/json"
	"runtime/debug"
	"slices"
	"strings"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/bridge"
	"github.com/escapement-go/scheduler/internal/version"
)

type metadataHTTPHandler struct {
	sched    *scheduler.Scheduler
	now      func() time.Time
	config   *Config
	features []string
}

// globalFeatures are hidden from users restricted to certain tenants or queues.
var globalFeatures = []string{"advisor", "audit", "backup", "export", "health", "journal", "nodes", "purge", "settings", "status"}

func (h *metadataHTTPHandler) get(q *apiRequest, _ noContent) (Meta, error) {
	health := internals.Node(h.sched).BasicHealth()
	m := Meta{
		Title: h.config.Title, User: q.user, Version: buildVersion(), Node: health.Node,
		Zone: internals.Node(h.sched).Zone(), Now: h.now().UTC().Truncate(time.Millisecond), ReadOnly: h.config.ReadOnly, Allowed: []Action{}, Features: h.features,
	}
	m.Release = version.Release
	m.Unauthenticated = h.config.localOnly()
	if age := internals.Node(h.sched).RetentionPeriod(); age > 0 {
		m.Retention = age.String()
	}
	if !q.scope.unrestricted() {
		m.Features = slices.DeleteFunc(slices.Clone(h.features), func(f string) bool { return slices.Contains(globalFeatures, f) })
	}
	if q.scope.unrestricted() && hasSites(h.sched) {
		m.Features = append(slices.Clip(m.Features), "hub")
	}
	for _, action := range actions {
		if q.authorize(action, Target{}) == nil {
			m.Allowed = append(m.Allowed, action)
		}
	}
	if q.authorizeLive != nil && q.authorizeLive(ChangeSchedule, Target{}) == nil {
		m.Features = append(slices.Clip(m.Features), "bring-back") // offered in historical views, but writes to the present
	}
	return m, nil
}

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

// OpenAPI returns the OpenAPI 3.1 document of the HTTP API, as JSON.
func OpenAPI() []byte {
	data, _ := dist.ReadFile("dist/openapi.json") // the file is embedded
	return data
}

// openapi serves the document that openapi_test.go generates from the route table.
func (h *metadataHTTPHandler) openapi(*apiRequest, noContent) (json.RawMessage, error) {
	return assets()["openapi.json"].plain, nil
}

// listFeatures returns the sorted value of [Meta.Features] for an unrestricted user.
func listFeatures(s *scheduler.Scheduler, routes []apiRoute, advisor bool) (features []string) {
	for _, r := range routes {
		segment, _, _ := strings.Cut(r.path, "/")
		features = append(features, segment)
	}
	if advisor {
		features = append(features, "advisor")
	}
	if slices.ContainsFunc(internals.Settings(s), func(o bridge.Setting) bool { return o.Name == "WithBackups" && !o.Usual }) {
		features = append(features, "past") // as_of is supported
	}
	if internals.Node(s).Commands() != nil {
		features = append(features, "serve") // the node is "escapement serve", not a Go application
	}
	slices.Sort(features)
	return slices.Compact(features)
}

func (h *metadataHTTPHandler) settings(q *apiRequest, _ noContent) (Settings, error) {
	if !q.scope.unrestricted() {
		return Settings{}, errForbidden
	}
	settings := internals.Settings(h.sched)
	for _, option := range []struct {
		name string
		set  bool
	}{
		{"Password", h.config.Password != ""},
		{"Token", h.config.Token != ""},
		{"Authorize", h.config.Authorize != nil},
		{"User", h.config.User != nil},
		{"Scope", h.config.Scope != nil},
		{"Mask", h.config.Mask != nil},
		{"ReadOnly", h.config.ReadOnly},
		{"AllowBackup", h.config.AllowBackup},
		{"AllowDelete", h.config.AllowDelete},
		{"AllowResolve", h.config.AllowResolve},
		{"Path", h.config.Path != ""},
	} {
		s := bridge.Setting{Name: "console.Config." + option.name, Usual: !option.set}
		if option.set {
			s.Value = "on"
		}
		settings = append(settings, s)
	}
	return Settings{Settings: settings}, nil
}
