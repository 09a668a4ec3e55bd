package docs_test

import (
	"context"
	"fmt"
	"log"
	"time"

	"github.com/escapement-go/scheduler"
)

var Reindex = scheduler.NewJob[string]("page.reindex", scheduler.Timeout(time.Minute), scheduler.DebounceMaxDelay(5*time.Minute))

func Example_debounce() {
	ctx := context.Background()
	s, err := scheduler.New(scheduler.WithEdition(2027), scheduler.WithoutDataDir(), quiet, scheduler.WithTasks(Reindex.Name()))
	if err != nil {
		log.Fatal(err)
	}
	if err := s.Start(ctx); err != nil {
		log.Fatal(err)
	}
	defer s.Shutdown(ctx)

	var id scheduler.RunID
	for _, text := range []string{"draft", "final"} {
		run, err := Reindex.Enqueue(ctx, s, text, scheduler.Debounce("page 7", 30*time.Second))
		if err != nil {
			log.Fatal(err)
		}
		id = run.ID()
	}
	err = s.Reschedule(ctx, id, scheduler.In(2*time.Hour), scheduler.Priority(scheduler.High))
	if err != nil {
		log.Fatal(err)
	}
	run, err := s.Get(ctx, id)
	fmt.Println(string(run.Input), run.DebouncedCalls, run.Priority, err)
	// Output: "final" 2 high <nil>
}
