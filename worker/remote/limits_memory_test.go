package remote_test

import (
	"bytes"
	"reflect"
	"runtime"
	"slices"
	"testing"

	"github.com/tinylib/msgp/msgp"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/inputlimit"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/store"
	pb "github.com/escapement-go/scheduler/worker/remote/remotepb"
)

func TestLimits_RefuseRecordsBeforeAllocatingThem(t *testing.T) {
	list := func(key string, n uint32) []byte {
		return msgp.AppendArrayHeader(msgp.AppendString(msgp.AppendMapHeader(nil, 1), key), n)
	}
	e := &store.Enqueue{Specs: [][]byte{list("l", 2_000_000)}, Runs: []store.NewRun{{}}}
	falseLength, err := store.EncodeCommand(store.Command{Kind: store.KindEnqueue, Enqueue: e})
	apitest.NoError(t, err)

	withNode(t, func(t *testing.T, w *fixture) {
		client := pb.NewRunsClient(w.rawConn())
		for name, calls := range map[string][]byte{
			"empty commands": append(list("c", 200_000), bytes.Repeat(msgp.AppendMapHeader(nil, 0), 200_000)...),
			"false length":   falseLength,
		} {
			var before, after runtime.MemStats
			runtime.ReadMemStats(&before)
			_, err := client.Enqueue(t.Context(), &pb.EnqueueRequest{Calls: calls})
			runtime.ReadMemStats(&after)
			if allocated := after.TotalAlloc - before.TotalAlloc; status.Code(err) != codes.InvalidArgument || allocated > 20<<20 {
				t.Errorf("%s: got %v after allocating %d bytes", name, err, allocated)
			}
		}
	})
}

// forEachList calls visit for each list of records in v, while all records on the way to it exist.
func forEachList(v reflect.Value, visit func(list reflect.Value)) {
	switch v.Kind() {
	case reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		forEachList(v.Elem(), visit)
	case reflect.Slice:
		visit(v)
		v.Set(reflect.MakeSlice(v.Type(), 1, 1))
		forEachList(v.Index(0), visit)
	case reflect.Struct:
		for f, field := range v.Fields() {
			if tag := f.Tag.Get("msg"); tag != "" && tag != "-" {
				forEachList(field, visit)
			}
		}
	}
	v.SetZero()
}

func TestLimits_AcceptListsOfTheSmallestRecords(t *testing.T) {
	cmd := store.Command{Kind: store.KindRemoveSite, RemoveSite: "s"} // valid whatever else it holds
	for _, sent := range []any{&cmd.Enqueue, &cmd.Complete, &cmd.Steps, &cmd.Defaults, &cmd.Append, &cmd.Reschedule, &cmd.Schedule} {
		forEachList(reflect.ValueOf(sent).Elem(), func(list reflect.Value) {
			const n = 2000
			list.Set(reflect.MakeSlice(list.Type(), n, n))
			switch list.Interface().(type) {
			case []store.Wait: // a schedule's state, which no client sends
				return
			case []store.Exclusion: // an empty one is invalid
				list.Set(reflect.ValueOf(slices.Repeat([]store.Exclusion{{Calendar: "c"}}, n)))
			}
			data, err := store.EncodeCommand(cmd)
			apitest.NoError(t, err)
			if _, err := inputlimit.DecodeBatch(data); err != nil {
				t.Errorf("%v in %T: %v", list.Type(), sent, err)
			}
		})
	}
}

func TestLimits_AcceptEveryBatchThatFitsInAnEntry(t *testing.T) {
	for _, smallest := range []msgp.Marshaler{new(store.NewRun), new(store.Report)} {
		data, err := smallest.MarshalMsg(nil)
		apitest.NoError(t, err)
		apitest.NoError(t, inputlimit.CheckBatch("records", cluster.MaxEntryBytes/len(data)))
	}
}
