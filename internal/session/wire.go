package session

import "github.com/escapement-go/scheduler/store"

//go:generate go run github.com/tinylib/msgp@v1.6.5 -file wire.go -unexported -io=false -tests=false -o wire_gen.go

// Reject corrupt lengths before allocating.
//msgp:limit arrays:131072 maps:64
//msgp:tuple Lease EndedLease HandlerProgress wireGrant
//msgp:ignore frameKind Frame wireFrame Assign Grant

// maxListed limits list lengths. It must match the msgp limit above.
const maxListed = 131072

// A frameKind identifies a frame's type on the wire.
type frameKind uint8

const (
	kindAttach frameKind = 1 + iota // from the worker
	kindCapacity
	kindPing
	kindRetire
	kindAttached // from the leader
	kindRefused
	kindAssign
	kindCancel
	kindPong
	kindRetired
)

// Attach binds a connection to a session. It is the worker's first frame.
type Attach struct {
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

// Credit sets how many assignments the worker can hold at once.
type Credit struct {
	Capacity int `msg:"c"`
	Reserved int `msg:"r"` // additional capacity for Critical runs
	Slots    int `msg:"n"` // current concurrency; 0 means Attach.Slots
}

// Ping is a heartbeat that also samples the leader's clocks.
type Ping struct {
	Sent int64 `msg:"s"` // ns on the worker's monotonic clock
	Wall int64 `msg:"w"` // worker's wall clock at Sent, Unix ns

	Progress []HandlerProgress `msg:"n,omitempty"` // sent only by remote workers
	Pause    int64             `msg:"p,omitempty"` // extra ns until an idle worker's next ping

	Health int `msg:"h,omitempty"` // percent; 0 if not reported
}

// HandlerProgress is the progress reported by a running handler.
type HandlerProgress struct {
	Fence    uint64  `msg:"g"`
	Progress float64 `msg:"p"`
	Note     string  `msg:"n"`
}

// Retire requests that no more runs be assigned.
type Retire struct{}

// Attached is the leader's response to a successful Attach.
type Attached struct {
	Term  uint64       `msg:"t"`
	Ended []EndedLease `msg:"e"` // subset of Attach.Held
}

// EndedLease is a lease that the worker must give up.
type EndedLease struct {
	Run    store.RunID `msg:"r"`
	Fence  uint64      `msg:"g"`
	Reason Cause       `msg:"w"`
}

// A Cause is the reason a lease ended.
type Cause uint8

// Values of Cause.
const (
	CauseLost      Cause = 1 + iota // another worker may have the run
	CauseCanceled                   // the run was canceled
	CauseTimedOut                   // the run's total timeout expired
	CausePreempted                  // still leased, but a higher-priority run needs the slot
)

// Refused is the last frame of a rejected connection.
type Refused struct {
	Reason Refusal `msg:"w"`
}

// A Refusal is the reason a connection was rejected.
type Refusal uint8

// Values of Refusal.
const (
	RefusedNotLeading Refusal = 1 + iota // the node is not a ready leader
	RefusedUnknown                       // the session is unknown
	RefusedEnded                         // the session has ended
)

// Assign gives leased runs to the worker.
type Assign struct {
	At     int64 // send time, ns on the leader's monotonic clock
	Grants []Grant
}

// Grant is a leased run.
type Grant struct {
	Due int64 // ns on the leader's monotonic clock
	Run *store.Run
}

// wireAssign is the encoded form of [Assign], with each spec listed once.
type wireAssign struct {
	At     int64       `msg:"a"` // send time, ns on the leader's monotonic clock
	Specs  [][]byte    `msg:"p"`
	Grants []wireGrant `msg:"g"`
}

type wireGrant struct {
	Due  int64      `msg:"d"` // ns on the leader's monotonic clock
	Spec uint32     `msg:"s"` // index into Specs
	Run  *store.Run `msg:"r"` // without its Spec
}

// Cancel is the frame with which the leader revokes a worker's leases.
type Cancel struct {
	Ended []EndedLease `msg:"e"`
}

// Pong is the response to a Ping.
type Pong struct {
	Sent     int64 `msg:"s"` // echoed from the ping
	SentWall int64 `msg:"w"`
	Got      int64 `msg:"g"` // ping arrival, ns on the leader's monotonic clock
	GotWall  int64 `msg:"v"` // leader's wall clock at Got, Unix ns
	At       int64 `msg:"a"` // send time, ns on the leader's monotonic clock
}

// Retired confirms that the worker's last assignment has been sent.
type Retired struct{}

// String implements [fmt.Stringer].
func (r Refusal) String() string {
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
