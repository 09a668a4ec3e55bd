//go:build unix

package exec_test

import (
	"context"
	"fmt"
	"log"
	"regexp"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/worker/exec"
)

// Greet is declared once and shared by callers and workers.
var Greet = exec.Command("greet", scheduler.Timeout(time.Minute))

func ExampleCommand() {
	ctx := context.Background()
	s, err := scheduler.New(scheduler.WithEdition(2027), scheduler.WithoutDataDir(), exec.WithCommand(Greet, exec.Program{
		Path: "echo", Args: []string{"Hello,", "{name}"}, Params: exec.Params{"name": exec.Word}, User: currentUser(),
	}))
	if err != nil {
		log.Fatal(err)
	}
	if err := s.Start(ctx); err != nil {
		log.Fatal(err)
	}
	defer s.Shutdown(ctx)

	greeting, err := Greet.Enqueue(ctx, s, exec.Args{Params: map[string]string{"name": "Ada"}})
	if err != nil {
		log.Fatal(err)
	}
	exit, err := greeting.Wait(ctx)
	fmt.Print(exit.Output, err)
	// Output:
	// Hello, Ada
	// <nil>
}

// Inline scripts read their parameters from the environment.
func ExampleWithCommand() {
	count := exec.Command("count", scheduler.Timeout(time.Minute))
	ctx := context.Background()
	s, err := scheduler.New(scheduler.WithEdition(2027), scheduler.WithoutDataDir(), exec.WithCommand(count, exec.Program{
		Path: "sh", Args: []string{"-c", `printf '{"letters": %d}' "${#ESCAPEMENT_PARAM_WORD}" > "$ESCAPEMENT_RESULT"`},
		Params: exec.Params{"word": regexp.MustCompile(`[a-z]+`)},
		User:   currentUser(),
	}))
	if err != nil {
		log.Fatal(err)
	}
	if err := s.Start(ctx); err != nil {
		log.Fatal(err)
	}
	defer s.Shutdown(ctx)

	counted, err := count.Enqueue(ctx, s, exec.Args{Params: map[string]string{"word": "escapement"}})
	if err != nil {
		log.Fatal(err)
	}
	exit, err := counted.Wait(ctx)
	fmt.Println(string(exit.Result), err)
	// Output: {"letters":10} <nil>
}

func ExampleWithContainer() {
	render := exec.Command("render", scheduler.Timeout(time.Hour)) // callers use it like any command
	_, err := scheduler.New(scheduler.WithEdition(2027), scheduler.WithoutDataDir(), exec.WithContainer(render,
		exec.Container{Image: "registry.internal/render:7"},
		exec.Program{
			Args:   []string{"--picture={picture}"},
			Params: exec.Params{"picture": exec.Word},
			Limits: exec.Limits{Memory: 1 << 30, CPU: 2},
		}))
	fmt.Println(err)
	// Output: <nil>
}
