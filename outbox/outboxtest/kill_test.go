//go:build unix

package outboxtest

import (
	"bufio"
	"context"
	"database/sql"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"os"
	"os/exec"
	"strconv"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"google.golang.org/grpc"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/harness"
	"github.com/escapement-go/scheduler/internal/test/prereq"
	"github.com/escapement-go/scheduler/outbox"
	"github.com/escapement-go/scheduler/worker/remote"
)

// roleVar makes the test binary run as a child process: "node" or "relay".
const roleVar = "ESCAPEMENT_OUTBOX_ROLE"

// childConfig configures a child process.
type childConfig struct {
	Database           outbox.Database
	Driver, DSN, Table string
	Address, Dir       string // of the node
}

var charge = scheduler.NewTask[order, int]("charge",
	scheduler.Retry(scheduler.Backoff{Initial: 20 * time.Millisecond, Max: 200 * time.Millisecond, Attempts: scheduler.Unlimited}))

func runChild(role string) int {
	ctx, stop := context.WithCancel(context.Background())
	go func() { // exits when the parent closes stdin
		_, _ = io.Copy(io.Discard, os.Stdin)
		stop()
	}()

	var p childConfig
	err := json.Unmarshal([]byte(os.Getenv(roleVar+"_PART")), &p)
	var db *sql.DB
	if err == nil {
		db, err = sql.Open(p.Driver, p.DSN)
	}
	if err == nil {
		box := outbox.New(p.Database, outbox.Table(p.Table))
		err = map[string]func(context.Context, childConfig, *outbox.Box, *sql.DB) error{"node": runNode, "relay": runRelay}[role](ctx, p, box, db)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, role, err)
		return 1
	}
	return 0
}

// runNode runs a node whose handler writes to the database.
func runNode(ctx context.Context, p childConfig, box *outbox.Box, db *sql.DB) error {
	s, err := scheduler.New(scheduler.WithDataDir(p.Dir), scheduler.WithHandler(charge, func(ctx context.Context, o order) (int, error) {
		return outbox.Once(ctx, box, db, "charge", func(ctx context.Context, tx *sql.Tx) (int, error) {
			_, err := tx.ExecContext(ctx, fmt.Sprintf("INSERT INTO %s_charges VALUES (%d)", p.Table, o.N))
			return o.N, err
		})
	}))
	if err != nil {
		return err
	}
	if err := s.Start(ctx); err != nil {
		return err
	}
	listener, err := net.Listen("tcp", p.Address)
	if err != nil {
		return err
	}
	server := grpc.NewServer()
	remote.Register(server, s)
	fmt.Println("ready")
	return server.Serve(listener)
}

func runRelay(ctx context.Context, p childConfig, box *outbox.Box, db *sql.DB) error {
	client, err := remote.NewClient(remote.Config{Addresses: []string{p.Address}})
	if err != nil {
		return err
	}
	fmt.Println("ready")
	return box.Relay(ctx, db, client)
}

// spawn starts a child, waits until it is ready and returns a function that kills it.
func spawn(t *testing.T, role string, p childConfig) (kill func()) {
	t.Helper()
	args, err := json.Marshal(p)
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command(os.Args[0])
	cmd.Env = append(os.Environ(), roleVar+"="+role, roleVar+"_PART="+string(args))
	cmd.Stderr = t.Output()
	if _, err := cmd.StdinPipe(); err != nil { // closed when this process exits
		t.Fatal(err)
	}
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	if line, err := bufio.NewReader(out).ReadString('\n'); err != nil {
		t.Fatalf("%s printed %q: %v", role, line, err)
	}
	return sync.OnceFunc(func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
	})
}

// rounds returns the number of kills: ESCAPEMENT_OUTBOX_ROUNDS, or 10.
func rounds(t *testing.T) int {
	text := os.Getenv("ESCAPEMENT_OUTBOX_ROUNDS")
	if text == "" {
		return 10
	}
	n, err := strconv.Atoi(text)
	if err != nil {
		t.Fatal(err)
	}
	return n
}

func TestRelay_ExactlyOnceWhenKilled(t *testing.T) {
	if testing.Short() {
		t.Skip("kills processes for a minute")
	}
	for _, kind := range kinds {
		t.Run(kind.name, func(t *testing.T) {
			s, err := newServer(kind.make) // not shared, because the test kills it
			if errors.Is(err, exec.ErrNotFound) {
				prereq.Missing(t, "%v", err)
			} else if err != nil {
				t.Fatal(err)
			}
			defer s.close()
			p := newFixture(t, s)
			for _, table := range []string{"_orders (n integer, run varchar(36))", "_charges (n integer)"} {
				p.exec(t, "CREATE TABLE "+p.table+table)
			}

			address := harness.FreeAddress()
			part := childConfig{s.database, s.driver, s.dsn, p.table, address, t.TempDir()}
			kill := map[string]func(){"node": spawn(t, "node", part), "relay": spawn(t, "relay", part)}
			defer func() { kill["node"](); kill["relay"]() }()

			w := p.keepWriting(t)
			victims := []string{"node", "relay", "database"}
			if s.serve == nil {
				victims = victims[:2]
			}
			for i := range rounds(t) {
				// Wait for progress so that each kill interrupts real work.
				seen := w.committed.Load()
				eventually(t, "orders are written", func() bool { return w.committed.Load() >= seen+rand.Int64N(60) })
				victim := victims[i%len(victims)]
				if victim == "database" {
					s.end(syscall.SIGKILL)
					if err := s.start(); err != nil {
						t.Fatal(err)
					}
					continue
				}
				kill[victim]()
				kill[victim] = spawn(t, victim, part)
			}
			w.stop()
			p.check(t, address)
		})
	}
}

// A writer inserts orders with their outbox rows, rolling back every third.
type writer struct {
	committed atomic.Int64
	stop      func()
}

func (p *fixture) keepWriting(t *testing.T) *writer {
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan struct{})
	w := &writer{stop: func() { cancel(); <-ended }}
	go func() {
		defer close(ended)
		for n := 0; ctx.Err() == nil; n++ {
			// Errors mean that the database is down. check later finds which orders
			// committed.
			if err := p.order(ctx, n); err == nil {
				w.committed.Add(1)
			} else {
				time.Sleep(10 * time.Millisecond)
			}
		}
	}()
	return w
}

func (p *fixture) order(ctx context.Context, n int) error {
	tx, err := p.db.BeginTx(ctx, nil)
	if err != nil {
		return err
	}
	defer tx.Rollback()
	id, err := p.Enqueue(ctx, tx, charge.With(order{n}))
	if err != nil {
		return err
	}
	if _, err = tx.ExecContext(ctx, fmt.Sprintf("INSERT INTO %s_orders VALUES (%d, '%v')", p.table, n, id)); err != nil || n%3 == 2 {
		return err
	}
	return tx.Commit()
}

// check compares committed orders with runs and charges.
func (p *fixture) check(t *testing.T, address string) {
	t.Helper()
	eventually(t, "the box is empty", func() bool { return p.rows(t) == 0 })
	client, err := remote.NewClient(remote.Config{Addresses: []string{address}})
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()

	orders := pairs[string](t, p.db, "SELECT n, run FROM "+p.table+"_orders")
	for n, ids := range orders {
		id, err := scheduler.ParseRunID(ids[0])
		if err != nil || len(ids) != 1 {
			t.Fatalf("order %d has the runs %v", n, ids)
		}
		// A run fails after three crashes, but must still not charge twice.
		if run, err := client.Await(t.Context(), id); err != nil || run.State != scheduler.Succeeded && run.Crashes < 3 {
			t.Errorf("order %d was committed, and its run is %v: %v %s", n, run.State, err, run.Error)
		}
	}

	charges := pairs[int](t, p.db, "SELECT n, 1 FROM "+p.table+"_charges")
	runs := 0
	for run, err := range client.Runs(t.Context(), scheduler.RunFilter{}) {
		var o order
		if err := errors.Join(err, json.Unmarshal(run.Input, &o)); err != nil {
			t.Fatal(err)
		}
		runs++
		if len(orders[o.N]) == 0 {
			t.Errorf("order %d was not committed, and has run %v", o.N, run.ID)
		}
		if charged := len(charges[o.N]); charged > 1 || charged == 0 && run.State == scheduler.Succeeded {
			t.Errorf("order %d was charged %d times", o.N, charged)
		}
	}
	if runs != len(orders) {
		t.Errorf("%d orders were committed, and there are %d runs", len(orders), runs)
	}
	t.Logf("%d orders", len(orders))
}

// pairs runs a two-column query and groups the second column by the first.
func pairs[T any](t *testing.T, db *sql.DB, query string) map[int][]T {
	t.Helper()
	rows, err := db.QueryContext(t.Context(), query)
	if err != nil {
		t.Fatal(err)
	}
	defer rows.Close()
	all := make(map[int][]T)
	for rows.Next() {
		var n int
		var v T
		if err := rows.Scan(&n, &v); err != nil {
			t.Fatal(err)
		}
		all[n] = append(all[n], v)
	}
	if err := rows.Err(); err != nil {
		t.Fatal(err)
	}
	return all
}
