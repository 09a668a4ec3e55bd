package store

// A KeptResult is the outcome of an attempt that cannot be repeated, which arrived after
// its run or workflow had gone on without it. It is immutable, and requires format level 6.
type KeptResult struct {
	Attempt Attempt `msg:"a"` // as its worker reported it; Number is 0 if unknown
	Result  []byte  `msg:"r,omitempty"`
}

// A KeptResultNotice marks a run whose [KeptResult] needs an operator. It requires format
// level 6.
type KeptResultNotice struct {
	Run     RunID   `msg:"r"`
	Task    string  `msg:"t"`
	Outcome Outcome `msg:"o"`
	Until   int64   `msg:"u"` // ns elapsed

	// Workflow is the run's parent if the result resolved the step, so that only a retry is missing.
	Workflow RunID `msg:"w,omitzero"`
}
