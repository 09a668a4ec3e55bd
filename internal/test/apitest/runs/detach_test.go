package runs_test

import (
	"bytes"
	"reflect"
	"slices"
	"testing"

	"github.com/escapement-go/scheduler/internal/detach"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/store"
)

// lendEach sets each string and byte slice in v to a lent one in turn, and calls check
// while it is the only one.
func lendEach(t *testing.T, l *apitest.Lender, v reflect.Value, path string, check func(path string)) {
	defer v.SetZero()
	switch {
	case v.Kind() == reflect.String:
		v.SetString(l.Text("text"))
		check(path)
	case v.Kind() == reflect.Slice && v.Type().Elem().Kind() == reflect.Uint8:
		v.SetBytes(l.Bytes("bytes"))
		check(path)
	case v.Kind() == reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 2, 2))
		lendEach(t, l, v.Index(1), path, check)
	case v.Kind() == reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		lendEach(t, l, v.Elem(), path, check)
	case v.Kind() == reflect.Struct:
		for field, value := range v.Fields() {
			if field.IsExported() {
				lendEach(t, l, value, path+"."+field.Name, check)
			}
		}
	case v.Kind() == reflect.Map, v.Kind() == reflect.Interface:
		t.Errorf("%s: this test cannot fill a %v", path, v.Kind())
	}
}

func TestDetach_CopiesEveryFieldOfAnEnqueue(t *testing.T) {
	var l apitest.Lender
	var e store.Enqueue
	var shared []string
	lendEach(t, &l, reflect.ValueOf(&e).Elem(), "Enqueue", func(path string) {
		c := store.Command{Kind: store.KindEnqueue, Enqueue: &e, By: &store.Author{Name: l.Text("ann")}}
		want, _ := c.MarshalMsg(nil)
		copied, err := detach.Command(c)
		apitest.NoError(t, err)

		l.Overwrite()
		if got, _ := copied.MarshalMsg(nil); !bytes.Equal(got, want) {
			shared = append(shared, path)
		}
	})
	// The scheduler encodes these two itself.
	apitest.WantLines(t, "fields that package detach does not copy", shared, "Enqueue.Specs", "Enqueue.Runs.Input")
}

func BenchmarkDetach(b *testing.B) {
	keyed := store.NewRun{Key: "account", Unique: "order-1234567", Meta: []store.Pair{{Key: "user", Value: "ann"}}}
	for name, c := range map[string]store.Command{
		"plain run":      {Enqueue: &store.Enqueue{Runs: make([]store.NewRun, 1)}},
		"keyed run":      {Enqueue: &store.Enqueue{Runs: []store.NewRun{keyed}}},
		"100 keyed runs": {Enqueue: &store.Enqueue{Runs: slices.Repeat([]store.NewRun{keyed}, 100)}},
		"other command":  {Queue: &store.Queue{Name: "mail"}, By: &store.Author{Name: "ann"}},
	} {
		b.Run(name, func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				if _, err := detach.Command(c); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}
