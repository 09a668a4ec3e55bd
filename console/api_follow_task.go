package console

type followTaskInput struct {
	taskPathParams
	Body followTaskRequest `body:""`
}

// followTaskRequest is the request body that makes schedules follow their task again.
type followTaskRequest struct {
	DryRun bool `json:"dry_run,omitempty"` // only show what would change
}

// followTaskResult describes how the tenant and labels of a task's schedules change.
type followTaskResult struct {
	DryRun    bool              `json:"dry_run"`            // nothing was changed
	Options   []string          `json:"options"`            // what schedules inherit again, such as "tenant" or "requires.region"
	Disputed  []string          `json:"disputed,omitempty"` // what they still keep, because the task's processes differ in it
	Schedules int               `json:"schedules"`          // number of schedules that get another value
	Changes   []placementChange `json:"changes"`
}

// placementChange counts the schedules that give up one value of an option.
type placementChange struct {
	Option    string `json:"option"`
	From      string `json:"from"` // empty for none; "*" for a label with any value
	To        string `json:"to"`   // the task's value, in the same form
	Schedules int    `json:"schedules"`
	Example   string `json:"example"` // the ID of one of them
}
