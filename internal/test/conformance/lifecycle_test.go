//go:build unix

package conformance

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"math/big"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/harness"
	"github.com/escapement-go/scheduler/worker/remote"
)

// shortestPatience is the lowest lease timeout that a worker can have.
const shortestPatience = 10 * time.Second

// unsetPatience selects the worker's own default.
const unsetPatience = -1

// certificate returns a self-signed certificate for loopback, and a file that holds it.
func certificate(t *testing.T) (cert *tls.Certificate, file string) {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	apitest.NoError(t, err)
	template := &x509.Certificate{
		SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: "node"}, IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)},
		NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(time.Hour), IsCA: true, BasicConstraintsValid: true,
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, &key.PublicKey, key)
	apitest.NoError(t, err)
	file = filepath.Join(t.TempDir(), "ca.pem")
	apitest.NoError(t, os.WriteFile(file, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}), 0o600))
	return &tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key}, file
}

func TestWorker_UsesTokenAndTLS(t *testing.T) {
	conform(t, func(f *fixture) {
		cert, ca := certificate(f.T)
		f.s, f.addresses = apitest.StartRealTime(f.T, knownTasks), []string{harness.FreeAddress()}
		f.serve(f.s, f.addresses[0], grpc.NewServer(grpc.Creds(credentials.NewServerTLSFromCert(cert))), remote.RequireToken("right"))

		rejected := f.startWorker(workerConfig{CA: ca, Token: "wrong"})
		rejected.wantExit(1)
		if !strings.Contains(rejected.output(), "token is missing or not accepted") {
			f.Error("a worker with the wrong token did not print the reason")
		}

		f.startWorker(workerConfig{CA: ca, Token: "right"})
		apitest.WantEqual(f.T, "checkpoint", result(f, f.enqueue(script{Checkpoint: "page 7", FailUntil: 2})).Resumed, "page 7")
	})
}

func TestWorker_IsReplacedByNamesake(t *testing.T) {
	conform(t, func(f *fixture) {
		f.startNode()
		older := f.startWorker(workerConfig{})
		run := f.enqueue(script{Name: "job", Hold: true})
		older.await("started job 1")

		newer := f.startWorker(workerConfig{})
		older.await("stopped job 1")
		older.await("replaced")
		older.wantExit(1)
		newer.await("started job 2")
		f.open("job")
		apitest.WantEqual(f.T, "attempt", result(f, run).Attempt, 2)
		apitest.WantLines(f.T, "attempts", outcomes(f.get(run)), "crashed")
	})
}

func TestWorker_SurvivesNodeRestart(t *testing.T) {
	conform(t, func(f *fixture) {
		dir := scheduler.WithDataDir(f.TempDir())
		f.s, f.addresses = apitest.StartRealTime(f.T, dir, knownTasks), []string{harness.FreeAddress()}
		stop := f.serve(f.s, f.addresses[0], grpc.NewServer())
		w := f.startWorker(workerConfig{})
		during, after := f.enqueue(script{Name: "during", Hold: true}), f.enqueue(script{Name: "after", Hold: true})
		w.await("started during 1")
		w.await("started after 1")

		stop()
		apitest.Shutdown(f.T, f.s)
		f.open("during")
		f.s = apitest.StartRealTime(f.T, dir, knownTasks)
		f.serve(f.s, f.addresses[0], grpc.NewServer())
		result(f, f.enqueue(script{})) // the worker has reconnected

		f.open("after")
		for name, run := range map[string]scheduler.Future[outcome]{"during": during, "after": after} {
			apitest.WantEqual(f.T, "attempts", f.finished(run, scheduler.Succeeded).Attempt, 1)
			apitest.WantEqual(f.T, "starts", w.count("started "+name+" 1"), 1)
		}
	})
}

func TestWorker_FailsOver(t *testing.T) {
	conform(t, func(f *fixture) {
		c := apitest.StartDiskCluster(f.T, func(string) []scheduler.Option { return []scheduler.Option{knownTasks} })
		first, address := c.Leader(), make(map[string]string)
		for id := range c.Nodes {
			address[id] = harness.FreeAddress()
			f.addresses = append(f.addresses, address[id])
		}

		// Only the leader serves at first, so the worker must move when it stops.
		f.s = c.Nodes[first]
		stop := f.serve(f.s, address[first], grpc.NewServer())
		w := f.startWorker(workerConfig{})
		run := f.enqueue(script{Name: "job", Hold: true})
		w.await("started job 1")

		stop()
		c.Stop(first)
		for id, s := range c.Nodes {
			f.serve(s, address[id], grpc.NewServer())
		}
		f.s = c.Nodes[c.Leader()]
		result(f, f.enqueue(script{}))
		f.open("job")
		apitest.WantEqual(f.T, "attempts", f.finished(run, scheduler.Succeeded).Attempt, 1)
		apitest.WantEqual(f.T, "starts", w.count("started job 1"), 1)
	})
}

func TestWorker_IsKilled(t *testing.T) {
	conform(t, func(f *fixture) {
		f.startNode()
		victim := f.startWorker(workerConfig{Name: "victim", Patience: shortestPatience})
		run := f.enqueue(script{Name: "job", Checkpoint: "page 7", Hold: true})
		victim.await("started job 1")
		victim.kill()

		f.open("job")
		f.startWorker(workerConfig{Name: "heir"})
		apitest.WantEqual(f.T, "outcome", result(f, run), outcome{Worker: "heir", Attempt: 2, Key: run.ID().String(), Resumed: "page 7"})
	})
}

func TestWorker_OutlastsItsChildren(t *testing.T) {
	conformIn(t, []string{isolatedPython}, func(f *fixture) {
		f.startNode()
		w := f.startWorker(workerConfig{Patience: shortestPatience})
		blocking := f.enqueue(script{Name: "blocking", HoldGIL: int(shortestPatience.Seconds()) + 2})
		w.await("started blocking 1")

		crashed := f.finished(f.enqueue(script{Abort: true}, apitest.ExactBackoff(0, 2)), scheduler.Failed)
		apitest.WantLines(f.T, "attempts", outcomes(crashed), "failed", "failed")
		if !strings.Contains(crashed.Error, "SIGKILL") {
			f.Errorf("error = %q, want the signal's name", crashed.Error)
		}
		apitest.WantEqual(f.T, "attempt", result(f, blocking).Attempt, 1)
	})
}

func TestWorker_IsPartitioned(t *testing.T) {
	conform(t, func(f *fixture) {
		f.startNode()
		network := f.proxyNetwork()

		w := f.startWorker(workerConfig{Addresses: []string{network.Address("worker", "node")}, Patience: shortestPatience})
		exclusive, ordinary := f.enqueue(script{Name: "exclusive", Hold: true}, scheduler.Exclusive()), f.enqueue(script{Name: "ordinary", Hold: true})
		w.await("started exclusive 1")
		w.await("started ordinary 1")

		network.Isolate("worker")
		w.await("stopped exclusive 1")
		f.until("the leases to expire", func() bool { return f.get(ordinary).Crashes > 0 && f.get(exclusive).Crashes > 0 })
		apitest.WantEqual(f.T, "stops of the ordinary run", w.count("stopped ordinary 1"), 0)

		network.Heal()
		w.await("stopped ordinary 1")
		f.open("exclusive")
		f.open("ordinary")
		apitest.WantEqual(f.T, "attempt", result(f, exclusive).Attempt, 2)
		apitest.WantEqual(f.T, "attempt", result(f, ordinary).Attempt, 2)
	})
}

func TestWorker_KeepsUnrepeatableRunThroughOutage(t *testing.T) {
	conform(t, func(f *fixture) {
		f.startNode()
		network := f.proxyNetwork()
		w := f.startWorker(workerConfig{Addresses: []string{network.Address("worker", "node")}, Patience: unsetPatience})
		ordinary := f.enqueue(script{Name: "ordinary", Hold: true})
		once := apitest.Enqueue(f.T, f.s, pay, script{Name: "once", Hold: true})
		w.await("started ordinary 1")
		w.await("started once 1")

		network.Isolate("worker")
		f.until("the ordinary lease to expire", func() bool { return f.get(ordinary).Crashes > 0 })
		network.Heal()
		w.await("stopped ordinary 1")
		f.open("ordinary")
		f.open("once")
		apitest.WantEqual(f.T, "attempt", result(f, once).Attempt, 1)
	})
}

func TestWorker_DeliversResultOfLostHandler(t *testing.T) {
	conform(t, func(f *fixture) {
		if f.kills() {
			f.Skip("no handler outlives its lease")
		}
		f.startNode()
		network := f.proxyNetwork()
		w := f.startWorker(workerConfig{Addresses: []string{network.Address("worker", "node")}, Patience: shortestPatience})
		once := apitest.Enqueue(f.T, f.s, pay, script{Name: "once", Hold: true, Stubborn: true})
		w.await("started once 1")

		network.Isolate("worker")
		f.until("the lease to expire", func() bool { return f.get(once).OutcomeUnknown })
		network.Heal()
		result(f, f.enqueue(script{})) // the worker has reconnected
		f.open("once")
		f.until("the late result", func() bool { return len(f.get(once).LateResults) > 0 })

		run := f.finished(once, scheduler.Failed)
		apitest.NoError(f.T, apitest.ErrOf(f.s.Resolve(f.Context(), run.ID, run.LateResults[0].Result)))
		apitest.WantEqual(f.T, "attempt", result(f, once).Attempt, 1)
	})
}

func TestWorker_DeliversResultsAfterOutage(t *testing.T) {
	conform(t, func(f *fixture) { f.finishDuringOutage("") })
}

func TestWorker_DeliversSavedResultsAfterCrash(t *testing.T) {
	conform(t, func(f *fixture) { f.finishDuringOutage(f.TempDir()) })
}

// finishDuringOutage checks that handlers which return during a partition are not
// repeated after their leases expire. With a directory, it also kills the worker.
func (f *fixture) finishDuringOutage(dir string) {
	f.startNode()
	network := f.proxyNetwork()
	config := workerConfig{Addresses: []string{network.Address("worker", "node")}, Patience: shortestPatience, Dir: dir}
	w := f.startWorker(config)
	ordinary := f.enqueue(script{Name: "ordinary", Hold: true})
	once := apitest.Enqueue(f.T, f.s, pay, script{Name: "once", Hold: true})
	w.await("started ordinary 1")
	w.await("started once 1")

	network.Isolate("worker")
	f.open("ordinary")
	f.open("once")
	f.until("the leases to expire", func() bool { return f.get(ordinary).Crashes > 0 && f.get(once).OutcomeUnknown })
	if dir != "" {
		w.kill()
		f.startWorker(config)
	}

	network.Heal()
	apitest.WantEqual(f.T, "attempt", result(f, ordinary).Attempt, 1)
	f.until("the late result", func() bool { return !f.get(once).OutcomeUnknown })
	apitest.WantEqual(f.T, "attempt", result(f, once).Attempt, 1)
	result(f, f.enqueue(script{}))
}

func TestWorker_Drains(t *testing.T) {
	conform(t, func(f *fixture) {
		f.startNode()
		w := f.startWorker(workerConfig{})
		running := f.enqueue(script{Name: "job", Hold: true})
		w.await("started job 1")

		w.terminate()
		f.until("the worker to retire", func() bool { return f.workers()[0].Stopping })
		later := f.enqueue(script{})
		f.open("job")
		w.wantExit(0)
		apitest.WantEqual(f.T, "attempt", result(f, running).Attempt, 1)
		apitest.WantEqual(f.T, "attempts of a later run", f.get(later).Attempt, 0)
	})
}

func TestWorker_InterruptsAfterDrainTimeout(t *testing.T) {
	conform(t, func(f *fixture) {
		f.startNode()
		w := f.startWorker(workerConfig{Drain: time.Millisecond})
		polite := f.enqueue(script{Name: "polite", Hold: true, Checkpoint: "half done"})
		stubborn := f.enqueue(script{Name: "stubborn", Hold: true, Stubborn: true})
		w.await("started polite 1")
		w.await("started stubborn 1")

		w.terminate()
		if f.kills() {
			w.wantExit(0)
			apitest.WantLines(f.T, "attempts", outcomes(f.get(stubborn)), "interrupted")
		} else { // the stubborn handler never returns, so its run must not be reported
			w.wantExit(1)
			apitest.WantState(f.T, f.s, stubborn.ID(), scheduler.Running)
		}
		if f.hasLongGrace() {
			apitest.WantLines(f.T, "attempts", outcomes(f.get(polite)), "interrupted")
		}

		f.open("polite")
		f.open("stubborn")
		f.startWorker(workerConfig{})
		apitest.WantEqual(f.T, "checkpoint", result(f, polite).Resumed, "half done")
		apitest.WantEqual(f.T, "failures", f.get(polite).FailedAttempts, 0)
		apitest.WantEqual(f.T, "attempt", result(f, stubborn).Attempt, 2)
	})
}

// Two copies of the example share the work.
func TestExample_RunsTwice(t *testing.T) {
	interpreter := python(t)
	t.Parallel()
	f := &fixture{T: t}
	resize := scheduler.NewTask[string, string]("image.resize")
	f.startNode(scheduler.WithTasks(resize.Name()))

	args := []string{interpreter, "../../../examples/remote/worker.py", f.addresses[0]}
	copies := []*process{f.startProcess(args), f.startProcess(args)}
	f.until("both copies", func() bool { return len(f.workers()) == 2 })
	apitest.WantEqual(t, "result", result(f, apitest.Enqueue(t, f.s, resize, "cat.png")), "small cat.png, by python")
	for _, p := range copies {
		p.terminate()
		p.wantExit(0)
	}
}

// An empty node has a lower term than the worker has seen.
func TestWorker_JoinsWipedNode(t *testing.T) {
	conform(t, func(f *fixture) {
		dir := scheduler.WithDataDir(f.TempDir())
		apitest.Shutdown(f.T, apitest.StartRealTime(f.T, dir))
		f.s, f.addresses = apitest.StartRealTime(f.T, dir, knownTasks), []string{harness.FreeAddress()}
		stop := f.serve(f.s, f.addresses[0], grpc.NewServer())
		f.startWorker(workerConfig{})
		f.finished(f.enqueue(script{}), scheduler.Succeeded)

		stop()
		f.s = apitest.StartRealTime(f.T, scheduler.WithDataDir(f.TempDir()), knownTasks)
		f.serve(f.s, f.addresses[0], grpc.NewServer())
		f.finished(f.enqueue(script{}), scheduler.Succeeded)
	})
}
