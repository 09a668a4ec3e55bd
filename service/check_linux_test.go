package service_test

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"filippo.io/age"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/metadata"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/engine/cron"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/harness"
	"github.com/escapement-go/scheduler/recovery"
	"github.com/escapement-go/scheduler/service"
	"github.com/escapement-go/scheduler/worker/remote/remotepb"
)

// shopArgs selects a release of the program "shop".
type shopArgs struct {
	Release string // "first", "careful" or "careless"
	Dir     string
	Args    []string
	Env     map[string]string
}

const secretValue = "4111-1111"

type (
	firstBill struct {
		Cents   int
		Address struct{ Zip string }
	}
	carefulBill struct {
		Amount   int `json:"Cents"`
		Address  struct{ Zip string }
		Currency string
	}
	carelessBill struct {
		Amount  int
		Address struct{ Postcode string }
	}

	firstExport    struct{ Month string }
	carefulExport  struct{ Period string }
	carelessExport struct{ Month int }
)

func (e *carefulExport) UnmarshalJSON(data []byte) error {
	var old firstExport
	err := json.Unmarshal(data, &old)
	e.Period = old.Month
	return err
}

func runShop(parent *harness.ParentProcessConn) error {
	var a shopArgs
	if err := parent.Parse(&a); err != nil {
		return err
	}
	os.Args = append([]string{"shop"}, a.Args...)
	for name, value := range a.Env {
		if err := os.Setenv(name, value); err != nil {
			return err
		}
	}
	service.Main(context.Background(), service.App{
		Name: "shop",
		Build: func(context.Context) (service.Parts, error) {
			if a.Release == "misconfigured" {
				return service.Parts{}, errors.New("no database")
			}
			return a.parts(), nil
		},
		Setup: func(context.Context, *service.Process) error {
			fmt.Fprintln(os.Stderr, "CALLED Setup")
			return nil
		},
		Declarations: []scheduler.Option{scheduler.WithBackground(func(ctx context.Context, s *scheduler.Scheduler) error {
			fmt.Fprintln(os.Stderr, "CALLED background")
			if a.Release == "first" {
				if err := a.storeWork(ctx, s); err != nil {
					return err
				}
			}
			found, err := s.Lint(ctx)
			parent.Report(fmt.Sprint(found))
			return err
		})},
	})
	return nil
}

const (
	shopDigests   = 25
	shopSchedules = shopDigests + 2 // with payroll and train
)

func shopJob[In any](task string) scheduler.Option {
	return scheduler.WithFunc(scheduler.NewJob[In](task), func(context.Context, In) error {
		fmt.Fprintln(os.Stderr, "CALLED", task)
		return nil
	})
}

// shopFlow is a workflow of inline steps, of which "wait" sleeps and "guarded" is behind a version.
func shopFlow(task string, steps ...string) scheduler.Option {
	return scheduler.WithFunc(scheduler.NewJob[int](task), func(ctx context.Context, _ int) (err error) {
		for _, name := range steps {
			version := 1
			if name == "guarded" {
				version, err = scheduler.Version(ctx, name, 1)
			}
			switch {
			case err != nil:
				return err
			case name == "wait":
				err = scheduler.Sleep(ctx, name, 24*time.Hour)
			case version == 1:
				_, err = scheduler.Step(ctx, name, func(context.Context) (string, error) {
					fmt.Fprintln(os.Stderr, "CALLED", name)
					return secretValue, nil
				})
			}
		}
		return err
	})
}

func (a *shopArgs) parts() (p service.Parts) {
	payday := scheduler.WithTrigger("payday", func(json.RawMessage) (cron.Schedule, error) { return cron.Parse("@yearly") })
	switch a.Release {
	case "first":
		p.Declarations = []scheduler.Option{payday}
		p.Handlers = []scheduler.Option{
			shopJob[firstBill]("bill"), shopJob[firstExport]("export"), shopJob[string]("digest"), shopJob[int]("payroll"), shopJob[int]("migrate"),
			shopFlow("dunning", "first notice", "second notice", "wait"), shopFlow("order", "charge", "wait"), shopFlow("review", "score", "wait"),
		}
	case "careful":
		p.Declarations = []scheduler.Option{payday}
		p.Handlers = []scheduler.Option{
			shopJob[carefulBill]("bill"), shopJob[carefulExport]("export"), shopJob[string]("digest"), shopJob[string]("digest.email"), shopJob[int]("payroll"),
			shopFlow("dunning", "guarded", "first notice", "second notice", "wait"), shopFlow("order", "charge", "wait", "survey"), shopFlow("review", "score", "wait"),
		}
	case "careless":
		p.Handlers = []scheduler.Option{
			shopJob[carelessBill]("bill"), shopJob[carelessExport]("export"), shopJob[string]("digest.email"), shopJob[int]("payroll"),
			shopFlow("dunning", "reminder", "first notice", "second notice", "wait"), shopFlow("order", "pay", "wait"),
			scheduler.WithFunc(scheduler.NewJob[int]("review"), func(ctx context.Context, _ int) error {
				return apitest.ErrOf(scheduler.Step(ctx, "score", func(context.Context) (int, error) { return 0, nil }))
			}),
		}
	}
	p.Handlers = append(p.Handlers, scheduler.WithCodec(markingCodec{}))
	return p
}

// storeWork leaves work of every kind pending, and writes a backup file.
func (a *shopArgs) storeWork(ctx context.Context, s *scheduler.Scheduler) error {
	if err := registerForeignWorker(ctx, a.Env["GRPC_ADDR"]); err != nil {
		return err
	}
	call := func(task, input string, opts ...scheduler.RunOption) scheduler.Call {
		return scheduler.NewJob[json.RawMessage](task).With(json.RawMessage(strings.ReplaceAll(input, "SECRET", secretValue)), opts...)
	}
	later := scheduler.In(24 * time.Hour)
	const bill = `{"Cents": 900, "Address": {"Zip": "SECRET"}, "Origin": "read by no release"}`
	calls := slices.Concat(
		slices.Repeat([]scheduler.Call{call("bill", bill, later)}, 10),
		slices.Repeat([]scheduler.Call{call("dump", `{"params": {"schema": "SECRET"}}`, later)}, 4),
		slices.Repeat([]scheduler.Call{call("dunning", "1")}, 3),
		[]scheduler.Call{call("export", `{"Month": "SECRET"}`, later), call("digest", `"SECRET"`, later), call("train", "1", later), call("migrate", "1"), call("order", "1"), call("review", "1")},
	)
	err := errors.Join(
		apitest.ErrOf(s.EnqueueMany(ctx, calls)),
		s.Schedule(ctx, "payroll", scheduler.Custom("payday", nil), call("payroll", "1")),
		s.Schedule(ctx, "train", scheduler.Every(24*time.Hour), call("train", "1")),
	)

	// The five workflows sleep, and the migration has finished.
	for count := 0; count != 6 && err == nil; err = errors.Join(err, harness.Sleep(ctx, 10*time.Millisecond)) {
		count = 0
		for r, listErr := range s.Runs(ctx, scheduler.RunFilter{}) {
			if err = errors.Join(err, listErr); r.Step == "wait" || r.Task == "migrate" && r.State == scheduler.Succeeded {
				count++
			}
		}
	}

	// These come last, so a backup that has them has everything.
	for i := range shopDigests {
		err = errors.Join(err, s.Schedule(ctx, fmt.Sprint("digest-", i), scheduler.Every(24*time.Hour), call("digest", `"SECRET"`)))
	}
	f, createErr := os.Create(filepath.Join(a.Dir, "backup"))
	if err := errors.Join(err, createErr); err != nil {
		return err
	}
	return errors.Join(s.Backup(ctx, f), f.Close())
}

// registerForeignWorker registers a task as the Python package does, even under the same
// application name.
func registerForeignWorker(ctx context.Context, address string) error {
	conn, err := grpc.NewClient(address, grpc.WithTransportCredentials(insecure.NewCredentials()))
	if err != nil {
		return err
	}
	defer conn.Close()
	ctx = metadata.AppendToOutgoingContext(ctx, "authorization", "Bearer token")
	open := &remotepb.OpenRequest{Name: "trainer", Process: 1, Slots: 1, App: "shop", Tasks: []string{"train"}, Defaults: map[string]string{"train": "{}"}}
	return apitest.ErrOf(remotepb.NewWorkersClient(conn).Open(ctx, open, grpc.WaitForReady(true)))
}

type shop struct {
	t   *testing.T
	dir string
	env map[string]string
}

func (s *shop) spawn(release string, onReport func([]byte), args ...string) *harness.Process {
	param := map[bool]string{false: "schema", true: "namespace"}[release == "careless"]
	commands := filepath.Join(s.dir, release+".conf")
	must(s.t, os.WriteFile(commands, fmt.Appendf(nil, "commands:\n- {task: dump, shell: 'true', user: nobody, params: {%s: word}}\n", param), 0o600))

	args = append(args, "--commands", commands, "--data-dir", filepath.Join(s.dir, "data"))
	p, err := harness.Spawn("", "shop", shopArgs{release, s.dir, args, s.env}, onReport)
	must(s.t, err)
	s.t.Cleanup(p.Kill)
	return p
}

// serve runs a release until it has started, and returns the findings of Lint.
func (s *shop) serve(release string) (lint string) {
	reports := make(chan string, 1)
	p := s.spawn(release, func(line []byte) { reports <- string(line) }, "--backup-dir", filepath.Join(s.dir, "backups"))
	select {
	case lint = <-reports:
	case <-p.Done():
		s.t.Fatalf("release %s exited: %s", release, p.Log())
	}
	await(s.t, func() error { // a shutdown waits only briefly for the log archive
		report, err := recovery.Inspect(s.t.Context(), filepath.Join(s.dir, "backups"), recovery.Options{Keys: []string{s.env["ESCAPEMENT_BACKUP_KEYS"]}})
		if err == nil && report.Schedules != shopSchedules {
			return fmt.Errorf("the backups have %d schedules, want %d", report.Schedules, shopSchedules)
		}
		return err
	})
	p.Signal(syscall.SIGTERM)
	must(s.t, p.Err())
	return lint
}

// check returns the exit status of a check, and its output.
func (s *shop) check(release string, args ...string) (status, output string) {
	p := s.spawn(release, func([]byte) {}, args...)
	status, output = fmt.Sprint(p.Err()), p.Log()
	if strings.Contains(output, "CALLED") || strings.Contains(output, secretValue) {
		s.t.Errorf("%v: the check called Setup, executed work or showed a value:\n%s", args, output)
	}
	return status, output
}

func (s *shop) digestOfFiles() string {
	hash := sha256.New()
	must(s.t, filepath.WalkDir(s.dir, func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() || filepath.Ext(path) == ".conf" {
			return err
		}
		data, err := os.ReadFile(path)
		fmt.Fprintln(hash, path, data)
		return err
	}))
	return fmt.Sprintf("%x", hash.Sum(nil))
}

func wantText(t *testing.T, what, got string, want ...string) {
	t.Helper()
	for _, part := range want {
		if !strings.Contains(got, part) {
			t.Errorf("%s lacks %q:\n%s", what, part, got)
		}
	}
}

func TestLongCheck_TwoReleases(t *testing.T) {
	key, err := age.GenerateX25519Identity()
	must(t, err)
	s := &shop{t, t.TempDir(), map[string]string{
		"WORKER_TOKEN": "token", "GRPC_ADDR": harness.FreeAddress(), "HTTP_ADDR": harness.FreeAddress(), "ESCAPEMENT_BACKUP_KEYS": key.String(),
		"CHECK": "nowhere", "ESCAPEMENT_CHECK": "nowhere", "ESCAPEMENT_CHECK_WORKFLOWS": "true", // these mean nothing
	}}
	s.serve("first")

	stored := []string{
		`ignores input fields that the last release read: Address.Zip, Cents` + "\n" + `  affects: 10 runs of task "bill", such as `,
		`no longer has a handler for task "digest"` + "\n" + `  affects: 1 run`,
		`no longer has a handler for task "digest"` + "\n" + `  affects: 25 schedules of task "digest", such as digest-`,
		`unknown parameter "schema", expected ["namespace"]` + "\n" + `  affects: 4 runs of task "dump"`,
		`field Month is a JSON string, expected int` + "\n" + `  affects: 1 run of task "export"`,
		`no longer has the custom trigger "payday"` + "\n" + `  affects: 1 schedule of task "payroll": payroll`,
	}
	replayed := []string{
		`new step "reminder" before or in place of its recorded step "first notice"` + "\n" + `  affects: 3 workflows of task "dunning"`,
		`new step "pay" before or in place of its recorded step "charge"`,
		`cannot read the recorded result of step "score"`,
	}
	wantFaults := func(source string, faults []string, flags ...string) {
		t.Helper()
		status, output := s.check("careless", append(flags, "--check", source)...)
		wantText(t, source, output, faults...)
		if status != "exit status 1" || strings.Count(output, "remedy:") != len(faults) {
			t.Errorf("%s: got %s and\n%s\nwant status 1 and %d findings", source, status, output, len(faults))
		}
	}

	// A check that listened would fail.
	busy, err := new(net.ListenConfig).Listen(t.Context(), "tcp", s.env["HTTP_ADDR"])
	must(t, err)
	before := s.digestOfFiles()
	for _, name := range []string{"data", "backups", "backup"} {
		source := filepath.Join(s.dir, name)
		wantFaults(source, stored)
		wantFaults(source, slices.Concat(stored, replayed), "--check-workflows")
		for release, warnings := range map[string]int{"first": 0, "careful": 1} { // it has added a field
			if status, output := s.check(release, "--check", source, "--check-workflows"); status != "<nil>" || strings.Count(output, "remedy:") != warnings {
				t.Errorf("release %s on %s: got %s and\n%s\nwant %d warnings", release, name, status, output, warnings)
			}
		}
	}
	for _, args := range [][]string{{"--check", filepath.Join(s.dir, "missing")}, {"--check-workflows"}, {"--check", ""}} {
		status, _ := s.check("first", args...)
		wantEqual(t, fmt.Sprint("status of ", args), status, "exit status 2")
	}
	status, output := s.check("misconfigured", "--check", filepath.Join(s.dir, "data"))
	wantText(t, "check with a failing Build", status+output, "exit status 2", "no database")
	wantEqual(t, "digest of the sources", s.digestOfFiles(), before)
	must(t, busy.Close())

	wantText(t, "Lint of the deployed release", s.serve("careless"),
		"at least 10", "last release read: Address.Zip, Cents", "digest-0: fault: handler", "at least 4", "field Month", "payroll: fault: blocked")
	status, output = s.check("first", "--check", filepath.Join(s.dir, "data"), "--check-workflows", "--json")
	wantText(t, "check of the rollback", status+output, "<nil>", `"findings":[],"ok":true`)
}
