package health

import (
	"regexp"
	"strconv"
	"strings"
)

// Releases up to format level 2 report only the text of a problem, and derive the
// key of its alert from the first words. Their nodes can share a cluster with this
// release, and their open alerts are stored, so the keys of their problems are
// frozen here. New kinds need no entry.

// releasedKeys holds those first words by kind, or by kind and subject. {0} stands
// for the first argument.
var releasedKeys = map[string]string{
	"clock_unverified":            "run expiry and age-based history cleanup are on hold after the restart until the system clock is verified ",
	"node_unreachable":            "node {0} has been unreachable since ",
	"overloaded log_latency":      "Raft log writes are delayed by ",
	"overloaded memory":           "memory usage is at ",
	"overloaded disk_space":       "disk space is low ",
	"backup_failed":               "the last backup failed",
	"backups_ignored":             "this cluster started empty, but {0} has backups of cluster {1} up to ",
	"archiving_failed":            "log archiving failed, so point-in-time recovery does not cover recent changes",
	"archive_corrupt":             "an archive file is corrupt",
	"archive_unverified":          "daily verification of the log archive failed, so restoring to a time between ",
	"archive_gap":                 "the log archive has a gap from ",
	"offsite_failed":              "the off-site backup failed",
	"offsite_needs_snapshot":      "recent changes cannot be restored from the off-site backup until a snapshot is uploaded",
	"offsite_held":                "backup history {0} in {1}",
	"offsite_shared":              "another instance also wrote backups to {0} ",
	"schedule_blocked":            "schedule {0} is blocked",
	"schedule_over_quota":         "schedule {0} cannot enqueue an overdue run",
	"schedule_skipping":           "schedule {0} has skipped ",
	"schedule_missing_dependency": "schedule {0} cannot fire",
	"schedule_files_rejected":     "schedule files were not applied",
	"schedule_source_failed":      "a WithScheduleSource function failed, so the schedules that it last returned stay active",
	"schedules_not_applied":       "schedules declared in code or files are not applied yet",
	"workflow_incompatible":       "run {0}",
	"input_undecodable":           "no worker can decode the input of task {1} ",
	"task_unschedulable":          "task {1} cannot run ",
	"canary_stopped":              "canary version {0} of task {1} was stopped ",
	"handler_stuck":               "handler of task {0} is ignoring context cancellation ",
	"breaker_tripped":             "circuit breaker of queue {0} tripped after ",
	"key_breakers_tripped":        "queue {0} has tripped per-key circuit breakers",
	"worker_stalled":              "this node's worker is stalled",
	"background_failed":           "a WithBackground function failed",
	"outbox_stalled":              "outbox relay is stalled",
	"outbox_rejected":             "outbox cannot enqueue task {0} ",
	"outbox_not_pruned":           "cannot delete expired outbox.Once results",

	"omitted breaker_tripped":             "additional queues with a tripped circuit breaker",
	"omitted canary_stopped":              "additional failed canaries",
	"omitted schedule_blocked":            "additional schedules whose trigger is not responding",
	"omitted schedule_over_quota":         "additional schedules blocked by MaxWaiting",
	"omitted schedule_skipping":           "additional schedules that are skipping ticks",
	"omitted schedule_missing_dependency": "additional schedules with a missing dependency",
	"omitted workflow_incompatible":       "additional runs waiting for a worker with compatible workflow code",
	"omitted input_undecodable":           "additional tasks with undecodable input",
	"omitted task_unschedulable":          "additional tasks without a worker",
	"omitted handler_stuck":               "additional handlers ignoring context cancellation",
}

var (
	// firstWords matches the words and quoted names before the first number or detail.
	firstWords = regexp.MustCompile(`^(?:"(?:\\.|[^"\\])*"|[^":;(0-9])*`)

	namedResource = regexp.MustCompile(`\b(node|task|schedule|queue) ("(?:\\.|[^"\\])*")`)
	resourceNouns = map[string]Resource{"node": Peer, "task": Task, "schedule": Schedule, "queue": Queue}
)

// FromReason returns the problem that a ready node of an earlier release reported as
// text. It has no kind, but the same key as if this release had reported it.
func FromReason(reason string) Problem {
	p := Problem{Severity: Warning, Reason: reason}
	if p.Key() == releasedKeys[ClockUnverified.id] {
		p.Severity = ClockUnverified.severity
	}
	return p
}

func (p Problem) releasedKey() (key string, ok bool) {
	if p.Kind == "" {
		return firstWords.FindString(p.Reason), true
	}
	template, ok := releasedKeys[p.Kind]
	if !ok {
		template, ok = releasedKeys[p.Kind+" "+p.Subject]
	}
	var pairs []string
	for i, arg := range p.Text.arguments() {
		pairs = append(pairs, "{"+strconv.Itoa(i)+"}", arg.English)
	}
	return firstWords.FindString(strings.NewReplacer(pairs...).Replace(template)), ok
}

// resourceIn returns the resource that the text of an earlier release names.
func resourceIn(reason string) (resource Resource, name string) {
	m := namedResource.FindStringSubmatch(firstWords.FindString(reason))
	if m == nil {
		return Self, ""
	}
	name, _ = strconv.Unquote(m[2]) // it was written with %q
	return resourceNouns[m[1]], name
}
