package remote

import (
	"cmp"
	"strings"
	"time"

	"github.com/escapement-go/scheduler/internal/schedule/trigger"
	"github.com/escapement-go/scheduler/internal/session"
	"github.com/escapement-go/scheduler/internal/site/forward"
	"github.com/escapement-go/scheduler/internal/workflow"
	"github.com/escapement-go/scheduler/store"
	pb "github.com/escapement-go/scheduler/worker/remote/remotepb"
)

// Conversions between session frames and protobuf messages. An unknown message from
// a newer peer converts to nil.

func fromWorker(m *pb.FromWorker) session.Frame {
	switch f := m.Frame.(type) {
	case *pb.FromWorker_Attach:
		a := &session.WorkerHandshakeRequest{Session: f.Attach.Session, Term: f.Attach.Term}
		credit := toCredit(f.Attach.Credit)
		a.Capacity, a.Reserved = credit.Capacity, credit.Reserved
		for _, h := range f.Attach.Held {
			a.Held = append(a.Held, session.Lease{Run: runID(h.Run), Fence: h.Fence})
		}
		return a
	case *pb.FromWorker_Credit:
		return toCredit(f.Credit)
	case *pb.FromWorker_Ping:
		p := &session.Ping{Sent: f.Ping.Sent, Wall: f.Ping.Wall, Pause: f.Ping.Pause, Health: int(min(f.Ping.Health, 100))}
		p.HealthCause, p.RoundTrip = f.Ping.HealthCause, f.Ping.RoundTrip
		p.MemoryUsed, p.MemoryAvailable = f.Ping.MemoryUsed, f.Ping.MemoryAvailable
		for _, s := range f.Ping.Said {
			at := s.Progress
			if !(at >= 0) { // includes NaN, which JSON cannot encode
				at = 0
			}
			p.Progress = append(p.Progress, session.HandlerProgress{Fence: s.Fence, Progress: min(at, 1), Note: s.Note})
		}
		return p
	case *pb.FromWorker_Retire:
		return new(session.DrainRequest)
	}
	return nil
}

// toCredit decodes a worker's capacity update, clamping values that could overflow
// the dispatcher's counters.
func toCredit(c *pb.Credit) *session.WorkerCapacityUpdate {
	const limit = 1 << 20
	return &session.WorkerCapacityUpdate{Capacity: int(min(c.GetAny(), limit)), Reserved: int(min(c.GetCritical(), limit)), Slots: int(min(c.GetSlots(), limit))}
}

func toLeader(f session.Frame) *pb.FromWorker {
	switch f := f.(type) {
	case *session.WorkerHandshakeRequest:
		a := &pb.Attach{
			Session: f.Session, Term: f.Term, Records: true, Fragments: true, HeartbeatTimeouts: true,
			Credit: &pb.Credit{Any: uint32(f.Capacity), Critical: uint32(f.Reserved)},
		}
		for _, h := range f.Held {
			a.Held = append(a.Held, &pb.Lease{Run: h.Run[:], Fence: h.Fence})
		}
		return &pb.FromWorker{Frame: &pb.FromWorker_Attach{Attach: a}}
	case *session.WorkerCapacityUpdate:
		return &pb.FromWorker{Frame: &pb.FromWorker_Credit{Credit: &pb.Credit{
			Any: uint32(f.Capacity), Critical: uint32(f.Reserved), Slots: uint32(f.Slots),
		}}}
	case *session.Ping:
		p := &pb.Ping{Sent: f.Sent, Wall: f.Wall, Pause: f.Pause, Health: uint32(f.Health)}
		p.HealthCause, p.RoundTrip = f.HealthCause, f.RoundTrip
		p.MemoryUsed, p.MemoryAvailable = f.MemoryUsed, f.MemoryAvailable
		for _, s := range f.Progress {
			p.Said = append(p.Said, &pb.Said{Fence: s.Fence, Progress: s.Progress, Note: s.Note})
		}
		return &pb.FromWorker{Frame: &pb.FromWorker_Ping{Ping: p}}
	case *session.DrainRequest:
		return &pb.FromWorker{Frame: &pb.FromWorker_Retire{Retire: new(pb.Retire)}}
	}
	return new(pb.FromWorker)
}

// toWorker converts a leader's frame to protobuf. Reason enums have equal values.

func toWorker(f session.Frame, records bool) *pb.FromLeader {
	switch f := f.(type) {
	case *session.WorkerHandshakeResponse:
		return &pb.FromLeader{Frame: &pb.FromLeader_Attached{Attached: &pb.Attached{Term: f.Term, Ended: endedOf(f.Ended)}}}
	case *session.ConnectionRejectedFrame:
		return &pb.FromLeader{Frame: &pb.FromLeader_Refused{Refused: &pb.Refused{Why: pb.Refused_Why(f.Reason)}}}
	case *session.RunAssignmentFrame:
		return &pb.FromLeader{Frame: &pb.FromLeader_Assign{Assign: assign(f, records)}}
	case *session.LeaseRevocationFrame:
		return &pb.FromLeader{Frame: &pb.FromLeader_Cancel{Cancel: &pb.Cancel{Ended: endedOf(f.Ended)}}}
	case *session.Pong:
		return &pb.FromLeader{Frame: &pb.FromLeader_Pong{Pong: &pb.Pong{
			Sent: f.Sent, SentWall: f.SentWall, Got: f.Got, GotWall: f.GotWall, At: f.At, Contested: f.Contested,
		}}}
	case *session.DrainResponse:
		return &pb.FromLeader{Frame: &pb.FromLeader_Retired{Retired: new(pb.Retired)}}
	}
	return new(pb.FromLeader)
}

func endedOf(list []session.RevokedLease) []*pb.Ended {
	all := make([]*pb.Ended, len(list))
	for i := range list {
		e := &list[i]
		all[i] = &pb.Ended{Run: e.Run[:], Fence: e.Fence, Why: pb.Ended_Why(e.Reason)}
	}
	return all
}

// assign encodes leased runs for a worker. If records is true, as for Go workers, it
// includes the full stored runs, so that handlers see the same data as on a node.
func assign(f *session.RunAssignmentFrame, records bool) *pb.Assign {
	if records {
		all, err := f.Encode()
		if err != nil {
			panic("remote: encode runs: " + err.Error()) // unreachable: every field is encodable
		}
		return &pb.Assign{Records: all}
	}
	a := &pb.Assign{At: f.At, Runs: make([]*pb.Assignment, len(f.Grants))}
	for i, g := range f.Grants {
		a.Runs[i] = assignment(g)
	}
	return a
}

func assignment(g session.LeaseGrant) *pb.Assignment {
	r := g.Run
	timeout, _ := r.Timeout()
	a := &pb.Assignment{
		Run: r.ID[:], Fence: r.Fence, Due: g.Due, Task: r.Spec.Task, Input: r.Input, Attempt: r.Attempt, Timeout: max(timeout, 0),
		ScheduledAt: r.Due, IdempotencyKey: r.ID[:], Exclusive: r.Spec.Exclusive, AtMostOnce: r.Spec.AtMostOnce,
		HeartbeatTimeout: r.Spec.HeartbeatTimeout, SharedTrace: r.Spec.SharedTrace, Tenant: r.Spec.Tenant, TenantKnown: true,
	}
	if r.Step != nil && !r.Step.First.IsZero() {
		a.IdempotencyKey = r.Step.First[:]
	}
	if source, ok := workflow.InputSource(r); ok {
		a.InputFrom = source[:]
	}
	for _, use := range r.Spec.Uses {
		if a.Uses == nil {
			a.Uses = make(map[string]uint32, len(r.Spec.Uses))
		}
		a.Uses[use.Name] = use.N
	}
	if m := r.More; m != nil {
		a.Schedule, a.Traceparent, a.Checkpoint = m.Schedule, m.Traceparent(), m.Checkpoint
		a.InputSchedule = m.InputSchedule
		a.ScheduledAt = cmp.Or(m.Nominal, r.Due)
		for _, p := range m.Meta {
			if a.Meta == nil {
				a.Meta = make(map[string]string, len(m.Meta))
			}
			a.Meta[p.Key] = strings.ToValidUTF8(p.Value, "?") // invalid UTF-8 would break the stream
		}
	}
	if src := r.HubSource(); src != nil {
		a.Schedule = src.Schedule
		a.ScheduledAt = cmp.Or(src.ScheduledAt, r.Due)
		if src.KeyOf == r.ID {
			a.IdempotencyKey = src.Key[:]
		}
	}
	if tick, ok := r.Tick(); ok {
		setTick(a, tick)
		if r.More.OncePer {
			a.ScheduledAt = tick.At
		}
	}
	return a
}

// setTick includes the zone's offset, since a worker may have no zone database or another one.
// If this node cannot load the zone, it sends no tick rather than a wrong date.
func setTick(a *pb.Assignment, tick store.RunTick) {
	zone, err := trigger.Location(&store.Trigger{Kind: store.TriggerTimes, Zone: tick.Zone}, "")
	if err != nil {
		return
	}
	_, offset := time.Unix(0, tick.At).In(zone).Zone()
	a.TickTime, a.TickZone, a.TickOffset = tick.At, tick.Zone, int32(offset)
	if tick.Since != 0 {
		_, offset = time.Unix(0, tick.Since).In(zone).Zone()
		a.PeriodStart, a.PeriodStartOffset = tick.Since, int32(offset)
	}
}

// A frameDecoder decodes the leader's messages for a Go worker.
type frameDecoder struct {
	fragments messageReassembler
	siteCalls *forward.Server // nil unless the worker is a site
}

func (r *frameDecoder) fromLeader(m *pb.FromLeader) (session.Frame, error) {
	switch f := m.Frame.(type) {
	case *pb.FromLeader_Fragment:
		whole, err := r.fragments.add(f.Fragment)
		if whole == nil {
			return nil, err
		}
		return r.fromLeader(whole)
	case *pb.FromLeader_Attached:
		return &session.WorkerHandshakeResponse{Term: f.Attached.Term, Ended: toEnded(f.Attached.Ended)}, nil
	case *pb.FromLeader_Refused:
		return &session.ConnectionRejectedFrame{Reason: session.ConnectionRejectionReason(f.Refused.Why)}, nil
	case *pb.FromLeader_Assign:
		return session.DecodeRunAssignment(f.Assign.Records)
	case *pb.FromLeader_Cancel:
		return &session.LeaseRevocationFrame{Ended: toEnded(f.Cancel.Ended)}, nil
	case *pb.FromLeader_Pong:
		p := f.Pong
		return &session.Pong{Sent: p.Sent, SentWall: p.SentWall, Got: p.Got, GotWall: p.GotWall, At: p.At, Contested: p.Contested}, nil
	case *pb.FromLeader_SiteCall:
		if r.siteCalls != nil {
			r.siteCalls.Accept(toTicket(f.SiteCall))
		}
	case *pb.FromLeader_Retired:
		return new(session.DrainResponse), nil
	}
	return nil, nil
}

func toEnded(list []*pb.Ended) []session.RevokedLease {
	all := make([]session.RevokedLease, len(list))
	for i, e := range list {
		all[i] = session.RevokedLease{Run: runID(e.Run), Fence: e.Fence, Reason: session.RevocationReason(e.Why)}
	}
	return all
}

func runID(b []byte) (id store.RunID) {
	copy(id[:], b)
	return id
}
