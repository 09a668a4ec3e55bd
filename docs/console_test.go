package docs_test

import (
	"context"
	"errors"
	"log"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/internal/test/prereq"
)

func limitBulkActions(_ *http.Request, action console.Action, on console.Target) error {
	if action == console.Bulk && on.Count > 100 {
		return errors.New("bulk actions are limited to 100 runs")
	}
	return nil
}

func Example_console() {
	s, err := scheduler.New(scheduler.WithEdition(2027), scheduler.WithoutDataDir())
	if err != nil {
		log.Fatal(err)
	}

	mux := http.NewServeMux()
	mux.Handle("/admin/jobs/", console.New(s, console.Config{
		Title:    "shop",
		Password: os.Getenv("CONSOLE_PASSWORD"),
		Token:    os.Getenv("CONSOLE_TOKEN"),
	}))
	// Output:
}

// shell matches the code blocks that define or call the api function.
var shell = regexp.MustCompile("(?s)\n```sh\n(api.*?)\n```")

// Runs the shell examples of console.md against a real server.
func TestLongConsole_CommandsWork(t *testing.T) {
	prereq.Program(t, "curl")
	prereq.Program(t, "sh")
	send := scheduler.NewJob[struct{ To string }]("email.send", scheduler.Timeout(time.Minute))
	release := scheduler.NewTask[string, string]("release", scheduler.Timeout(time.Minute))
	s, err := scheduler.New(
		scheduler.WithEdition(2027),
		scheduler.WithoutDataDir(),
		scheduler.WithFunc(send, func(context.Context, struct{ To string }) error { return nil }),
		scheduler.WithHandler(release, func(ctx context.Context, _ string) (string, error) {
			answer, err := GoLive.Next(ctx).Wait(ctx)
			return answer.By, err
		}),
		scheduler.WithHandler(Shopping, fillCart),
		scheduler.WithSchedule("digest", scheduler.Cron("0 9 * * *"), send.With(struct{ To string }{"team@example.com"})),
	)
	if err != nil {
		t.Fatal(err)
	}
	if err := s.Start(t.Context()); err != nil {
		t.Fatal(err)
	}
	defer s.Shutdown(context.WithoutCancel(t.Context()))
	server := httptest.NewServer(console.New(s, console.Config{Token: "secret", Authorize: limitBulkActions}))
	defer server.Close()
	waiting, err := release.Enqueue(t.Context(), s, "v1")
	if err != nil {
		t.Fatal(err)
	}
	cart, err := Shopping.Enqueue(t.Context(), s, Cart{})
	if err != nil {
		t.Fatal(err)
	}

	page, err := os.ReadFile("console.md")
	if err != nil {
		t.Fatal(err)
	}
	blocks := shell.FindAllStringSubmatch(string(page), -1) // the first defines a function for the rest
	for _, found := range blocks[1:] {
		script := strings.ReplaceAll(blocks[0][1]+"\n"+found[1], "http://localhost:8080/admin/jobs", server.URL)
		script = strings.ReplaceAll(script, "curl -s", "curl -s --fail-with-body --noproxy '*'")
		command := exec.CommandContext(t.Context(), "sh", "-e", "-c", script)
		command.Env = append(os.Environ(), "CONSOLE_TOKEN=secret", "ID="+waiting.ID().String(), "CART="+cart.ID().String())
		out, err := command.CombinedOutput()
		if err != nil {
			t.Fatalf("%s\n%v: %s", found[1], err, out)
		}
	}
	if by, err := waiting.Wait(t.Context()); by != "token" || err != nil {
		t.Errorf("approver = %q, %v; want token", by, err)
	}
}
