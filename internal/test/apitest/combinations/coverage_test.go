package combinations_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/escapement-go/scheduler"
)

// A guarantee names the checker that verifies an option, or explains why none does.
type guarantee struct {
	checker string
	reason  string

	drawnAs  string // the feature that uses the option, if its name differs
	always   bool   // every seed uses it
	notDrawn bool
}

func checkedBy(checker string) guarantee { return guarantee{checker: checker} }
func unchecked(reason string) guarantee  { return guarantee{reason: reason} }
func notDrawn(reason string) guarantee   { return guarantee{reason: reason, notDrawn: true} }
func everySeed(checker string) guarantee { return guarantee{checker: checker, always: true} }

// onlineCheckers report violations while a seed runs, unlike traceCheckers.
var onlineCheckers = []string{"errors", "fairness", "finish", "found", "gates", "halt", "indexes", "objectives", "quotas", "settings", "unique"}

const (
	noEffect   = "it must not change scheduling, so all other checkers apply"
	onlyPlaces = "it only prefers some of the eligible workers; package routing tests the distribution"
	backups    = "backups do not affect scheduling; the simulator and the recovery tests cover them"
	onlyTicks  = "it only decides when ticks occur; the simulator and package schedules cover that"
)

// guarantees has a row for every option. Constructors of the options in
// runspec.AllFields are listed in constructors instead.
var guarantees = map[string]guarantee{
	// Run options with a text form.
	"queue": checkedBy("identity"), "tenant": checkedBy("identity"), "key": checkedBy("identity"), "meta": checkedBy("identity"),
	"priority": checkedBy("fairness"),
	"timeout":  checkedBy("contexts"), "heartbeat_timeout": checkedBy("contexts"),
	"total_timeout": checkedBy("times"), "expire_after": checkedBy("times"),
	"exclusive":    checkedBy("exclusive"),
	"at_most_once": checkedBy("at most once"),
	"strict_retry": checkedBy("strict"),
	"shared_trace": checkedBy("traces"),
	"attempts":     checkedBy("attempts"), "backoff": checkedBy("attempts"), "max_backoff": checkedBy("attempts"),
	"backoff_factor": checkedBy("attempts"), "backoff_jitter": checkedBy("attempts"),
	"cost":             checkedBy("rates"),
	"broadcast":        checkedBy("broadcasts"),
	"pause_on_failure": checkedBy("failure pauses"),
	"unique_for":       checkedBy("unique"), "unique_per_tenant": checkedBy("unique"),
	"retain": unchecked(noEffect), "retain_failed": unchecked(noEffect),

	// Other run options.
	"In": checkedBy("times"), "At": checkedBy("times"),
	"Unique":   checkedBy("unique"),
	"WithID":   checkedBy("found"),
	"Debounce": checkedBy("debounce"), "DebounceMaxDelay": checkedBy("debounce"),
	"FromTask": notDrawn("it only selects the values for ChangeRuns, which is drawn with values of its own"),
	"Requires": checkedBy("placement"), "Uses": checkedBy("placement"),
	"Preemptible": checkedBy("contexts"),
	"Expect":      everySeed("objectives"),
	"StartWithin": checkedBy("fairness"),

	// Step options.
	"Needs": checkedBy("workflows"), "Undo": checkedBy("workflows"), "Finally": checkedBy("workflows"), "UndoWithParent": checkedBy("workflows"),
	"Optional":            unchecked("it matters only in static graphs, which package cleanup tests"),
	"KeepDependents":      unchecked("a model of which steps a retry repeats would copy the planner; package cleanup tests it"),
	"RepeatWithNeeds":     unchecked("as for KeepDependents"),
	"ValidateAfterReturn": notDrawn("it concerns only signals that cannot be decoded"),

	// Schedule options.
	"Overlap":    {checker: "overlap", drawnAs: "schedule"},
	"MaxRuns":    {reason: onlyTicks, drawnAs: "schedule"},
	"OncePerDay": {checker: "periods", drawnAs: "schedule"}, "OncePerWeek": {checker: "periods", drawnAs: "schedule"}, "OncePerMonth": {checker: "periods", drawnAs: "schedule"},
	"Paused": notDrawn("a paused schedule has no runs"),

	"Queue.Limit": checkedBy("limits"), "Queue.KeyLimit": checkedBy("limits"),
	"Queue.Rate": checkedBy("rates"), "Queue.KeyRate": checkedBy("rates"), "Queue.StrictRate": checkedBy("rates"),
	"Queue.Breaker": checkedBy("breakers"), "Queue.KeyBreaker": checkedBy("breakers"),
	"Queue.MaxActive": checkedBy("active"), "Queue.KeyMaxActive": checkedBy("active"),
	"Queue.MaxWaiting": checkedBy("quotas"),
	"Queue.Ordered":    checkedBy("order"),
	"Queue.Routing":    unchecked(onlyPlaces),

	"Tenant.Like":       checkedBy("settings"),
	"Tenant.Weight":     checkedBy("fairness"),
	"Tenant.Limit":      checkedBy("limits"),
	"Tenant.Rate":       checkedBy("rates"),
	"Tenant.MaxWaiting": checkedBy("quotas"), "Tenant.MaxSchedules": checkedBy("quotas"), "Tenant.Calls": checkedBy("quotas"),
	"Tenant.MaxUses": checkedBy("limits"), "Tenant.MaxUsesPerRun": checkedBy("limits"),

	// Options of nodes and remote workers.
	"WithHandler": everySeed("outcomes"), "WithTasks": everySeed("errors"), "WithNodeID": everySeed("crashes"),
	"WithQueue": everySeed("settings"), "WithTenant": everySeed("settings"), "WithApp": everySeed("settings"),
	"WithLabel": everySeed("placement"), "WithResource": everySeed("placement"),
	"WithLogger":       {reason: noEffect, always: true},
	"WithPrune":        checkedBy("settings"),
	"WithConcurrency":  checkedBy("slots"),
	"WithBatch":        checkedBy("placement"),
	"WithDrainTimeout": checkedBy("contexts"),
	"WithCodec":        checkedBy("workflows"),
	"WithOnFailed":     checkedBy("outcomes"),
	"WithCluster":      checkedBy("found"), "WithDataDir": checkedBy("found"),
	"WithAcceptedFindings": notDrawn("only Check reads it"),
	"WithWorkflowCheck":    notDrawn("only Check reads it"),
	"WithStrictValues":     unchecked("no value loses data, so all other checkers apply"),
	"WithStrictInputs":     unchecked("no input has unknown fields, so all other checkers apply"),
	"WithCrashReports":     unchecked(noEffect),
	"WithoutOvertaking":    unchecked("all other checkers apply to both orders, which package dispatch compares"),
	"WithoutDataDir":       unchecked("it selects the default"),
	"WithEdition":          unchecked("all other checkers apply to any mixture of processes with and without it"),
	"WithRouter":           unchecked(onlyPlaces),
	"WithRunCache":         unchecked(noEffect), "WithMaxPayload": unchecked(noEffect), "WithDiskReserve": unchecked(noEffect),
	"WithMiddleware": unchecked(noEffect), "WithMeterProvider": unchecked(noEffect), "WithTracerProvider": unchecked(noEffect),

	"WithFunc":       notDrawn("it calls WithHandler"),
	"WithWorkflow":   notDrawn("it calls WithGraph"),
	"WithGraph":      notDrawn("its handler declares steps without waiting; package cleanup tests it"),
	"WithBackground": notDrawn("it only starts a goroutine"),
	"WithLog":        notDrawn("the log stores share a conformance suite"),
	"WithRetention":  checkedBy("debounce"),
	"WithBackups":    notDrawn(backups), "WithAutoRestore": notDrawn(backups), "WithSelfContainedBackups": notDrawn(backups),
	"WithSchedule": notDrawn("schedules are created at run time instead"), "WithCron": notDrawn("it calls WithSchedule"),
	"WithScheduleFile": notDrawn(onlyTicks), "WithScheduleSource": notDrawn(onlyTicks), "WithStrictScheduleFiles": notDrawn(onlyTicks),
	"WithCalendar": notDrawn(onlyTicks), "WithTrigger": notDrawn(onlyTicks), "WithZone": notDrawn(onlyTicks),
	"WithOnMissed": notDrawn("it only reports ticks"), "WithOnRecovered": notDrawn("it only reports a schedule's runs"),
}

// constructors lists the functions that set rows of runspec.AllFields. One whose name
// is that of its row, like Cost for "cost", need not be listed.
var constructors = []string{"InQueue", "ForTenant", "Retry"}

// allOptions returns the name of every option, from the tables and the public API.
func allOptions(t *testing.T) []string {
	t.Helper()
	queue, _ := settingFields[scheduler.Queue]()
	tenant, _ := settingFields[scheduler.Tenant]()
	names := slices.Concat(runOptionNames(), queue, tenant)

	files, err := filepath.Glob("../../../../*.go")
	if err != nil || len(files) == 0 {
		t.Fatalf("no sources of the root package: %v", err)
	}
	for _, path := range files {
		file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.ParseComments|parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		for _, decl := range file.Decls {
			f, ok := decl.(*ast.FuncDecl)
			if !ok || !returnsOption(f) || strings.HasSuffix(path, "_test.go") || slices.Contains(constructors, f.Name.Name) {
				continue
			}
			if !slices.ContainsFunc(names, func(name string) bool { return strings.EqualFold(strings.ReplaceAll(name, "_", ""), f.Name.Name) }) {
				names = append(names, f.Name.Name)
			}
		}
	}
	return names
}

func returnsOption(f *ast.FuncDecl) bool {
	if f.Recv != nil || !f.Name.IsExported() || f.Type.Results.NumFields() != 1 || strings.Contains(f.Doc.Text(), "Deprecated:") {
		return false
	}
	result, ok := f.Type.Results.List[0].Type.(*ast.Ident)
	return ok && slices.Contains([]string{"Option", "RunOption", "StepOption", "ScheduleOption"}, result.Name) || strings.HasPrefix(f.Name.Name, "OncePer")
}

func TestOptions_HaveGuarantees(t *testing.T) {
	names := allOptions(t)
	for _, name := range names {
		switch g := guarantees[name]; {
		case g.checker == "" && g.reason == "":
			t.Errorf("%s: add it to guarantees, with its checker or the reason that it has none", name)
		case g.checker != "" && traceCheckers[g.checker] == nil && !slices.Contains(onlineCheckers, g.checker):
			t.Errorf("%s: there is no checker %q", name, g.checker)
		}
	}
	for name := range guarantees {
		if !slices.Contains(names, name) {
			t.Errorf("guarantees lists %s, which is not an option", name)
		}
	}
}

func TestOptions_AreDrawn(t *testing.T) {
	drawn := make(map[string]bool)
	for seed := range thoroughSeeds {
		maps.Copy(drawn, newPlan(uint64(1+seed)).drawn)
	}
	for _, name := range slices.Concat(allOptions(t), slices.Sorted(maps.Keys(operations))) {
		if g := guarantees[name]; !drawn[name] && !drawn[g.drawnAs] && !g.always && !g.notDrawn {
			t.Errorf("%s is never drawn: give it values in options_test.go, or add it to extraOptions", name)
		}
	}
}
