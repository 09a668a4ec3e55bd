//go:build unix

package docs_test

import (
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/harness"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker/remote"
)

// billingWorker serves the guide's handler, and prints each charge as [recordingProvider] records it.
const billingWorker = `
def charge(customer_id, key):
    tick = escapement.current().tick_time
    os.write(1, f"{key} {tick.day} {tick:%H:%M}\n".encode())

payment_provider = types.SimpleNamespace(charge=charge)
worker = escapement.Worker(sys.argv[1])
worker.task("bill")(bill_customer)
worker.run()
`

// Another process cannot share virtual time, so the test steps the node's clock through the year.
func TestLongCustomers_AreBilledByWorker(t *testing.T) {
	t.Run("python", func(t *testing.T) {
		if os.Getenv("ESCAPEMENT_PYTHON") == "" {
			t.Skip(`needs the Python package; run "make python"`)
		}
		clock := apitest.ClockAt(billingBegins)
		s := apitest.StartRealTime(t, apitest.WithClock(clock), scheduler.WithTasks(monthlyBill.Name()))
		stopWorker := startBillingWorker(t, s)

		y := &billingYear{t: t, client: func() scheduler.Client { return s }, want: make(map[string][]string)}
		y.addSydney()
		y.addAbsences(31)
		y.on(y.at(sydney, 0, 1, 15), billInStep, y.signUp("step", sydney, 1))
		y.events = append(y.events, billingEvent{billingEnds, func() error { return nil }})

		slices.SortStableFunc(y.events, func(a, b billingEvent) int { return a.at.Compare(b.at) })
		for _, e := range y.events {
			clock.Step(max(e.at.Sub(clock.Now()), 0))
			awaitBills(t, s, e.at)
			apitest.NoError(t, e.do())
		}
		apitest.WantEqual(t, "bills", stopWorker(), y.want)
	})
}

// billInStep moves a customer's bill into a step of its schedule.
func billInStep(ctx context.Context, client scheduler.Client, c subscriber) error {
	fields := fmt.Appendf(nil, `{"task": null, "input": null, "steps": [{"name": "charge", "task": "bill", "input": %q}]}`, c.ID)
	return client.(*scheduler.Scheduler).DefineSchedule(ctx, "bill-"+c.ID, 0, fields)
}

// awaitBills waits until the bills that are due at the given time have been charged.
func awaitBills(t *testing.T, s *scheduler.Scheduler, now time.Time) {
	for ctx, owed := apitest.Context(t), true; owed; time.Sleep(10 * time.Millisecond) {
		apitest.NoError(t, ctx.Err())
		owed = false
		apitest.Root.Node(s).Replica.View(func(st *store.State) {
			for ref := range st.Schedules() {
				sc := ref.Schedule()
				owed = owed || !sc.Paused && (sc.Next <= now.UnixNano() || len(sc.Live)+len(sc.Waiting) > 0)
			}
		})
	}
}

// startBillingWorker returns a function that stops the worker and returns its charges by customer.
func startBillingWorker(t *testing.T, s *scheduler.Scheduler) (stop func() map[string][]string) {
	listener, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	apitest.NoError(t, err)
	server := grpc.NewServer()
	remote.Register(server, s)
	go func() { _ = server.Serve(listener) }() // Stop ends it
	t.Cleanup(server.Stop)

	var output strings.Builder
	program := "import escapement, os, sys, types\n" + strings.Join((&customersGuide{T: t}).blocks("python"), "\n") + billingWorker
	worker := exec.CommandContext(t.Context(), os.Getenv("ESCAPEMENT_PYTHON"), "-c", program, listener.Addr().String())
	worker.Env = append(os.Environ(), "no_grpc_proxy=127.0.0.1")
	worker.Stdout, worker.Stderr, worker.SysProcAttr = &output, t.Output(), harness.DieWithParent()
	apitest.NoError(t, worker.Start())
	t.Cleanup(func() { _ = worker.Wait() }) // the end of the test's context kills it

	return func() map[string][]string {
		apitest.NoError(t, worker.Process.Signal(os.Interrupt))
		apitest.NoError(t, worker.Wait())
		charges := make(map[string][]string)
		for line := range strings.Lines(output.String()) {
			customerID, _, _ := strings.Cut(line, "/")
			charges[customerID] = append(charges[customerID], strings.TrimSpace(line))
		}
		return charges
	}
}
