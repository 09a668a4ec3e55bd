//go:build !race

package ai_test

import (
	"strings"
	"testing"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/ai"
	"github.com/escapement-go/scheduler/schedulertest"
)

func inTurn(lines ...string) string { return strings.Join(lines, "\n") }

// Each scripted call uses only what the question or an earlier result contains.
var incidentCases = []evalCase{
	{"on call", "What needs attention?", `findings {}`, "resize\ntrain\nberlin", nil},
	{"on call", "Who stopped the schedule cleanup, and why?", `get_schedule {"id": "cleanup"}`, "night-shift\nmigration", nil},
	{"workers", "Why do some attempts of resize fail?", `failure_groups {"task": "resize"}`, "libvips\n" + `(worker|node)\W+b\b`, nil},
	{
		"workers", "Why has train not started?",
		inTurn(`list_runs {"task": "train"}`, `get_run {"id": "$RUN"}`, `read_api {"path": "nodes"}`), `\ba10\b` + "\na10g", nil,
	},
	{"sites", "Which sites are healthy, and which are not?", `read_api {"path": "sites"}`, "lisbon\nberlin\npaper", nil},
	{"sites", "Has the schedule labels failed?", `list_runs {"schedule": "labels"}`, "berlin\npaper", nil},
	{"regressions", "Why does dump fail?", `list_runs {"task": "dump"}`, "permission denied", nil},
	{
		"regressions", "What is different since dump last worked?",
		inTurn(`list_runs {"task": "dump", "states": ["failed"]}`, `get_run {"id": "$RUN"}`), "last.success|changed\n--archive\nrole", nil,
	},
	{
		"workflows", "Would a retry of payroll transfer the money again?",
		inTurn(`list_runs {"task": "payroll"}`, `read_api {"path": "runs/$RUN/retry-plan"}`), "transfer\nkeep|kept|not (be )?repeat", nil,
	},
	{
		"parameters", "Run sales for EMEA every day at 6:00 UTC.",
		inTurn(`read_api {"path": "tasks", "match": "sales"}`,
			`propose_schedule {"id": "sales", "definition": {"cron": "0 6 * * *", "task": "sales", "input": {"params": {"region": "emea"}}}, "why": "requested"}`),
		"region\nemea", func(p ai.Proposal) bool { return strings.Contains(setTo(p.Set, "input"), `"emea"`) },
	},
}

func TestLongEvaluation_Incidents(t *testing.T) {
	server := evalServer(t)
	withIncidents(t, func(t *testing.T, observer *scheduler.Scheduler) {
		evaluate(t, &schedulertest.Scheduler{Scheduler: observer}, server, incidentCases)
	})
}
