package session

import "github.com/escapement-go/scheduler/store"

//go:generate go run github.com/tinylib/msgp@v1.6.5 -file wire.go -unexported -io=false -tests=false -o wire_gen.go

// Reject corrupt lengths before allocating.
//msgp:limit arrays:131072 maps:64
//msgp:tuple Lease RevokedLease HandlerProgress encodedLeaseGrant
//msgp:ignore frameKind Frame wireFrame RunAssignmentFrame LeaseGrant

// maxListed is the longest list allowed in a frame. It must equal the arrays value in
// this file's msgp:limit directive.
const maxListed = 131072

type frameKind uint8

const (
	kindAttach frameKind = 1 + iota // from the worker
	kindCapacity
	kindPing
	kindDrainRequest
	kindAttached // from the leader
	kindRefused
	kindAssign
	kindCancel
	kindPong
	kindDrainResponse
)

// WorkerHandshakeRequest, a worker's first message, binds its connection to its session.
type WorkerHandshakeRequest struct {
	Session  uint64   `msg:"s"`
	Term     uint64   `msg:"t"` // highest leader term the worker has seen
	Tasks    []string `msg:"k"`
	Slots    int      `msg:"n"`
	Capacity int      `msg:"c"`
	Reserved int      `msg:"r"`
	Held     []Lease  `msg:"h"`
}

// Lease identifies an attempt that the worker holds.
type Lease struct {
	Run   store.RunID `msg:"r"`
	Fence uint64      `msg:"g"`
}

// WorkerCapacityUpdate sets how many assignments the worker can hold at once.
type WorkerCapacityUpdate struct {
	Capacity int `msg:"c"`
	Reserved int `msg:"r"` // additional capacity for Critical runs
	Slots    int `msg:"n"` // current concurrency; 0 means WorkerHandshakeRequest.Slots
}

// Ping is a heartbeat that also samples the leader's clocks.
type Ping struct {
	Sent int64 `msg:"s"` // ns on the worker's monotonic clock
	Wall int64 `msg:"w"` // worker's wall clock at Sent, Unix ns

	Progress []HandlerProgress `msg:"n,omitempty"` // sent only by remote workers
	Pause    int64             `msg:"p,omitempty"` // extra ns until an idle worker's next ping

	Health          int    `msg:"h,omitempty"` // percent; 0 if not reported
	HealthCause     string `msg:"c,omitempty"`
	MemoryUsed      uint64 `msg:"u,omitempty"` // bytes
	MemoryAvailable uint64 `msg:"a,omitempty"`
	RoundTrip       int64  `msg:"r,omitempty"` // ns, of the last answered ping
}

// HandlerProgress is the progress reported by a running handler.
type HandlerProgress struct {
	Fence    uint64  `msg:"g"`
	Progress float64 `msg:"p"`
	Note     string  `msg:"n"`
}

// DrainRequest requests that no more runs be assigned.
type DrainRequest struct{}

// WorkerHandshakeResponse is the leader's response to a successful WorkerHandshakeRequest.
type WorkerHandshakeResponse struct {
	Term  uint64         `msg:"t"`
	Ended []RevokedLease `msg:"e"` // subset of WorkerHandshakeRequest.Held
}

// RevokedLease is a lease that the worker must give up.
type RevokedLease struct {
	Run    store.RunID      `msg:"r"`
	Fence  uint64           `msg:"g"`
	Reason RevocationReason `msg:"w"`
}

// A RevocationReason is the reason a lease ended.
type RevocationReason uint8

// Values of RevocationReason.
const (
	CauseLost      RevocationReason = 1 + iota // another worker may have the run
	CauseCanceled                              // the run was canceled
	CauseTimedOut                              // the run's total timeout expired
	CausePreempted                             // still leased, but a higher-priority run needs the slot
)

// ConnectionRejectedFrame is the leader's last message on a connection that it rejects.
type ConnectionRejectedFrame struct {
	Reason ConnectionRejectionReason `msg:"w"`
}

// A ConnectionRejectionReason is the reason a connection was rejected.
type ConnectionRejectionReason uint8

// Values of ConnectionRejectionReason.
const (
	RefusedNotLeading ConnectionRejectionReason = 1 + iota // the node is not a ready leader
	RefusedUnknown                                         // the session is unknown
	RefusedEnded                                           // the session has ended
)

// RunAssignmentFrame gives leased runs to the worker.
type RunAssignmentFrame struct {
	At     int64 // send time, ns on the leader's monotonic clock
	Grants []LeaseGrant
}

// LeaseGrant is a leased run.
type LeaseGrant struct {
	Due int64 // ns on the leader's monotonic clock
	Run *store.Run
}

// encodedRunAssignment is a [RunAssignmentFrame] on the wire. Shared run options appear once.
type encodedRunAssignment struct {
	At     int64               `msg:"a"` // send time, ns on the leader's monotonic clock
	Specs  [][]byte            `msg:"p"`
	Grants []encodedLeaseGrant `msg:"g"`

	// Traces is empty, or has an item per grant that replaces the run's trace context unless
	// it is "". See [encodedRunAssignment.moveTraceState].
	Traces []string `msg:"t,omitempty"`
}

type encodedLeaseGrant struct {
	Due  int64      `msg:"d"` // ns on the leader's monotonic clock
	Spec uint32     `msg:"s"` // index into Specs
	Run  *store.Run `msg:"r"` // without its Spec
}

// LeaseRevocationFrame is the frame with which the leader revokes a worker's leases.
type LeaseRevocationFrame struct {
	Ended []RevokedLease `msg:"e"`
}

// Pong is the response to a Ping.
type Pong struct {
	Sent     int64 `msg:"s"` // echoed from the ping
	SentWall int64 `msg:"w"`
	Got      int64 `msg:"g"` // ping arrival, ns on the leader's monotonic clock
	GotWall  int64 `msg:"v"` // leader's wall clock at Got, Unix ns
	At       int64 `msg:"a"` // send time, ns on the leader's monotonic clock

	Contested bool `msg:"c,omitempty"` // see [store.SiteBinding]
}

// DrainResponse confirms that the worker's last assignment has been sent.
type DrainResponse struct{}

// String implements [fmt.Stringer].
func (r ConnectionRejectionReason) String() string {
	switch r {
	case RefusedNotLeading:
		return "node is not the leader"
	case RefusedUnknown:
		return "unknown session"
	case RefusedEnded:
		return "session has ended"
	}
	return "unknown reason"
}
