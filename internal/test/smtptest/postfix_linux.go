package smtptest

import (
	"fmt"
	"net"
	"net/mail"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/escapement-go/scheduler/internal/disk"
	"github.com/escapement-go/scheduler/internal/test/prereq"
)

// A Postfix is a private instance of that server on loopback. It stores all mail for
// example.com in one directory. It has no SMTP client and uses no DNS, so it cannot relay.
type Postfix struct {
	URL string // a value for SMTP_URL

	tb  testing.TB
	dir string
}

const postfixMain = `compatibility_level = 3.6
queue_directory = DIR/queue
data_directory = DIR/data
maillog_file = DIR/log
maillog_file_prefixes = DIR
myhostname = mail.example.com
inet_interfaces = 127.0.0.1
inet_protocols = ipv4
mydestination =
alias_maps =
default_transport = error
relay_transport = error
smtpd_peername_lookup = no
smtpd_relay_restrictions = reject_unauth_destination
smtpd_helo_required = yes
smtpd_helo_restrictions = reject_invalid_helo_hostname, reject_non_fqdn_helo_hostname
strict_rfc821_envelopes = yes
virtual_mailbox_domains = example.com
virtual_mailbox_base = DIR/mail
virtual_mailbox_maps = static:inbox/
virtual_uid_maps = static:65534
virtual_gid_maps = static:65534
`

const postfixServices = ` inet n - n - - smtpd
cleanup unix n - n - 0 cleanup
qmgr unix n - n 300 1 qmgr
rewrite unix - - n - - trivial-rewrite
bounce unix - - n - 0 bounce
defer unix - - n - 0 bounce
trace unix - - n - 0 bounce
proxymap unix - - n - - proxymap
error unix - - n - - error
retry unix - - n - - error
virtual unix - n n - - virtual
anvil unix - - n - 1 anvil
postlog unix-dgram n - n - 1 postlogd
`

// StartPostfix starts an instance with further lines of main.cf, and stops it when the
// test ends. It needs root.
func StartPostfix(tb testing.TB, settings ...string) *Postfix {
	tb.Helper()
	prereq.Program(tb, "postfix")
	if os.Getuid() != 0 {
		prereq.CannotRun(tb, "postfix", "it must be started by root")
	}

	dir, err := os.MkdirTemp("", "postfix") //nolint:usetesting // its users cannot enter the test's own directory
	p := &Postfix{tb: tb, dir: dir}
	p.must(err)
	tb.Cleanup(func() { p.must(os.RemoveAll(dir)) })
	for _, name := range []string{".", "etc", "queue", "mail"} {
		p.must(os.MkdirAll(filepath.Join(dir, name), 0o755))
		p.must(os.Chmod(filepath.Join(dir, name), 0o755))
	}
	p.must(os.Chown(filepath.Join(dir, "mail"), 65534, 65534))

	listener, err := new(net.ListenConfig).Listen(tb.Context(), "tcp", "127.0.0.1:0")
	p.must(err)
	p.URL = "smtp://" + listener.Addr().String()
	p.must(os.WriteFile(filepath.Join(dir, "etc", "master.cf"), []byte(listener.Addr().String()+postfixServices), 0o644))
	p.configure(settings)
	p.must(listener.Close())

	p.control("start")
	tb.Cleanup(func() {
		p.control("stop")
		if tb.Failed() {
			tb.Log(p.Log())
		}
	})
	return p
}

// Reload replaces the settings that were passed to [StartPostfix].
func (p *Postfix) Reload(settings ...string) {
	p.configure(settings)
	p.control("reload")
}

// Delivered returns the headers of all mail for a recipient, in no order.
func (p *Postfix) Delivered(recipient string) (headers []mail.Header) {
	files := disk.Glob(filepath.Join(p.dir, "mail", "inbox", "new"), "*")
	for _, file := range files {
		text, err := os.ReadFile(file)
		p.must(err)
		msg, err := mail.ReadMessage(strings.NewReader(string(text)))
		p.must(err)
		if msg.Header.Get("Delivered-To") == recipient {
			headers = append(headers, msg.Header)
		}
	}
	return headers
}

// Log returns the server's log.
func (p *Postfix) Log() string {
	text, _ := os.ReadFile(filepath.Join(p.dir, "log")) // it may not exist yet
	return string(text)
}

func (p *Postfix) configure(settings []string) {
	text := strings.ReplaceAll(postfixMain, "DIR", p.dir) + strings.Join(settings, "\n") + "\n"
	p.must(os.WriteFile(filepath.Join(p.dir, "etc", "main.cf"), []byte(text), 0o644))
}

func (p *Postfix) control(verb string) {
	out, err := exec.Command("postfix", "-c", filepath.Join(p.dir, "etc"), verb).CombinedOutput() //nolint:noctx // stop runs after the test's context is canceled
	if err != nil {
		p.must(fmt.Errorf("postfix %s: %w\n%s%s", verb, err, out, p.Log()))
	}
}

func (p *Postfix) must(err error) {
	p.tb.Helper()
	if err != nil {
		p.tb.Fatal(err)
	}
}
