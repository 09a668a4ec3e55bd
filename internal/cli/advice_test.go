package cli_test

import (
	"encoding/json"
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// suggestsCommand matches a health message that names a command, or an operation that has one.
var suggestsCommand = regexp.MustCompile(`escapement [a-z]|\b(resume|resolve|retry|cancel|delete) (the|it|queue)\b|\bit is retried\b`)

// adviceScenarios has, by message, a test that raises the alert, follows its advice and
// checks that the alert ends.
var adviceScenarios = map[string]func(*operator){
	message.ScheduleUndeclared: undeclaredSchedule,
	message.SchedulesStranded:  strandedSchedules,
	message.QueueUndeclared:    func(o *operator) { undeclaredLimits(o, "queues: {old: {limit: 1}}", "queues delete", "old -y") },
	message.TenantUndeclared:   func(o *operator) { undeclaredLimits(o, "tenants: {old: {limit: 1}}", "tenants set", "old") },

	message.BackupsIgnored:      ignoredBackups,
	message.BackupHeld:          heldBackups,
	message.BackupShared:        sharedBackups,
	message.VerifyBackups:       corruptArchive,
	message.QuorumRemedy:        func(o *operator) { lostQuorum(o, false) },
	message.QuorumUnrecoverable: func(o *operator) { lostQuorum(o, true) },

	message.TaskOptionsOutdated: outdatedTimeout,

	message.WorkflowsPaused: func(o *operator) { pausedWorkflow(o, false) },
	message.WorkflowsHeld:   func(o *operator) { pausedWorkflow(o, true) },

	message.LateSuccess:      lateResult{late: "succeeds", before: []string{"cancel"}, remedy: []string{"resolve"}}.run,
	message.LateFailure:      lateResult{late: "fails", before: []string{"cancel"}, remedy: []string{"retry"}}.run,
	message.LateReturn:       lateResult{late: "outlasts", remedy: []string{"resolve"}}.run,
	message.LateAfterResolve: lateResult{late: "fails", before: []string{"resolve"}, remedy: []string{"delete"}}.run,
	message.LateAfterRetry:   lateResult{late: "succeeds", before: []string{"retry"}, heir: time.Second, remedy: []string{"delete"}}.run,
	message.LateDuringRetry:  lateResult{late: "succeeds", before: []string{"retry"}, heir: time.Hour, remedy: []string{"cancel", "resolve"}}.run,
}

// adviceTestedElsewhere has the file and name of a test that follows the advice in Go,
// for the alerts that need the fixtures of another package.
var adviceTestedElsewhere = map[string][2]string{
	message.OffsiteHeld:         {"internal/backup/objstore/recovery_test.go", "TestUploader_HoldsHistoryDiscardedByRestore"},
	message.OffsiteShared:       {"internal/backup/objstore/location_test.go", "TestLongLocation_SharingEndsWithDeletedHistory"},
	message.TaskCrashHold:       {"internal/dispatch/crash_test.go", "TestCrash_ResumingTheQueueReleasesItsTask"},
	message.TaskAwaitsVoter:     {"internal/test/apitest/cluster/crash_diagnostics_test.go", "TestLongHealth_GuiltyTaskAwaitsVoter"},
	message.ScheduleRecreated:   {"internal/test/apitest/schedules/older_generation_test.go", "TestLongWithPrune_ReportsScheduleThatOlderGenerationRecreates"},
	message.ScheduleHasOlderRun: {"internal/test/apitest/schedules/merged_run_test.go", "TestOlderRun_IsNamedUntilRemedied"},
	message.RestoredRunsHeld:    {"worker/remote/site_restore_test.go", "TestLongHubRestore_HoldsRunsThatAnotherSiteMayHave"},
	message.LateStep:            {"worker/remote/kept_results_test.go", "TestLongKeptResult_OfStep"},
}

// healthMessages returns the messages that health problems consist of, by name.
func healthMessages(t *testing.T) map[string]string {
	t.Helper()
	kinds, err := os.ReadFile("../health/kinds.go")
	apitest.NoError(t, err)
	used := make(map[string]bool)
	for _, match := range regexp.MustCompile(`\bmessage\.(\w+)`).FindAllSubmatch(kinds, -1) {
		used[string(match[1])] = true
	}

	paths, err := filepath.Glob("../message/*.go")
	apitest.NoError(t, err)
	messages := make(map[string]string)
	for _, path := range paths {
		file, err := parser.ParseFile(token.NewFileSet(), path, nil, 0)
		apitest.NoError(t, err)
		for node := range ast.Preorder(file) {
			if spec, ok := node.(*ast.ValueSpec); ok && used[spec.Names[0].Name] {
				messages[spec.Names[0].Name], err = strconv.Unquote(spec.Values[0].(*ast.BasicLit).Value)
				apitest.NoError(t, err)
			}
		}
	}
	apitest.WantEqual(t, "messages found", len(messages), len(used))
	return messages
}

func TestAdvice_EverySuggestionHasATest(t *testing.T) {
	for name, text := range healthMessages(t) {
		test, elsewhere := adviceTestedElsewhere[text]
		covered := elsewhere || adviceScenarios[text] != nil
		if suggests := suggestsCommand.MatchString(text); suggests != covered {
			t.Errorf("message.%s: suggests a command: %v, but is in adviceScenarios: %v", name, suggests, covered)
		}
		if !elsewhere {
			continue
		}
		source, err := os.ReadFile(filepath.Join("../..", test[0]))
		if err != nil || !strings.Contains(string(source), "func "+test[1]+"(") {
			t.Errorf("message.%s: %s has no %s", name, test[0], test[1])
		}
	}
}

func TestLongAdvice_IsPermittedAndEndsTheAlert(t *testing.T) {
	for name, text := range healthMessages(t) {
		if scenario := adviceScenarios[text]; scenario != nil {
			t.Run(name, func(t *testing.T) { asOperator(t, text, scenario) })
		}
	}
}

// An operator has the command-line tool, and a console with the default permissions.
type operator struct {
	*shell
	advice string // the message under test
	seen   string // the text of its alert
}

func asOperator(t *testing.T, advice string, scenario func(*operator)) {
	t.Helper()
	t.Chdir(t.TempDir())
	synctest.Test(t, func(t *testing.T) {
		t.Cleanup(func() { time.Sleep(time.Hour) }) // lets background goroutines exit
		o := &operator{shell: newShell(t), advice: advice}
		o.env["ESCAPEMENT_URL"], o.env["ESCAPEMENT_TOKEN"] = "http://localhost/", "token"
		scenario(o)
	})
}

// start replaces the node, and lets it run for a while.
func (o *operator) start(opts ...scheduler.Option) {
	o.Helper()
	o.stop()
	o.connect(apitest.Start(o.T, append(opts, scheduler.WithNodeID("a"))...))
	time.Sleep(time.Minute)
}

func (o *operator) stop() {
	if o.sched != nil {
		apitest.Shutdown(o.T, o.sched)
		time.Sleep(time.Minute)
	}
}

// connect gives s a console that allows only the defaults, and what the alert has named.
func (o *operator) connect(s *scheduler.Scheduler) {
	o.sched, o.handler = s, console.New(s, console.Config{
		Token: "token", AllowResolve: strings.Contains(o.seen, "AllowResolve"), AllowDelete: strings.Contains(o.seen, "AllowDelete"),
	})
}

// find returns the alert that has a message, or nil.
func (o *operator) find(advice string) *console.Need {
	o.Helper()
	var status console.Status
	apitest.NoError(o.T, json.Unmarshal([]byte(o.run("status --json", 0)), &status))
	pattern := regexp.MustCompile(`%[a-z]`).ReplaceAllString(regexp.QuoteMeta(advice), ".*")
	for _, alert := range status.Alerts {
		if regexp.MustCompile(pattern).MatchString(alert.Text) {
			return &alert
		}
	}
	return nil
}

// wantAlert returns the details of the alert, and runs the commands that status adds to it.
func (o *operator) wantAlert() console.NeedAbout {
	o.Helper()
	alert := o.find(o.advice)
	if alert == nil {
		o.Fatalf("no alert has the message %q", o.advice)
	}
	o.seen = alert.Text
	o.connect(o.sched)
	o.runSuggestions()
	return alert.Values
}

// runSuggestions runs the commands that status prints below its alerts, and counts them.
func (o *operator) runSuggestions() int {
	o.Helper()
	matches := regexp.MustCompile(`See: escapement (.*)`).FindAllStringSubmatch(o.run("status", 0), -1)
	for _, match := range matches {
		o.run(match[1], 0)
	}
	return len(matches)
}

// follow runs a command that the alert must have named.
func (o *operator) follow(command, args string) {
	o.Helper()
	if !strings.Contains(o.seen, "escapement "+command) {
		o.Fatalf("the alert does not suggest %q: %s", command, o.seen)
	}
	o.run(command+" "+args, 0)
}

// wantNoAlerts checks that no alert is left after a while, not even another one.
func (o *operator) wantNoAlerts(after time.Duration) {
	o.Helper()
	time.Sleep(after)
	o.run("status --strict", 0, `No alerts`)
}
