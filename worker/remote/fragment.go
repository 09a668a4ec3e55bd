package remote

import (
	"fmt"
	"sync/atomic"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/escapement-go/scheduler/internal/session"
	pb "github.com/escapement-go/scheduler/worker/remote/remotepb"
)

// fragmentSize is the size in bytes of the pieces of a large message. One takes about a
// second on the slowest supported link.
const fragmentSize = 8 << 10

// A fragmentingStream splits large messages to a worker. gRPC delivers only whole
// messages, so the worker could not otherwise tell a slow link from a dead one.
type fragmentingStream struct {
	pb.Workers_WorkServer
	enabled atomic.Bool // the worker accepts fragments
}

func (s *fragmentingStream) Send(m *pb.FromLeader) error {
	if !s.enabled.Load() || proto.Size(m) <= fragmentSize {
		return s.Workers_WorkServer.Send(m)
	}
	data, err := proto.Marshal(m)
	for err == nil && len(data) > 0 {
		n := min(len(data), fragmentSize)
		part := &pb.Fragment{Data: data[:n], Last: n == len(data)}
		err = s.Workers_WorkServer.Send(&pb.FromLeader{Frame: &pb.FromLeader_Fragment{Fragment: part}})
		data = data[n:]
	}
	return err
}

// sendGrace returns the extra time that Send is allowed, in case the link is slow.
// One message can carry a run's input and checkpoint, which may both be large. A full
// gRPC flow-control window of earlier data may also be ahead of it. The extra time
// covers all of that data. A dead worker is still detected by its missing pings.
func (s *fragmentingStream) sendGrace() time.Duration {
	if !s.enabled.Load() {
		return 0
	}
	return transferTime(flowWindow + 2*maxPayload)
}

type messageReassembler struct{ data []byte }

// add returns the message that f completes, or nil if more fragments follow.
func (r *messageReassembler) add(f *pb.Fragment) (*pb.FromLeader, error) {
	if len(r.data)+len(f.Data) > maxResponseSize {
		return nil, fmt.Errorf("%w: fragmented message exceeds %d bytes", session.ErrProtocol, maxResponseSize)
	}
	r.data = append(r.data, f.Data...)
	if !f.Last {
		return nil, nil
	}

	m, data := new(pb.FromLeader), r.data
	r.data = nil
	if err := proto.Unmarshal(data, m); err != nil {
		return nil, fmt.Errorf("%w: fragmented message: %v", session.ErrProtocol, err)
	}
	if m.GetFragment() != nil {
		return nil, fmt.Errorf("%w: nested fragment", session.ErrProtocol)
	}
	return m, nil
}
