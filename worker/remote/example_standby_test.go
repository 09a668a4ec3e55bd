package remote_test

import (
	"context"
	"fmt"
	"log"
	"os"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/worker/remote"
)

// Each release is usually a process of its own.
func ExampleWithStandby() {
	ctx := context.Background()
	dir, err := os.MkdirTemp("", "data")
	if err != nil {
		log.Fatal(err)
	}
	defer os.RemoveAll(dir)

	version := scheduler.NewTask[scheduler.None, string]("version", scheduler.Timeout(time.Minute))
	start := func(release string) *scheduler.Scheduler {
		s, err := scheduler.New(scheduler.WithEdition(2027), scheduler.WithDataDir(dir), remote.WithStandby(),
			scheduler.WithHandler(version, func(context.Context, scheduler.None) (string, error) { return release, nil }))
		if err == nil {
			err = s.Start(ctx)
		}
		if err != nil {
			log.Fatal(err)
		}
		return s
	}
	printVersion := func(c scheduler.Client) {
		run, err := version.Enqueue(ctx, c, scheduler.None{})
		if err != nil {
			log.Fatal(err)
		}
		fmt.Println(run.Wait(ctx))
	}

	v1 := start("v1")
	v2 := start("v2") // a standby, which forwards its calls
	defer v2.Shutdown(ctx)
	printVersion(v2)

	if err := v1.Shutdown(ctx); err != nil {
		log.Fatal(err)
	}
	printVersion(v2)

	// An admin command needs only the directory.
	admin, err := remote.DialOwner(ctx, dir, remote.Config{Edition: 2027})
	if err != nil {
		log.Fatal(err)
	}
	defer admin.Close()
	printVersion(admin)
	// Output:
	// v1 <nil>
	// v2 <nil>
	// v2 <nil>
}
