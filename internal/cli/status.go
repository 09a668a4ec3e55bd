package cli

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/internal/cli/cmdline"
	"github.com/escapement-go/scheduler/internal/cli/exit"
	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/internal/health"
	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/internal/version"
)

func (a *app) statusCommand() *cobra.Command {
	var strict bool
	cmd := a.buildCommand(apiCommand{
		use: "status", route: "GET status", short: "Show the nodes, backups, clocks and alerts of the whole cluster", hidden: []string{"as_of", "brief"},
		run: func(ctx context.Context, r *apiRequest, _ []string) error {
			doc, err := a.fetchAlerts(ctx, r)
			if err != nil {
				return err
			}
			var status console.Status
			if err := json.Unmarshal(doc, &status); err != nil {
				return err
			}
			nodes := table("nodes", "node=id", "status", "role=health.role", "voter", "contact", "behind", "clock=clock_offset", "level=health.level")
			if err := a.print(doc, nodes, backupTable(status.Nodes), a.alertTable("alerts", a.siteAccess(ctx))); err != nil {
				return err
			}

			if status.Partial {
				a.notef("Alerts about runs and schedules may be missing: this node is not ready, or is loading its history.")
			}
			if strict && needsAttention(&status) {
				return exit.Errorf(exit.Unavailable, "the cluster needs attention")
			}
			return nil
		},
	})
	cmd.Flags().BoolVar(&strict, "strict", false, "fail if a node is not ok, or on any alert other than a pending approval")
	return cmd
}

// fetchAlerts requests the overview or the status: in full for --json, and otherwise in brief.
func (a *app) fetchAlerts(ctx context.Context, r *apiRequest) (doc json.RawMessage, err error) {
	if !a.json {
		r.query.Set("brief", "true")
		if err = a.client.call(ctx, r, &doc); exit.Code(err) != exit.Usage {
			return doc, err
		}
		r.query.Del("brief") // a node before 0.10.0 rejects it
	}
	err = a.client.call(ctx, r, &doc)
	return doc, err
}

func needsAttention(s *console.Status) bool {
	return s.Partial || slices.ContainsFunc(s.Nodes, func(n console.Node) bool { return n.Status != "ok" }) ||
		slices.ContainsFunc(s.Alerts, func(n console.Need) bool { return n.Level != "person" })
}

// backupTable lists the local and off-site backups that the nodes report.
func backupTable(nodes []console.Node) tableRenderer {
	rows := [][]string{{"BACKUP", "NODE", "CURRENT TO", "ERROR"}}
	add := func(kind, node string, at time.Time, failure string) {
		row := []string{kind, node, "-", "-"}
		if !at.IsZero() {
			row[2] = at.Format(time.RFC3339)
		}
		if failure != "" {
			row[3] = shortenError(failure)
		}
		rows = append(rows, row)
	}
	for _, n := range nodes {
		if h := n.Health; h != nil && h.Backup != (scheduler.BackupHealth{}) {
			add("local", n.ID, h.Backup.Time, h.Backup.Error)
		}
		if h := n.Health; h != nil && h.Offsite != (scheduler.OffsiteHealth{}) {
			add("offsite", n.ID, h.Offsite.Synced, h.Offsite.Error)
		}
	}
	if len(rows) == 1 {
		rows = [][]string{{"No node reports a backup."}}
	}
	return func(json.RawMessage) [][]string { return rows }
}

// alertTable returns a renderer for the alerts at path. Each has its details below it.
func (a *app) alertTable(path string, access func(site string) console.HubAccess) tableRenderer {
	return func(doc json.RawMessage) [][]string {
		var alerts []console.Need
		if json.Unmarshal(jsonPath(doc, path), &alerts) != nil || len(alerts) == 0 {
			return [][]string{{"No alerts."}}
		}
		rows := [][]string{{"LEVEL", "SINCE", "ALERT"}}
		for _, n := range alerts {
			if n.Kind != "health" && n.Values.Problem != "" {
				continue // that problem's alert includes it
			}
			since := "-"
			if !n.Since.IsZero() {
				since = n.Since.Format(time.RFC3339)
			}
			rows = append(rows, []string{n.Level, since, n.Title})
			if sites := n.Values.Sites; sites != nil && len(*sites) > 1 {
				rows = append(rows, []string{"", "", "  Sites: " + shortenError(strings.Join(*sites, ", "))})
			}
			for _, line := range []string{n.Text, message.Display(n.Proof), a.nextCommand(&n, access)} {
				if line != "" {
					rows = append(rows, []string{"", "", "  " + line})
				}
			}
		}
		return rows
	}
}

// siteAccess returns a function that tells what a site grants its hub, or "" if the site is
// offline or too old, or that is unknown. Its first call requests the list of sites.
func (a *app) siteAccess(ctx context.Context) func(site string) console.HubAccess {
	list := sync.OnceValue(func() (page console.Sites) {
		_ = a.client.call(ctx, newGetRequest("sites", nil), &page) // the alerts then suggest no command
		return page
	})
	return func(site string) console.HubAccess {
		for _, w := range list().Sites {
			if w.Node == site && w.Connected && w.Site != nil {
				return console.HubAccess(w.Site.Access)
			}
		}
		return ""
	}
}

// nextAtSite is [app.nextCommand] for a run of a site. It suggests no command that the site would refuse.
func nextAtSite(site string, run scheduler.RunID, access console.HubAccess) string {
	switch access {
	case console.HubRead, console.HubOperate:
		return "See: escapement --site " + shellWord(site) + " runs explain " + run.String()
	case console.HubNone:
		return fmt.Sprintf("Run %v is at site %q. To inspect it from here, start that site with --hub-access read.", run, site)
	default:
		return fmt.Sprintf("Run %v is at site %q.", run, site)
	}
}

// nextCommand returns the command that shows more about an alert, if there is one.
func (a *app) nextCommand(n *console.Need, access func(site string) console.HubAccess) string {
	switch {
	case n.Values.Site != "" && !n.Values.Run.IsZero():
		return nextAtSite(n.Values.Site, n.Values.Run, access(n.Values.Site))
	case n.Values.Cause != "":
		return "See: " + a.client.invocation() + " runs list --cause " + n.Values.Cause
	case !n.Values.Run.IsZero():
		return "See: " + a.client.invocation() + " runs explain " + n.Values.Run.String()
	}
	return ""
}

func (a *app) healthCommand() *cobra.Command {
	var wait time.Duration
	var strict bool
	cmd := cmdline.NewCommand("health", "Show a node's health, and fail if it is unhealthy", func(ctx context.Context, _ []string) error {
		doc, err := a.awaitHealthy(ctx, wait, strict)
		if doc != nil {
			if err := a.print(doc, renderHealth); err != nil {
				return err
			}
		}
		return err
	})
	cmd.Flags().DurationVar(&wait, "wait", 0, "wait this long for the node to start and become healthy")
	cmd.Flags().BoolVar(&strict, "strict", false, "also fail on warnings, such as a failed backup")
	a.addWatchFlag(cmd)
	return cmd
}

// awaitHealthy checks the node's health until it is OK or wait has elapsed. It
// returns the last check's response, or nil if there was none.
func (a *app) awaitHealthy(ctx context.Context, wait time.Duration, strict bool) (json.RawMessage, error) {
	stop := a.showProgress(func() string { return "Waiting for the node" })
	defer stop()

	for deadline := time.Now().Add(wait); ; {
		var doc json.RawMessage
		err := a.client.call(ctx, newGetRequest("health", nil), &doc)
		if reasons, _ := splitProblems(doc); err == nil && string(jsonField(doc, "ok")) != "true" {
			err = exit.Errorf(exit.Unavailable, "the node is unhealthy")
		} else if err == nil && strict && len(reasons) > 0 {
			err = exit.Errorf(exit.Unavailable, "the node reports warnings")
		}
		if exit.Code(err) != exit.Unavailable || !time.Now().Before(deadline) || !clock.Sleep(ctx, 100*time.Millisecond) {
			return doc, err
		}
	}
}

// splitProblems returns the reasons of the errors and warnings in a health report, and
// the kinds of its notices, with the cause of a connection failure.
func splitProblems(doc json.RawMessage) (reasons, notices []string) {
	var h scheduler.Health
	_ = json.Unmarshal(doc, &h) // a missing report has no problems
	if len(h.Problems) == 0 {   // an earlier release
		return slices.DeleteFunc(h.Reasons, func(r string) bool { return health.FromReason(r).Severity == health.Info }), nil
	}
	for _, p := range h.Problems {
		if p.Kind == health.ConnectionFailing.Kind() {
			notices = append(notices, p.Kind+" ("+p.Reason+")")
		} else if p.Severity == string(health.Info) {
			notices = append(notices, p.Kind)
		} else {
			reasons = append(reasons, p.Reason)
		}
	}
	return reasons, notices
}

// renderHealth keeps notices out of the reasons, where they would hide real problems.
func renderHealth(doc json.RawMessage) [][]string {
	rows := details("reasons", "problems")(doc)
	reasons, notices := splitProblems(doc)
	label := "reasons:"
	for _, reason := range reasons {
		rows, label = append(rows, []string{label, reason}), ""
	}
	if len(notices) > 0 {
		rows = append(rows, []string{"notices:", strings.Join(notices, ", ")})
	}
	return rows
}

func (a *app) versionCommand() *cobra.Command {
	return cmdline.NewCommand("version", "Show the version of this tool, and of the server if one is configured", func(ctx context.Context, _ []string) error {
		versions := struct {
			Client string `json:"client"`
			Server string `json:"server,omitempty"`

			ClientRelease string `json:"client_release"`
			ServerRelease string `json:"server_release,omitempty"`
		}{Client: cmdline.BuildVersion(), ClientRelease: version.Release}

		target, err := a.client.selectContext()
		if err == nil && target.URL != "" {
			var meta json.RawMessage
			if err = a.client.call(ctx, newGetRequest("meta", nil), &meta); err == nil {
				_ = json.Unmarshal(jsonField(meta, "release"), &versions.ServerRelease) // absent before 0.6.0
				if json.Unmarshal(jsonField(meta, "version"), &versions.Server) != nil || versions.Server == "" {
					versions.Server = cmp.Or(versions.ServerRelease, "unknown")
				}
			}
		}
		if err := a.print(versions, details("client_release", "server_release")); err != nil {
			return err
		}
		a.noteRelease("tool", versions.Client, versions.ClientRelease)
		a.noteRelease("node", versions.Server, versions.ServerRelease)
		return err
	})
}

// noteRelease prints the release of a program whose version does not show it. It uses
// standard error, because scripts parse the lines on standard output.
func (a *app) noteRelease(program, build, release string) {
	if release != "" && !a.json && !strings.HasPrefix(build, "v"+release) {
		a.notef("The %s is built with Escapement %s.", program, release)
	}
}
