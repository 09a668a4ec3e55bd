package health

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/escapement-go/scheduler/internal/message"
)

// The sentences are those of the last release without kinds. Do not update them.
func TestKey_MatchesEarlierReleases(t *testing.T) {
	const run, at = "ab12c3d4-0000-7000-8000-000000000001", "2026-01-02T03:04:05Z"
	released := map[string]Problem{
		"run expiry and age-based history cleanup are on hold after the restart until the system clock is verified (automatic": ClockUnverified.New(""),

		`node "n1" has been unreachable since 2026-01-02`:                                             NodeUnreachable.New("n1", "n1", at).With("advice"),
		"Raft log writes are delayed by 2s: while":                                                    SheddingLow.New(LogLatency, "x"),
		"memory usage is at 90%: while":                                                               SheddingAll.New(Memory, "x"),
		"disk space is low (1 MiB":                                                                    SheddingAll.New(DiskSpace, "x"),
		"the last backup failed: x":                                                                   BackupFailed.New("", "y"),
		"this cluster started empty, but /backups has backups of cluster fe01 up to":                  BackupsIgnored.New("fe01", "/backups", "fe01", at),
		"log archiving failed, so point-in-time recovery does not cover recent changes":               ArchivingFailed.New("", "y"),
		"an archive file is corrupt: x":                                                               ArchiveCorrupt.New("", "y"),
		"daily verification of the log archive failed, so restoring to a time between 2026":           ArchiveUnverified.New("", at, at, "y"),
		"the log archive has a gap from 2026":                                                         ArchiveGap.New("", at, at),
		"the off-site backup failed: x":                                                               OffsiteFailed.New("", "y"),
		"recent changes cannot be restored from the off-site backup until a snapshot is uploaded":     OffsiteNeedsSnapshot.New(""),
		"backup history c0ffee in s3://b contains":                                                    OffsiteHeld.New("c0ffee", "c0ffee", "s3://b", "k"),
		"another instance also wrote backups to s3://b (backup":                                       OffsiteShared.New("id", "s3://b", "id"),
		`schedule "a:1" is blocked: x`:                                                                ScheduleBlocked.New("a:1", "a:1", "y"),
		`schedule "s" cannot enqueue an overdue run: queue`:                                           TickAwaitsTenant.New("s", "s", "t", 1),
		`schedule "s" has skipped 3 ticks`:                                                            SkippedForStep.New("s", "s", 4, run, "step"),
		`schedule "s" cannot fire: it`:                                                                ScheduleMissingUpstream.New("s", "s", "u"),
		"schedule files were not applied: x":                                                          ScheduleFilesRejected.New("", "y"),
		"a WithScheduleSource function failed, so the schedules that it last returned stay active: x": SchedulesUnchanged.New("", "y"),
		"schedules declared in code or files are not applied yet: x":                                  DeclarationPending.New("", "y"),
		"run " + run + " is waiting":                                                                  StepsIncompatible.New(run, run, "y"),
		`no worker can decode the input of task "{0}" (1 pending): x`:                                 InputUndecodable.New("{0}", 2, "{0}", "y"),
		`task "say \"hi\"" cannot run (1 pending): x`:                                                 TaskUnschedulable.New(`say "hi"`, 2, `say "hi"`, "y"),
		`canary version "v2" of task "t" was stopped (failed`:                                         CanaryStopped.New("t", "v2", "t", 1, "y"),
		`handler of task "t" is ignoring context cancellation (run`:                                   HandlerStuck.New("t", "t", run, at),
		`circuit breaker of queue "q" tripped after 5 of`:                                             BreakerProbing.New("q", "q", 6, 7, "1s"),
		`queue "q" has tripped per-key circuit breakers: 1`:                                           KeyBreakersTripped.New("q", "q", 2),
		"this node's worker is stalled: x":                                                            WorkerStalled.New("", "y"),
		"a WithBackground function failed: x":                                                         BackgroundFailed.New("", "y"),
		"outbox relay is stalled: x":                                                                  OutboxStalled.New("", "y"),
		`outbox cannot enqueue task "t" (attempts`:                                                    OutboxRejected.New("t", "t", 1, "y", run),
		"cannot delete expired outbox.Once results: x":                                                OutboxNotPruned.New("", "y"),
	}
	for sentence, more := range map[string]*Definition{
		"queues with a tripped circuit breaker": MoreBreakers, "failed canaries": MoreCanaries,
		"schedules whose trigger is not responding": MoreBlockedSchedules, "schedules blocked by MaxWaiting": MoreBlockedTicks,
		"schedules that are skipping ticks": MoreSkippingSchedules, "schedules with a missing dependency": MoreMissingUpstream,
		"runs waiting for a worker with compatible workflow code": MoreIncompatibleRuns, "tasks with undecodable input": MoreUndecodableTasks,
		"tasks without a worker": MoreUnschedulableTasks, "handlers ignoring context cancellation": MoreStuckHandlers,
	} {
		released["additional "+sentence+": 5"] = Summarize(make([]Problem, 11), more)[10]
	}
	if len(released) != len(releasedKeys) {
		t.Errorf("got %d sentences for %d frozen keys", len(released), len(releasedKeys))
	}

	for sentence, p := range released {
		old := FromReason(sentence)
		p.Reason = "reworded"
		if p.Key() != old.Key() || p.Severity != old.Severity {
			t.Errorf("%s: got key %q (%s), want %q (%s)", p.Kind, p.Key(), p.Severity, old.Key(), old.Severity)
		}
		if resource, name := p.About(); resource != Self && resource != Run {
			if oldResource, oldName := old.About(); oldResource != resource || oldName != name {
				t.Errorf("%q: got resource %d %q, want %d %q", sentence, oldResource, oldName, resource, name)
			}
		}
	}
}

func TestKey_DependsOnlyOnKindAndSubject(t *testing.T) {
	key := QueueStalled.New("a", "a", "30s", "run 1").Key()
	if later := QueueStalled.New("a", "a", "1m", "run 2").Key(); later != key {
		t.Errorf("the key changed from %q to %q", key, later)
	}
	for _, other := range []Problem{QueueStalled.New("b", "b", "30s", "run 1"), SuspendedKeysHoldPermits.New("a", "a", 1, 2)} {
		if other.Key() == key {
			t.Errorf("%q has the same key", other.Reason)
		}
	}
}

func TestNew_KeepsStructure(t *testing.T) {
	got := TaskUnschedulable.New("pay", 3, "pay", Detail(message.NoMatchingWorker, "a; b")).With(message.QuorumAtRisk)

	why := Text{fmt.Sprintf(message.NoMatchingWorker, "a; b"), "detail/no_matching_worker", []Text{{English: "a; b"}}}
	main := Text{`task "pay" cannot run (3 pending): ` + why.English, "task_unschedulable", []Text{{English: "3"}, {English: `"pay"`}, why}}
	reason := main.English + "; " + message.QuorumAtRisk
	want := Problem{
		Kind: "task_unschedulable", Subject: "pay", Severity: Warning, Reason: reason,
		Text: Text{English: reason, Parts: []Text{main, {English: message.QuorumAtRisk, ID: "detail/quorum_at_risk"}}},
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

// A message without an ID would silently stay in English.
func TestDetail_EveryNestedMessageHasAnID(t *testing.T) {
	kinds, err := os.ReadFile("kinds.go")
	if err != nil {
		t.Fatal(err)
	}
	use := regexp.MustCompile(`(?:health\.Detail\(|health\.Plain\(|\.With\(|setStep\(|\t\{)(message\.\w+)`)
	found := 0
	for _, dir := range []string{"../../cluster", "../node", "../dispatch", "../backup"} {
		files, _ := filepath.Glob(dir + "/*.go")
		for _, file := range slices.DeleteFunc(files, func(f string) bool { return strings.HasSuffix(f, "_test.go") }) {
			source, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			for _, m := range use.FindAllStringSubmatch(string(source), -1) {
				if found++; !strings.Contains(string(kinds), m[1]+":") {
					t.Errorf("%s nests %s, which detailIDs lacks", file, m[1])
				}
			}
		}
	}
	if found == 0 {
		t.Error("found no nested message")
	}
}

func TestKinds_AreDocumentedAndConsistent(t *testing.T) {
	doc, err := os.ReadFile("../../docs/reference/health.md")
	if err != nil {
		t.Fatal(err)
	}
	first := make(map[string]*Definition)
	for _, d := range definitions {
		if !strings.Contains(string(doc), fmt.Sprintf("`%s`", d.Kind())) {
			t.Errorf("docs/reference/health.md does not list %s", d.Kind())
		}
		if other := first[d.Kind()]; other != nil && other.resource != d.resource {
			t.Errorf("%s and %s concern different resources", d.id, other.id)
		}
		first[d.Kind()] = d
	}
}
