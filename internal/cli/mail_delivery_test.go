package cli_test

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/internal/bridge"
	"github.com/escapement-go/scheduler/internal/health"
	"github.com/escapement-go/scheduler/internal/notify"
	"github.com/escapement-go/scheduler/internal/notify/mail"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/smtptest"
	"github.com/escapement-go/scheduler/records"
)

// A mailFixture mails the alert about one problem, in virtual time.
type mailFixture struct {
	*smtptest.Server
	config mail.Config
	broken atomic.Bool
}

func newMailFixture(t *testing.T, delay time.Duration) *mailFixture {
	t.Helper()
	f := new(mailFixture)
	f.start(t, delay)
	return f
}

// start starts the server and the problem.
func (f *mailFixture) start(t *testing.T, delay time.Duration) {
	t.Helper()
	f.Server = smtptest.Start(t, smtptest.Options{InMemory: true, Delay: delay})
	f.config = *mailConfig(t, f.URL, "", "dev@example.com", "ops@example.com")
	f.config.Dial = f.Dial
	f.broken.Store(true)
}

func (f *mailFixture) options(more ...scheduler.Option) []scheduler.Option {
	report := func(ctx context.Context, s *scheduler.Scheduler) error {
		apitest.Root.Node(s).AddHealthCheck(func() []health.Problem {
			if !f.broken.Load() {
				return nil
			}
			return []health.Problem{health.TaskFailing.New("sync", "sync", 1, "run", "refused")}
		})
		<-ctx.Done()
		return nil
	}
	channel := notify.MailChannel{Recipients: f.config.Recipients, NewSender: f.config.NewSender}
	withMail := bridge.Lookup[bridge.Console[notify.MailChannel, scheduler.Option, *scheduler.Scheduler]]().WithMail
	return append(more, withMail(channel), scheduler.WithBackground(report))
}

// expect waits, and compares the mail about the problem with lines such as "ops firing".
func (f *mailFixture) expect(t *testing.T, wait time.Duration, want ...string) []smtptest.Mail {
	t.Helper()
	time.Sleep(wait)
	all := slices.DeleteFunc(f.Take(), func(m smtptest.Mail) bool { return !strings.HasSuffix(m.Subject, "sync keeps failing") })
	slices.SortStableFunc(all, func(a, b smtptest.Mail) int { return slices.Compare(a.To, b.To) })

	var got []string
	for _, m := range all {
		status := " firing"
		if strings.Contains(m.Subject, "Resolved") {
			status = " resolved"
		}
		got = append(got, strings.TrimSuffix(m.To[0], "@example.com")+status)
	}
	if !slices.Equal(got, want) {
		t.Fatalf("got mail %q, want %q", got, want)
	}
	return all
}

func TestLongMail_RefusedRecipientHoldsBackNobody(t *testing.T) {
	for _, code := range []int{450, 550} {
		synctest.Test(t, func(t *testing.T) {
			f := newMailFixture(t, 0)
			f.Refuse("dev@example.com", code)
			s := apitest.Start(t, f.options()...)
			first := f.expect(t, time.Minute, "ops firing")[0].Header
			if got := fmt.Sprint(s.Health(t.Context()).Reasons); !strings.Contains(got, "dev@example.com") {
				t.Errorf("Health does not name the recipient: %s", got)
			}

			f.broken.Store(false)
			resolved := f.expect(t, time.Minute, "ops resolved")[0].Header
			for _, name := range []string{"In-Reply-To", "References"} {
				apitest.WantEqual(t, "first "+name, first.Get(name), "")
				apitest.WantEqual(t, name, resolved.Get(name), first.Get("Message-ID"))
			}

			f.broken.Store(true)
			f.expect(t, time.Minute, "ops firing")
			f.Refuse("dev@example.com", 0)
			f.expect(t, 6*time.Minute, "dev firing", "dev resolved", "dev firing")
		})
	}
}

func TestLongMail_NewLeaderResumesEachRecipient(t *testing.T) {
	f := new(mailFixture)
	apitest.RunSimCluster(t, func(string) []scheduler.Option { return f.options() }, func(w *apitest.SimCluster) {
		f.start(w.T, 0)
		f.Refuse("dev@example.com", 450)
		f.expect(w.T, time.Minute, "ops firing")

		w.Kill(w.Leader())
		f.expect(w.T, 40*time.Second)
		f.broken.Store(false)
		f.expect(w.T, 50*time.Second, "ops resolved")
		f.Refuse("dev@example.com", 0)
		f.expect(w.T, 90*time.Second, "dev firing", "dev resolved")
	})
}

func TestLongMail_SlowServerGetsFewCopies(t *testing.T) {
	for delay, copies := range map[time.Duration]int{35 * time.Second: 1, 9 * time.Minute: 1, time.Hour: 3} {
		synctest.Test(t, func(t *testing.T) {
			f := newMailFixture(t, delay)
			apitest.Start(t, f.options()...)
			want := slices.Concat(slices.Repeat([]string{"dev firing"}, copies), slices.Repeat([]string{"ops firing"}, copies))
			f.expect(t, 5*delay, want...)
		})
	}
}

func TestLongMail_RemovedRecipientIsForgotten(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, dir := newMailFixture(t, 0), scheduler.WithDataDir(t.TempDir())
		f.Refuse("dev@example.com", 450)
		s := apitest.Start(t, f.options(dir)...)
		f.expect(t, time.Minute, "ops firing")
		apitest.Shutdown(t, s)

		f.Refuse("dev@example.com", 0)
		f.config.To = []string{"new@example.com", "ops@example.com"}
		apitest.Start(t, f.options(dir)...)
		f.expect(t, 2*time.Minute, "new firing")
	})
}

func TestLongMail_ContinuesAlertOfEarlierRelease(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newMailFixture(t, 0)
		s := apitest.Start(t, f.options()...)
		sent := notify.Incident[console.Need]{ID: "OLD", Problem: console.Need{Kind: "health", Title: "sync keeps failing"}, Announced: true}
		key := fmt.Sprintf("health.%.12x", sha256.Sum256([]byte("task_failing\x00sync")))
		apitest.NoError(t, apitest.ErrOf(records.Open[notify.Incident[console.Need]](s, "console.webhook.mail").Put(t.Context(), key, sent, 0)))
		f.expect(t, 2*time.Minute)

		f.broken.Store(false)
		resolved := f.expect(t, 2*time.Minute, "dev resolved", "ops resolved")
		apitest.WantEqual(t, "In-Reply-To", resolved[0].Header.Get("In-Reply-To"), "<OLD-firing@escapement.invalid>")
	})
}

func TestMail_PausesAfterFailure(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newMailFixture(t, 0)
		send, m := f.config.NewSender(discardLog), notify.Message{To: "ops@example.com"}
		for _, down := range []bool{true, false} {
			f.SetDown(down)
			if err := send(t.Context(), m); !errors.Is(err, notify.ErrPaused) {
				t.Errorf("down is %t: got %v, want ErrPaused", down, err)
			}
		}
		time.Sleep(5 * time.Second)
		apitest.NoError(t, send(t.Context(), m))
	})
}
