package docs_test

import (
	"context"
	"fmt"
	"log"
	"regexp"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/worker/exec"
)

func fromVault(context.Context) (string, error) { return "secret", nil }

var Backup = exec.Command("backup", scheduler.Timeout(time.Hour)) // shared by producers and workers

var Collect = exec.HTTP("collect", scheduler.Retry(scheduler.Backoff{Attempts: 5}))

var Render = exec.Command("render", scheduler.Timeout(time.Hour))

func Example_commands() {
	ctx := context.Background()
	_ = exec.WithHTTP(Collect, exec.Endpoint{
		URL:     "https://payments.internal/charges",
		Header:  map[string]string{"Authorization": "Bearer {token}"},
		Body:    `{"card": "{card}"}`,
		Params:  exec.Params{"card": regexp.MustCompile(`tok_[a-z0-9]+`)},
		Secrets: map[string]exec.Secret{"token": fromVault},
	})
	_ = exec.WithCommand(Backup, exec.Program{
		Path:    "/usr/bin/pg_dump",
		Args:    []string{"--schema={schema}", "--file=/backup/{schema}.sql"},
		Params:  exec.Params{"schema": exec.Word},
		Secrets: map[string]exec.Secret{"PGPASSWORD": fromVault},
		User:    "backup",
	})

	_ = exec.WithContainer(Render, exec.Container{
		Image:   "registry.internal/render:7",
		Socket:  "/run/podman/podman.sock", // default: the Docker socket
		Volumes: []string{"/srv/pictures:/pictures"},
	}, exec.Program{
		Args:   []string{"--picture={picture}"},
		Params: exec.Params{"picture": exec.Word},
		Limits: exec.Limits{Memory: 1 << 30, CPU: 2},
	})

	s, err := scheduler.New(scheduler.WithEdition(2027), scheduler.WithoutDataDir(), scheduler.WithTasks("backup"))
	if err != nil {
		log.Fatal(err)
	}
	if err := s.Start(ctx); err != nil {
		log.Fatal(err)
	}
	defer s.Shutdown(ctx)
	run, err := Backup.Enqueue(ctx, s, exec.Args{Params: map[string]string{"schema": "public"}})
	if err != nil {
		log.Fatal(err)
	}
	why, err := s.Explain(ctx, run.ID())
	fmt.Println(why.Reason, err)
	// Output:
	// no live worker has a handler for task "backup" <nil>
}

var _ = func(rsync *exec.Program) {
	rsync.Judge = func(exit exec.Exit) error {
		if exit.Code == 0 || exit.Code == 24 {
			return nil
		}
		return fmt.Errorf("exit code %d", exit.Code) // retried
	}
}
