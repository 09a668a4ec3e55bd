package cli

import (
	"encoding/json"
	"strconv"
	"time"

	"github.com/spf13/cobra"
)

func (a *app) sitesCommand() *cobra.Command {
	return parentCommand("sites", "List and remove the sites of a hub",
		a.buildCommand(apiCommand{use: "list", route: "GET sites", short: "List sites; --json adds their schedules and problems", renderer: siteTable}),
		a.buildCommand(apiCommand{
			use: "remove SITE", route: "DELETE sites/{name}", confirm: "Remove site %q, and fail the runs that it holds with an unknown outcome?",
		}),
	)
}

func siteTable(doc json.RawMessage) [][]string {
	rows := table("sites", "name=node", "connected", "runs", "seen=site.last_seen", "file=site.file", "version=site.file_version")(doc)
	if len(rows) == 0 {
		return nil
	}
	rows[0] = append(rows[0], "CLOCK", "PROBLEMS", "ACCESS")
	for i, site := range jsonElements(jsonPath(doc, "sites")) {
		var status struct {
			LastSeen    string        `json:"last_seen"`
			ClockOffset time.Duration `json:"clock_offset"`
			Problems    []struct{}    `json:"problems"`
			Alerts      []string      `json:"alerts"`
		}
		cells := []string{"-", "-"}
		if err := json.Unmarshal(jsonPath(site, "site"), &status); err == nil && status.LastSeen != "" {
			cells = []string{status.ClockOffset.Round(time.Millisecond).String(), strconv.Itoa(len(status.Problems) + len(status.Alerts))}
		}
		cells = append(cells, formatCell(jsonPath(site, "site.access")))
		rows[i+1] = append(rows[i+1], cells...)
	}
	return rows
}
