package docs_test

import (
	"context"
	"errors"
	"testing"
	"time"

	pb "go.opentelemetry.io/proto/otlp/common/v1"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/schedulertest"
)

// Proto stores a protobuf message in its canonical JSON form.
type Proto[M proto.Message] struct{ Message M }

func (p Proto[M]) MarshalJSON() ([]byte, error) { return protojson.Marshal(p.Message) }

func (p *Proto[M]) UnmarshalJSON(data []byte) error {
	p.Message = p.Message.ProtoReflect().Type().New().Interface().(M)
	return protojson.UnmarshalOptions{DiscardUnknown: true}.Unmarshal(data, p.Message)
}

var Record = scheduler.NewTask[Proto[*pb.AnyValue], int64]("record", scheduler.Timeout(time.Minute))

func TestValues_Protobuf(t *testing.T) {
	const large = 1<<53 + 1
	oneof := &pb.AnyValue{Value: &pb.AnyValue_IntValue{IntValue: large}}
	handler := scheduler.WithHandler(Record, func(_ context.Context, in Proto[*pb.AnyValue]) (int64, error) { return in.Message.GetIntValue(), nil })

	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		f, err := Record.Enqueue(t.Context(), s, Proto[*pb.AnyValue]{oneof})
		if err != nil {
			t.Fatal(err)
		}
		if got, err := f.Wait(t.Context()); got != large || err != nil {
			t.Errorf("got %d, %v; want %d", got, err, int64(large))
		}

		if _, err := scheduler.NewJob[*pb.AnyValue]("bare").Enqueue(t.Context(), s, oneof); !errors.Is(err, scheduler.ErrInvalid) {
			t.Errorf("a bare oneof: got %v, want ErrInvalid", err)
		}
		simple := timestamppb.Now()
		proto.Size(simple) // sets its internal fields
		if _, err := scheduler.NewJob[*timestamppb.Timestamp]("bare").Enqueue(t.Context(), s, simple); err != nil {
			t.Errorf("a message without a oneof: %v", err)
		}
	}, handler, scheduler.WithTasks("bare"), scheduler.WithStrictValues())
}
