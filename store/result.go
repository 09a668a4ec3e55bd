package store

// Code is the status of a command. Codes are stored and never renumbered.
type Code uint16

// The status codes.
const (
	OK Code = iota
	CodeNotFound
	CodeConflict    // the version, fencing token or next tick has changed, or the ID is in use
	CodeUnknownTask // no node has ever declared the task
	CodeUnique      // the unique key is held; Run is the holder, Text the key
	CodeStale       // the lease is not the current one
	CodeFinal       // Run has finished
	CodeSessionGone // the session has expired or predates a restore
	CodeRepeated    // the session's sequence number was acknowledged already
	CodePaused
	CodeFull // a replicated limit is reached
	CodeNotDue
	CodeInvalid
	CodeOverlap  // the overlap policy forbids a start while Run is live
	CodeOutdated // the command depends on a stale read; read again and retry
	CodeCycle    // schedule dependency cycle; Text is the path
	CodeQuota    // quota of the queue or tenant Of exceeded; retry after N ns or, if 0, once usage drops
	CodeOver     // the finished run cannot be resumed; Text is the reason
)

// Result is the outcome of applying a command. The meaning of Run, Text and N
// depends on the command and on Code.
type Result struct {
	Code Code   `msg:"c,omitempty"`
	Run  RunID  `msg:"i,omitzero"`
	Text string `msg:"t,omitempty"`
	N    uint64 `msg:"n,omitempty"`
	Of   string `msg:"o,omitempty"` // CodeQuota: the name of the queue, or the tenant's [TenantQueue]

	// Each holds one code per run of a Lease or Enqueue, or per report of a
	// Complete. It is nil if all are OK.
	Each []Code `msg:"e,omitempty"`

	// Runs holds one ID per call of an Enqueue, or is nil if every call created a run.
	// See [Result.Existing]. [AppendItems] also sets it.
	Runs []RunID `msg:"rs,omitempty"`
}

func (r *Result) setItem(i, n int, code Code) {
	if code == OK {
		return
	}
	if r.Each == nil {
		r.Each = make([]Code, n)
	}
	r.Each[i] = code
}
