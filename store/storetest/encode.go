package storetest

import (
	"github.com/tinylib/msgp/msgp"

	"github.com/escapement-go/scheduler/store"
)

func encode(rec msgp.Marshaler) string {
	b, err := rec.MarshalMsg(nil)
	if err != nil {
		panic("storetest: encode record: " + err.Error()) // encoding cannot fail
	}
	return string(b)
}

func cloneRun(r *store.Run) *store.Run {
	n := new(store.Run)
	if _, err := n.UnmarshalMsg([]byte(encode(r))); err != nil {
		panic("storetest: decode run: " + err.Error()) // it was encoded just now
	}
	return n
}
