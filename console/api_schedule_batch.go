package console

type scheduleBatchInput struct {
	Body scheduleBatchRequest `body:""`
}

// scheduleBatchRequest is a request to create or replace schedules.
type scheduleBatchRequest struct {
	Schedules []Fields `json:"schedules"` // at most 1,000 whole definitions, each with an id
}

// scheduleBatchResults has a result for each schedule of a batch, in order.
type scheduleBatchResults struct {
	Results  []scheduleBatchResult `json:"results"`
	Failed   int                   `json:"failed"` // the number of results with a problem
	Warnings []Warning             `json:"warnings,omitempty"`
}

// scheduleBatchResult is the result for one schedule of a batch.
type scheduleBatchResult struct {
	ID      string   `json:"id"`
	Outcome string   `json:"outcome"` // created, updated, unchanged or failed
	Problem *Problem `json:"problem,omitempty"`

	Moved          bool   `json:"moved,omitempty"`           // the schedule existed under another tenant
	PreviousTenant string `json:"previous_tenant,omitempty"` // if it moved

	Warnings []Warning `json:"warnings,omitempty"` // likely mistakes in its trigger
}
