package console

import "github.com/escapement-go/scheduler"

// Workflows lists the tasks whose runs have steps.
type Workflows struct {
	Workflows []WorkflowTask `json:"workflows"`
	Truncated bool           `json:"truncated,omitempty"` // more schedules than max_schedules define steps
}

type workflowsQuery struct {
	MaxSchedules int `query:"max_schedules"` // the most schedules with steps to examine; default all
}

// A WorkflowTask summarizes a workflow definition and lists its recent runs.
type WorkflowTask struct {
	Task     string `json:"task"`
	Schedule string `json:"schedule,omitempty"` // set if a schedule, rather than a handler, defines the steps
	Live     int    `json:"live"`               // unfinished runs among those listed
	Runs     []Run  `json:"runs"`               // up to 20, newest first
	Took     string `json:"took,omitempty"`     // median duration
	At       *Step  `json:"at,omitempty"`       // current step of the newest run
}

type workflowPathParams struct {
	Name string          `path:"name"`
	ID   scheduler.RunID `path:"id"`

	run scheduler.Run // set by target
}

// A Workflow is a workflow run laid out on a grid. Columns follow dependency order
// from left to right, and lanes are rows.
type Workflow struct {
	Run     Run    `json:"run"`
	Reason  string `json:"reason"` // human-readable status
	Steps   []Step `json:"steps"`  // in creation order
	Columns int    `json:"columns"`
	Lanes   int    `json:"lanes"`
}

// A Step is a workflow step, or a collapsed group such as "load 1" to "load 400".
type Step struct {
	Run
	Column int      `json:"column"`
	Lane   int      `json:"lane"`
	After  []string `json:"after,omitempty"` // names of its dependencies
	Parts  []Part   `json:"parts,omitempty"` // members of a collapsed group
}

// A Part is one of several similar workflow steps that are drawn as one [Step].
type Part struct {
	Run   scheduler.RunID `json:"run"`
	Name  string          `json:"name"`
	State string          `json:"state"`
}
