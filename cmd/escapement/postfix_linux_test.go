package main

import (
	"context"
	"fmt"
	"net"
	"net/mail"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/smtptest"
	"github.com/escapement-go/scheduler/internal/test/thorough"
)

// A mailSite runs "escapement serve" with a real mail server. Its alert is about a task
// without a worker, which is quick to raise and to resolve.
type mailSite struct {
	*operator
	postfix *smtptest.Postfix
}

func newMailSite(t *testing.T, settings ...string) *mailSite {
	t.Helper()
	thorough.Only(t)
	t.Parallel()
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Minute)
	t.Cleanup(cancel)
	return &mailSite{&operator{t, ctx, t.TempDir()}, smtptest.StartPostfix(t, settings...)}
}

func (m *mailSite) startNode(args ...string) *server {
	cmd := m.command(append([]string{
		"serve", "--http-addr", "127.0.0.1:0", "--tasks", "orphan", "--log-level", "error",
		"--smtp-url", m.postfix.URL, "--mail-from", "cron@example.com", "--mail-to", "dev@example.com,ops@example.com",
	}, args...)...)
	cmd.Env = append(cmd.Env, "CLUSTER_SECRET=secret-of-the-three-nodes")
	return m.start(cmd)
}

func (m *mailSite) startCluster() (nodes []*server) {
	var peers []string
	var reserved []net.Listener
	for i := range 3 {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		apitest.NoError(m.T, err)
		reserved = append(reserved, l)
		peers = append(peers, fmt.Sprintf("n%d=%s", i, l.Addr()))
	}
	for i, l := range reserved {
		l.Close()
		id := fmt.Sprint("n", i)
		nodes = append(nodes, m.startNode("--node-id", id, "--data-dir", id, "--cluster-addr", l.Addr().String(), "--cluster-peers", strings.Join(peers, ",")))
	}
	for _, node := range nodes {
		node.readConsoleAccess()
		node.await("api/v1/health", `"ok":true`)
	}
	return nodes
}

const (
	firingSubject   = "[escapement] No worker for orphan"
	resolvedSubject = "[escapement] Resolved: No worker for orphan"
)

// awaitMail waits until user has n mails with a subject, and fails if there are more.
func (m *mailSite) awaitMail(user, subject string, n int) (got []mail.Header) {
	what := fmt.Sprintf("%q for %s", subject, user)
	m.until(what, func() bool {
		got = slices.DeleteFunc(m.postfix.Delivered(user+"@example.com"), func(h mail.Header) bool { return h.Get("Subject") != subject })
		return len(got) >= n
	})
	apitest.WantEqual(m.T, "copies of "+what, len(got), n)
	return got
}

func TestLongPostfix_DeferredRecipientAndLeaderChange(t *testing.T) {
	m := newMailSite(t, "smtpd_recipient_restrictions = check_recipient_access inline:{ {dev@example.com = 450 try later} }")
	nodes := m.startCluster()
	run := nodes[0].run("runs", "enqueue", "orphan")
	first := m.awaitMail("ops", firingSubject, 1)[0]
	if got := first.Get("Received"); !strings.Contains(got, "with ESMTP ") {
		t.Errorf("got Received: %s, want ESMTP without SMTPUTF8", got)
	}
	nodes[0].await("api/v1/status", "recipient dev@example.com: 450")

	leader := slices.IndexFunc(nodes, func(s *server) bool { return strings.Contains(string(s.await("api/v1/health", "")), `"role":"leader"`) })
	apitest.NoError(t, nodes[leader].cmd.Process.Kill())
	survivor := nodes[(leader+1)%len(nodes)]
	survivor.await("api/v1/status", "recipient dev@example.com: 450")
	survivor.run("runs", "cancel", "--yes", run)
	resolved := m.awaitMail("ops", resolvedSubject, 1)[0]
	apitest.WantEqual(t, "In-Reply-To", resolved.Get("In-Reply-To"), first.Get("Message-ID"))
	m.awaitMail("dev", firingSubject, 0)

	m.postfix.Reload()
	m.awaitMail("dev", resolvedSubject, 1)
	m.awaitMail("dev", firingSubject, 1)
	m.awaitMail("ops", firingSubject, 1)
	m.awaitMail("ops", resolvedSubject, 1)
}

func TestLongPostfix_SlowFilterCausesNoDuplicates(t *testing.T) {
	m := newMailSite(t, "smtpd_end_of_data_restrictions = sleep 35")
	node := m.startNode()
	node.readConsoleAccess()
	node.await("api/v1/health", `"ok":true`)
	run := node.run("runs", "enqueue", "orphan")
	m.awaitMail("dev", firingSubject, 1)
	m.awaitMail("ops", firingSubject, 1)

	// A repeat would precede the resolution.
	m.postfix.Reload()
	node.run("runs", "cancel", "--yes", run)
	for _, user := range []string{"dev", "ops"} {
		m.awaitMail(user, resolvedSubject, 1)
		m.awaitMail(user, firingSubject, 1)
	}
}
