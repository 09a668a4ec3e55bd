package store

import (
	"bytes"
	"errors"
	"fmt"
	"slices"

	"github.com/tinylib/msgp/msgp"

	"github.com/escapement-go/scheduler/internal/format"
)

// Format levels. Every state starts at Level1, and the leader raises the level
// through the log once all members support the next one. The commands, fields
// and [State.Apply] behavior of a released level never change.
const (
	Level1  = 1 // frozen in release 0.2.0
	Level2  = 2 // frozen in release 0.3.0
	Level3  = 3 // frozen in release 0.4.0
	Level4  = 4 // frozen in release 0.5.0
	Level5  = 5 // frozen in release 0.6.0
	Level6  = 6 // frozen in release 0.7.0
	Level7  = 7 // frozen in release 0.8.0
	Level8  = 8 // frozen in release 0.9.0
	Level9  = 9 // frozen in release 0.10.0
	Level10 = 10
)

// ErrFormatLevel means that a feature requires upgrading all nodes; see [LevelError].
var ErrFormatLevel = errors.New("cluster format level is too low")

// A LevelError reports that a feature is unavailable until every node of the
// cluster has been upgraded. The rejected call had no effect.
type LevelError struct {
	Feature  string
	Required uint16 // format level that introduced the feature
	Active   uint16 // format level of the cluster
}

// Error implements error.
func (e *LevelError) Error() string {
	return fmt.Sprintf("%s requires format level %d, but the cluster is at level %d: upgrade all nodes first", e.Feature, e.Required, e.Active)
}

// Unwrap returns [ErrFormatLevel].
func (e *LevelError) Unwrap() error { return ErrFormatLevel }

// AtLevel reports whether the cluster has upgraded its data format to at least the
// given version, such as [Level2]. Once true, it stays true.
func (s *stateMachineContext) AtLevel(level uint16) bool { return s.meta.Level >= level }

// A versionGatedFeature is a command kind or field that was added after [Level1].
type versionGatedFeature struct {
	name   string // as shown in a [LevelError]
	level  uint16
	usedBy func(*Command) bool
}

// features lists the commands and fields that must stay out of the Raft log until all
// nodes are upgraded to support them. An older node would stop at an unknown command.
// It would skip an unknown field, and its state would diverge.
var features = append([]versionGatedFeature{
	{"auditing a bulk operation", Level2, func(c *Command) bool { return c.By != nil && (c.By.Operation != 0 || c.By.Filter != "") }},
	{"WorkingDays", Level2, storesExclusion(func(x Exclusion) bool { return x.WorkingDays })},
	{"using a recurring iCalendar event with a custom time zone (VTIMEZONE)", Level2, storesExclusion(func(x Exclusion) bool { return x.DefinesZones })},
	{"setting a step's start time with At", Level2, addsStep(func(s *Step) bool { return s.At != 0 })},
	{"UndoWithParent", Level2, addsStep(func(s *Step) bool { return s.UndoWithParent || s.Adoption != nil })},
	{"recording the outcome of a workflow's wait for a step or signal", Level2, usesWaits},
	{"PauseOnFailure", format.PauseOnFailure.Level(), func(c *Command) bool {
		return c.Run != nil && c.Run.Row != nil && c.Run.Row.FailurePause() != nil
	}},
	{"PauseOnFailure", format.PauseOnFailure.Level(), addsStep(func(s *Step) bool { return s.More != nil && s.More.Order != 0 })},
	{"WaitAny", Level2, usesWaitAny},
	{"an idempotency key for a signal", Level2, func(c *Command) bool { return c.Signal != nil && c.Signal.Signal.Key != "" }},
	{"type-checking a codec-encoded signal value", Level2, func(c *Command) bool { return c.Signal != nil && !c.Signal.Signal.CheckedFor.IsZero() }},
	{"SendOrStart", Level2, func(c *Command) bool { return c.Enqueue != nil && c.Enqueue.Signal != nil }},
	{"adding steps to a canceled run", Level2, func(c *Command) bool { return c.Steps != nil && c.Steps.Late != nil }},
	{"recording how a workflow step is retried", format.StepRetryFacts.Level(), addsStep((*Step).hasRetryFacts)},
	{"resuming a workflow step from its checkpoint", format.StepKeepsCheckpoint.Level(), addsNewStep(func(n *NewStep) bool { return len(n.Checkpoint) > 0 })},
	{"StrictRetry", format.StrictRetry.Level(), addsNewStep((*NewStep).continuesStrictly)},
	{"calling a workflow update", format.Updates.Level(), usesUpdates},
	{"receiving a workflow update", format.Updates.Level(), addsStep((*Step).IsUpdateWait)},
	{"replying to a workflow update", format.Updates.Level(), addsStep(func(s *Step) bool { return s.Reply() != nil })},
	{"tracing a workflow update", format.UpdateTraces.Level(), usesUpdateTraces},
	{"Task.Start", format.IndependentRuns.Level(), addsNewStep((*NewStep).usesIndependentRuns)},
	{"reporting overdue attempts of a canary", format.CanaryAttempts.Level(), func(c *Command) bool { return c.Expire != nil && len(c.Expire.Overdue) > 0 }},
	{"Debounce", Level2, func(c *Command) bool { return c.Enqueue != nil && c.Enqueue.debounces() }},
	{"skipping duplicate runs in a batch enqueue", Level2, func(c *Command) bool { return c.Enqueue != nil && c.Enqueue.SkipDuplicates }},
	{"recording the schedule of a copied input", format.InputSchedule.Level(), func(c *Command) bool {
		return c.Enqueue != nil && slices.ContainsFunc(c.Enqueue.Runs, func(n NewRun) bool { return n.InputSchedule != "" })
	}},
	{"confirming that a task varies by process", format.VaryingPlacement.Level(), func(c *Command) bool { return c.Kind == KindSettleVarying }},
	{"making schedules follow their task again", format.PlacementMarks.Level(), (*Command).endsMarks},
	{"copying the tick of a run", format.InheritedTicks.Level(), copiesTick},
	{"copying the period of a run", format.InheritedPeriods.Level(), copiesPeriod},
	{"Reschedule", Level2, func(c *Command) bool { return c.Kind == KindReschedule }},
	{"ChangeRuns", format.RunChanges.Level(), func(c *Command) bool { return c.Kind == KindChangeRun }},
	{"ChangeRuns", format.RunChanges.Level(), addsNewStep(func(n *NewStep) bool { return n.Overridden != 0 || n.Overrides != nil })},
	{"Publish", Level2, func(c *Command) bool { return c.Steps != nil && c.Steps.Publish != nil }},
	{"Queue.StrictRate", Level2, func(c *Command) bool { return c.Queue != nil && c.Queue.StrictRate }},
	{"Queue.Ordered", Level2, func(c *Command) bool { return c.Queue != nil && c.Queue.Ordered }},
	{"a tenant quota on resources", format.ResourceQuotas.Level(), func(c *Command) bool { return c.Queue != nil && c.Queue.limitsResources() }},
	{"limiting active runs", Level2, func(c *Command) bool { return c.Queue != nil && (c.Queue.MaxActive > 0 || c.Queue.KeyMaxActive > 0) }},
	{"Queue.KeyBreaker", Level2, func(c *Command) bool {
		return c.Queue != nil && (c.Queue.KeyBreaker.Min > 0 || c.QueuePart == QueueKeyShut)
	}},
	{"Breaker.OnRetryAfter", format.RetryAfterHolds.Level(), func(c *Command) bool {
		return c.Queue != nil && (c.Queue.Breaker.OnRetryAfter || c.Queue.KeyBreaker.OnRetryAfter)
	}},
	{"Breaker.MaxPause", format.BreakerMaxPause.Level(), func(c *Command) bool {
		return c.Queue != nil && (c.Queue.Breaker.MaxPause != 0 || c.Queue.KeyBreaker.MaxPause != 0)
	}},
	{"storing a typed error", format.TypedErrors.Level(), usesTypedErrors},
	{"moving a run off an overloaded worker", format.Moves.Level(), func(c *Command) bool { return c.Kind == KindMove }},
	{"recording the sender of a signal", format.SignalSender.Level(), func(c *Command) bool { return c.Signal != nil && !c.Signal.Sender.IsZero() }},
	{"isolating runs that crash their process", format.CrashIsolation.Level(), func(c *Command) bool {
		return c.EndLease != nil && (c.EndLease.Suspicion != nil || c.EndLease.Blame != 0)
	}},
	{"testing whether runs crash their process", format.Quarantine.Level(), func(c *Command) bool {
		return c.Kind == KindLoseSession || c.EndLease != nil && c.EndLease.Quarantine != nil
	}},
	{"clearing the suspects of a process that returned", format.Acquittal.Level(), usesAcquittal},
	{"reporting how a process died", format.CrashEvidence.Level(), func(c *Command) bool { return c.Open != nil && c.Open.Exit != nil }},
	{"deleting a queue", format.QueueDeletion.Level(), func(c *Command) bool { return c.Queue != nil && c.QueuePart == QueueDelete }},
	{"appending to a stream", format.Streams.Level(), func(c *Command) bool { return c.Kind == KindAppendItems }},
	{"Resolve", format.Resolve.Level(), func(c *Command) bool { return c.Kind == KindResolve }},
	{"recording a late result", format.LateResults.Level(), func(c *Command) bool { return c.Kind == KindLateResult }},
	{"keeping a late result", format.KeptResults.Level(), func(c *Command) bool { return c.LateResult != nil && c.LateResult.Keep != nil }},
	{"attaching a site", format.Sites.Level(), func(c *Command) bool { return c.Kind == KindAcceptRuns || c.Open != nil && c.Open.Site != nil }},
	{"tracking the runs of a restored site or hub", format.SiteRestores.Level(), func(c *Command) bool {
		reserves := c.Accept != nil && slices.ContainsFunc(c.Accept.Runs, func(a AcceptedRun) bool { return a.Lease.Reserved })
		return reserves || c.Kind == KindClaimRuns || c.SiteOffline
	}},
	{"RemoveSite", format.Sites.Level(), func(c *Command) bool { return c.Kind == KindRemoveSite }},
	{"reporting a site's outcome", format.Sites.Level(), func(c *Command) bool {
		return c.Complete != nil && slices.ContainsFunc(c.Complete.Reports, func(r Report) bool { return r.Site != nil })
	}},
	{"deleting runs", format.Erasure.Level(), func(c *Command) bool { return c.Kind == KindDeleteRuns }},
	{"deleting runs at sites", format.SiteDeletions.Level(), func(c *Command) bool {
		return c.DeleteRuns != nil && len(c.DeleteRuns.AtSites) > 0 || c.Claim != nil && c.Claim.Deleted != nil
	}},
	{"erasing versions of a schedule", format.VersionErasure.Level(), func(c *Command) bool { return c.Prune != nil && len(c.Prune.Versions) > 0 }},
	{"purging deleted data", format.Erasure.Level(), func(c *Command) bool { return c.Kind == KindPurge }},
	{"purging deleted schedules", format.ManagedSchedules.Level(), func(c *Command) bool { return c.Purge != nil && c.Purge.Schedules }},
	{"managing schedules through a client", format.ManagedSchedules.Level(), func(c *Command) bool { return c.Guard != nil }},
	{"undoing a bulk change of schedules", format.ScheduleUndo.Level(), func(c *Command) bool { return c.Kind == KindUndoSchedule || !c.Operation.IsZero() }},
	{"auditing the address of a remote client", format.RemoteAuthors.Level(), func(c *Command) bool { return c.By != nil && c.By.Remote }},
	{"redacting the audit log", format.AuditRedaction.Level(), func(c *Command) bool { return c.Prune != nil && c.Prune.RedactThrough != 0 }},
	{"registering task defaults", format.TaskDefaults.Level(), func(c *Command) bool {
		return c.Kind == KindSetDefaults || c.Open != nil && c.Open.Defaults != nil
	}},
	{"changing the tasks of a running process", format.SessionUpdates.Level(), func(c *Command) bool { return c.Defaults != nil && c.Defaults.Update != nil }},
	{"describing commands", format.CommandInfo.Level(), func(c *Command) bool {
		return c.Defaults.describesCommands() || c.Open != nil && c.Open.Defaults.describesCommands()
	}},
	{"describing handlers", format.HandlerInfo.Level(), func(c *Command) bool {
		return c.Defaults.describesHandlers() || c.Open != nil && c.Open.Defaults.describesHandlers()
	}},
	{"describing nullable fields", format.NullableFields.Level(), func(c *Command) bool {
		return c.Defaults.describesNullable() || c.Open != nil && c.Open.Defaults.describesNullable()
	}},
	{"declaring an objective", format.Objectives.Level(), func(c *Command) bool {
		return c.Defaults.declaresObjectives() || c.Open != nil && c.Open.Defaults.declaresObjectives()
	}},
	{"recording the edition of a process", format.SessionEditions.Level(), func(c *Command) bool {
		return c.Defaults.namesEdition() || c.Open != nil && c.Open.Defaults.namesEdition()
	}},
	{"counting canceled handlers toward limits", format.StoppingHandlers.Level(), func(c *Command) bool {
		return c.Defaults.countsCanceled() || c.Open != nil && c.Open.Defaults.countsCanceled()
	}},
	{"auditing a reload", format.CommandInfo.Level(), func(c *Command) bool {
		return c.Defaults != nil && c.Defaults.Update != nil && c.Defaults.Update.Reload != ""
	}},
	{"correcting the steps of a schedule", format.StrandedRuns.Level(), func(c *Command) bool { return c.Schedule != nil && c.Schedule.Steps != nil }},
	{"converting a schedule to follow its task", format.FollowingSchedules.Level(), func(c *Command) bool { return c.Schedule != nil && c.Schedule.Converts != 0 }},
	{"limiting a schedule to one tick per period", format.OncePerPeriod.Level(), func(c *Command) bool {
		return c.Schedule != nil && (c.Schedule.Schedule.Trigger.OncePer != 0 || c.Schedule.Period != nil)
	}},
	{"recording the declaration of a schedule", format.DeclarationRecords.Level(), func(c *Command) bool { return c.Schedule != nil && c.Schedule.Declaration != nil }},
	{"recording that a worker declared a schedule", format.WorkerDeclarations.Level(), func(c *Command) bool {
		return c.Schedule != nil && c.Schedule.Declaration != nil && c.Schedule.Declaration.ByWorker
	}},
	{"treating a drain as an outage", format.DrainedTicks.Level(), func(c *Command) bool { return c.Schedule != nil && c.Schedule.SkipsDrain }},
	{"restoring a renamed schedule", format.ReturningSchedules.Level(), func(c *Command) bool { return c.Schedule != nil && c.Schedule.SkipGap }},
	{"adding slots to a running process", format.SessionSlots.Level(), func(c *Command) bool {
		return c.Defaults != nil && c.Defaults.Update != nil && c.Defaults.Update.Slots != 0
	}},
	{"recording a workflow's goroutines", format.ConcurrentWorkflows.Level(), func(c *Command) bool {
		return c.Steps != nil && c.Steps.Waits != nil && c.Steps.Waits.Concurrent
	}},
	{"resuming a stream from a checkpoint", format.StreamCheckpoints.Level(), func(c *Command) bool {
		return c.Append != nil && slices.ContainsFunc(c.Append.Appends, func(a Append) bool { return a.StartsOver }) ||
			addsNewStep(func(n *NewStep) bool { return len(n.StreamOffsets) > 0 })(c)
	}},
	{"comparing the stream items of a retry", format.StreamDigests.Level(), func(c *Command) bool {
		return c.Append != nil && slices.ContainsFunc(c.Append.Appends, func(a Append) bool { return a.Digests != nil })
	}},
	{"choosing the deadline of a resumed child workflow", format.ChildDeadlines.Level(), func(c *Command) bool {
		return c.Steps != nil && c.Steps.Waits != nil && len(c.Steps.Waits.RenewDeadline)+len(c.Steps.Waits.KeepDeadline) > 0
	}},
	{"recording the order of a workflow's waits", format.ReleaseOrder.Level(), func(c *Command) bool {
		return c.Steps != nil && c.Steps.Waits != nil && (c.Steps.Waits.Order != nil || c.Steps.Waits.Unordered != "")
	}},
	{"recording a repeated step", format.RepeatedSteps.Level(), func(c *Command) bool {
		return c.Steps != nil && c.Steps.Waits != nil && c.Steps.Waits.Repeated != ""
	}},
	{"recording whether a value or timer is nested", format.StepNesting.Level(), addsStep(func(s *Step) bool {
		return s.Rerun&(RerunTopLevel|RerunNested) != 0
	})},
	{"recording the steps before a lost order", format.UnorderedSteps.Level(), func(c *Command) bool {
		return c.Steps != nil && c.Steps.Waits != nil && c.Steps.Waits.UnorderedSteps != 0
	}},
	{"recording a blocked branch", format.BlockedBranches.Level(), func(c *Command) bool {
		return c.Steps != nil && c.Steps.Waits != nil && c.Steps.Waits.Blocked != ""
	}},
	{"recording the progress of branches", format.Branches.Level(), func(c *Command) bool {
		return c.Steps != nil && c.Steps.Waits != nil && (c.Steps.Waits.Branches != nil || c.Steps.Waits.Cleanup != nil)
	}},
	{"canceling the steps of a branch", format.BranchCancellation.Level(), usesBranchCancellation},
	{"recording a deferred cleanup step", format.DeferredCleanup.Level(), addsStep(func(s *Step) bool { return s.More != nil && s.More.Deferred })},
	{"storing a wait before its deadline starts", format.EarlyWaits.Level(), usesEarlyWaits},
	{"recording a failed branch", format.UnreceivedFailures.Level(), func(c *Command) bool {
		return c.Steps != nil && c.Steps.Waits != nil && c.Steps.Waits.Branches != nil && len(c.Steps.Waits.Branches.Failed) > 0
	}},
	{"starting a replay over", format.ReplayStartsOver.Level(), func(c *Command) bool {
		return c.Steps != nil && c.Steps.Waits != nil && c.Steps.Waits.StartedOver != 0
	}},
	{"recording where a workflow published its state", format.PublishPosition.Level(), func(c *Command) bool {
		return c.Steps != nil && c.Steps.Publish != nil && c.Steps.Publish.Position != nil
	}},
	{"recording a workflow's programming error", format.WorkflowMisuse.Level(), func(c *Command) bool {
		return c.Steps != nil && c.Steps.Waits != nil && (c.Steps.Waits.Misuse != nil || c.Steps.Waits.Omitted != "")
	}},
}, specCommandFeatures()...)

func specCommandFeatures() (all []versionGatedFeature) {
	for _, f := range specFeatures {
		all = append(all, versionGatedFeature{f.name, f.level, usesSpec(f.tag, f.usedBy)})
	}
	return all
}

// usesSpec turns a test on run options ([Spec]) into a test on commands. A command
// passes if matches returns true for any Spec that it carries. For speed, an encoded
// Spec is skipped unless its bytes contain the string tag. So choose a tag that every
// matching Spec contains, such as "co", the encoded name of the Cost field.
func usesSpec(tag string, matches func(*Spec) bool) func(*Command) bool {
	encodedTag := msgp.AppendString(nil, tag)
	matchesEncoded := func(raw []byte) bool {
		if !bytes.Contains(raw, encodedTag) {
			return false
		}
		spec := new(Spec)
		return spec.decode(raw) == nil && matches(spec)
	}
	return func(c *Command) bool {
		return c.Enqueue != nil && slices.ContainsFunc(c.Enqueue.Specs, matchesEncoded) ||
			c.Steps != nil && slices.ContainsFunc(c.Steps.Specs, matchesEncoded) ||
			c.Schedule != nil && c.Schedule.Schedule.Spec != nil && matches(c.Schedule.Schedule.Spec)
	}
}

func addsStep(matches func(*Step) bool) func(*Command) bool {
	return addsNewStep(func(n *NewStep) bool { return matches(&n.Step) })
}

func addsNewStep(matches func(*NewStep) bool) func(*Command) bool {
	return func(c *Command) bool {
		for i := 0; c.Steps != nil && i < len(c.Steps.Steps); i++ {
			if matches(&c.Steps.Steps[i]) {
				return true
			}
		}
		return false
	}
}

// RequiredLevel returns the oldest data format version that can store command c. name is
// the feature that needs that version, or empty if the first, [Level1], is enough.
func (c *Command) RequiredLevel() (level uint16, name string) {
	level = Level1
	for _, f := range features {
		if f.level > level && f.usedBy(c) {
			level, name = f.level, f.name
		}
	}
	return level, name
}

// RequiredLevel returns the lowest storage format version that can represent s. If
// that is above [Level1], name is the feature that requires it.
func (s *Spec) RequiredLevel() (level uint16, name string) {
	level = Level1
	for _, f := range specFeatures {
		if f.level > level && f.usedBy(s) {
			level, name = f.level, f.name
		}
	}
	return level, name
}

// EncodeCommand encodes c as a single-command batch at the lowest possible
// format level. It is for commands that are sent or stored outside the log,
// where the reader may be an older release.
func EncodeCommand(c Command) ([]byte, error) {
	level, _ := c.RequiredLevel()
	return EncodeBatch(nil, &Batch{Level: level, Commands: []Command{c}})
}
