package ai

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/ai/stat"
)

// A State is a stage in a proposal's lifecycle; see the package documentation.
type State string

// Proposal states. Only Open and Watched proposals change state automatically.
const (
	Open     State = "open"     // awaiting review
	Watched  State = "watched"  // applied and being compared with the previous week
	Kept     State = "kept"     // applied, with no regression
	Reverted State = "reverted" // applied, then reverted
	Rejected State = "rejected"
	Expired  State = "expired" // not reviewed within two weeks
	Stale    State = "stale"   // the schedule changed before it was applied

	Withdrawn State = "withdrawn" // by its author, before review
)

// A Proposal is a reviewable schedule change, queue limit change or one-time action.
type Proposal struct {
	ID       string          `json:"id"`
	Schedule string          `json:"schedule,omitzero"`
	Queue    string          `json:"queue,omitzero"`   // instead of Schedule; Set holds the new limit
	Version  int             `json:"version,omitzero"` // base version of the schedule; 0 creates it
	Set      json.RawMessage `json:"set,omitempty"`    // fields, as in schedule files
	Back     json.RawMessage `json:"back,omitempty"`   // previous values of those fields
	Action   *Action         `json:"action,omitempty"` // instead of Set
	Changes  []Change        `json:"changes,omitempty"`
	Effect   Effect          `json:"effect"`
	Evidence []Fact          `json:"evidence,omitempty"`
	Why      string          `json:"why,omitzero"`     // the author's rationale
	Author   string          `json:"author"`           // such as "rule:skipped" or "model for alice"
	Tenant   string          `json:"tenant,omitzero"`  // the author's tenant; hidden from other tenants
	MayTry   bool            `json:"may_try,omitzero"` // eligible for [Advisor.Try]
	Created  time.Time       `json:"created"`
	Expires  time.Time       `json:"expires"`
	Digest   string          `json:"digest"` // SHA-256 of the fields above

	State State   `json:"state"`
	Log   []Entry `json:"log,omitempty"`
	Watch *Watch  `json:"watch,omitempty"`

	// Runs describes the runs of an open retry or cancellation as they are now. It is not
	// stored, so that it ends with the runs, and listings of proposals omit it.
	Runs []AffectedRun `json:"runs,omitempty"`
}

// A Change is the current and proposed value of a schedule or queue field.
type Change struct {
	Field string `json:"field"`
	From  string `json:"from"`
	To    string `json:"to"`
}

// An Effect is the predicted result of a proposed change.
type Effect struct {
	Next   []time.Time   `json:"next,omitempty"` // upcoming ticks
	New    []string      `json:"new,omitempty"`  // lint findings introduced
	Gone   []string      `json:"gone,omitempty"` // lint findings resolved
	Before *stat.Outcome `json:"before,omitempty"`
	After  *stat.Outcome `json:"after,omitempty"` // last week's ticks, simulated with the change

	// Retry describes the plan of a retry when it was proposed: any refusal, any outdated
	// option, and whether each step of a workflow is kept, resumed or repeated. A long plan is
	// cut short.
	Retry []string `json:"retry,omitempty"`

	// Count is the number of schedules that an [Action] with a filter changes, and Sample
	// holds the first ten IDs. The proposal's evidence has the effect of catch-up. For a change
	// of options, Count is the number of runs.
	Count  int      `json:"count,omitzero"`
	Sample []string `json:"sample,omitempty"`
}

// An Entry is an event in a proposal's history, such as its approval.
type Entry struct {
	Time time.Time `json:"time"`
	By   string    `json:"by"`
	What string    `json:"what"`

	// Failed marks the outcome of an [Action] that failed, at least in part. Its proposal is
	// [Kept] nevertheless, because an action is attempted only once.
	Failed bool `json:"failed,omitzero"`
}

// A Draft is the input of [Advisor.Propose].
type Draft struct {
	Schedule string
	Queue    string          // instead of Schedule, to change a queue's limit
	Version  int             // 0 means the current version, or a new schedule
	Set      json.RawMessage // fields, as in schedule files
	Action   *Action         // instead of Set
	Evidence []Fact
	Why      string
	By       string // the author; required
	Tenant   string // see [Caller]
}

const (
	reviewPeriod      = 14 * 24 * time.Hour
	repeatCooldown    = 30 * 24 * time.Hour // before a rule may repeat a decided proposal
	proposalRetention = 400 * 24 * time.Hour
	maxProposals      = 1000
	maxOpen           = 500
	maxOpenPerAuthor  = 100
	maxWhy            = 2000     // bytes
	maxProposalBytes  = 56 << 10 // leaves room in a record for the log
)

// digest hashes the proposal fields that a reviewer approves.
func (p *Proposal) digest() string {
	shown := *p
	shown.Digest, shown.State, shown.Log, shown.Watch, shown.Runs = "", "", nil, nil, nil
	data, err := json.Marshal(shown)
	if err != nil {
		panic(fmt.Sprintf("ai: compute digest of proposal %s: %v", p.ID, err)) // unreachable: the raw fields were validated
	}
	sum := sha256.Sum256(data)
	return hex.EncodeToString(sum[:])
}

// hasFilter reports whether p pauses or resumes schedules by filter.
func (p *Proposal) hasFilter() bool { return p.Action != nil && p.Action.Filter != nil }

// failure returns the outcome of p's action if that failed, or else "".
func (p *Proposal) failure() string {
	if i := slices.IndexFunc(p.Log, func(e Entry) bool { return e.Failed }); i >= 0 {
		return p.Log[i].What
	}
	return ""
}

// isPending reports whether p awaits review, or is being applied or monitored.
func (p *Proposal) isPending() bool { return p.State == Open || p.State == Watched }

// isBy reports whether c is p's author. Names are unique only within a tenant.
func (p *Proposal) isBy(c Caller) bool { return p.Author == c.Name && p.Tenant == c.Tenant }

// note returns the note on the changes that p makes.
func (p *Proposal) note() string { return "proposal " + p.ID }
