package engine_test

import (
	"fmt"
	"time"

	"github.com/escapement-go/scheduler/engine"
)

// The caller supplies the time. A real program reads the clock and sleeps until Next.
func Example() {
	w := engine.New[string](0)
	at := func(d time.Duration) int64 { return int64(d) }

	w.Set(at(1500*time.Millisecond), "tea")
	w.Set(at(time.Hour), "lunch")
	w.Set(at(2*time.Minute), "eggs")

	var now int64
	for w.Len() > 0 {
		for {
			what, due, ok := w.Pop(now)
			if !ok {
				break
			}
			fmt.Println(time.Duration(due), what)
		}
		if next, ok := w.Next(); ok {
			now = max(now, next) // sleep
		}
	}
	// Output:
	// 1.5s tea
	// 2m0s eggs
	// 1h0m0s lunch
}

func ExampleWheel_Cancel() {
	w := engine.New[uint64](0)
	h := w.Set(10, 7)
	fmt.Println(w.Cancel(h), w.Cancel(h), w.Len())
	// Output: true false 0
}

func ExampleWheel_Next() {
	w := engine.New[string](0)
	_, ok := w.Next()
	fmt.Println(ok)

	w.Set(int64(40*time.Second), "x")
	at, _ := w.Next() // it cascades at 20 s
	fmt.Println(time.Duration(at))
	// Output:
	// false
	// 20s
}
