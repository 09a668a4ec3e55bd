package cli_test

import (
	"errors"
	"log/slog"
	"slices"
	"strings"
	"testing"

	"github.com/escapement-go/scheduler/internal/notify"
	"github.com/escapement-go/scheduler/internal/notify/mail"
	"github.com/escapement-go/scheduler/internal/taskinfo"
	"github.com/escapement-go/scheduler/internal/test/smtptest"
)

const smtpPassword = "open sesame/@"

func mailConfig(t *testing.T, url, password string, to ...string) *mail.Config {
	t.Helper()
	server, err := mail.ParseServer(url, password)
	if err != nil {
		t.Fatal(err)
	}
	return &mail.Config{Server: server, From: "cron@example.com", To: to}
}

var discardLog = slog.New(slog.DiscardHandler)

func TestMail_DeliversTextUnchanged(t *testing.T) {
	for _, mode := range []string{"", "starttls", "implicit"} {
		t.Run("tls="+mode, func(t *testing.T) {
			server := smtptest.Start(t, smtptest.Options{TLS: mode, User: "me@example.com", Password: smtpPassword})
			body := "Bcc: body@example.com\n\n.\nRCPT TO:<dot@example.com>\n<b>größe</b> =41 " + strings.Repeat("x", 3000)
			m := notify.Message{ID: "A-firing", FirstID: "A-firing", To: "ops@example.com", Title: "备份\r\nBcc: title@example.com failed", Body: body}
			if err := mailConfig(t, server.URL, smtpPassword, "ops@example.com").NewSender(discardLog)(t.Context(), m); err != nil {
				t.Fatal(err)
			}

			got := server.Take()[0]
			if got.Body != body+"\n" || got.Subject != "[escapement] 备份 Bcc: title@example.com failed" || got.TLS != (mode != "") {
				t.Errorf("got %+v", got)
			}
			if !slices.Equal(got.To, []string{"ops@example.com"}) || got.Header.Get("Bcc") != "" || !strings.HasPrefix(got.Header.Get("Content-Type"), "text/plain") {
				t.Errorf("got recipients %q and header %v", got.To, got.Header)
			}
		})
	}
}

func TestMail_RefusesUnsafeConnection(t *testing.T) {
	plain := smtptest.Start(t, smtptest.Options{User: "me", Password: smtpPassword})
	secure := smtptest.Start(t, smtptest.Options{TLS: "starttls", User: "me", Password: smtpPassword})
	implicit := smtptest.Start(t, smtptest.Options{TLS: "implicit", User: "me", Password: smtpPassword})
	withoutQuery := func(url string) string { return strings.Split(url, "?")[0] }

	for name, tc := range map[string]struct{ url, password, want string }{
		"no STARTTLS":         {plain.URL + "?tls=starttls", smtpPassword, "does not support STARTTLS"},
		"unknown certificate": {withoutQuery(secure.URL) + "?tls=starttls", smtpPassword, "certificate"},
		"the same with smtps": {withoutQuery(implicit.URL), smtpPassword, "certificate"},
		"wrong password":      {secure.URL, smtpPassword + "2", "535"},
	} {
		err := mailConfig(t, tc.url, tc.password, "ops@example.com").NewSender(discardLog)(t.Context(), notify.Message{ID: "A", To: "ops@example.com"})
		if !errors.Is(err, notify.ErrPaused) || !strings.Contains(err.Error(), tc.want) || strings.Contains(err.Error(), "sesame") {
			t.Errorf("%s: got %v, want ErrPaused with %q and no password", name, err, tc.want)
		}
	}
	if got := slices.Concat(plain.Take(), secure.Take(), implicit.Take()); len(got) > 0 {
		t.Errorf("got mail %+v", got)
	}
}

func TestMail_ChoosesRecipientsByTask(t *testing.T) {
	config := &mail.Config{To: []string{"ops@example.com"}, Commands: new(taskinfo.Catalog)}
	config.Commands.Set(map[string]taskinfo.Summary{"own": {MailTo: []string{"a@example.com", "b@example.com"}}, "quiet": {NoMail: true}, "plain": {}})
	for task, want := range map[string][]string{"own": {"a@example.com", "b@example.com"}, "quiet": nil, "plain": {"ops@example.com"}, "": {"ops@example.com"}} {
		if got := config.Recipients(task); !slices.Equal(got, want) {
			t.Errorf("task %q: got %q, want %q", task, got, want)
		}
	}
}

func TestMail_SuitsStrictServers(t *testing.T) {
	server := smtptest.Start(t, smtptest.Options{})
	send := func(query, to string) smtptest.Mail {
		if err := mailConfig(t, server.URL+query, "").NewSender(discardLog)(t.Context(), notify.Message{To: to, Title: "größe"}); err != nil {
			t.Fatal(err)
		}
		return server.Take()[0]
	}
	if got := send("", "ops@example.com"); got.UTF8 || !strings.Contains(got.Hello, ".") {
		t.Errorf("got %+v, want a full name or an address in the greeting, and no SMTPUTF8", got)
	}
	if got := send("?helo=cron.example.com", "jörg@example.com"); !got.UTF8 || got.Hello != "cron.example.com" {
		t.Errorf("got %+v, want the given name and SMTPUTF8", got)
	}
}

func TestParseServer_RejectsWithoutQuotingPassword(t *testing.T) {
	for _, url := range []string{
		"me:s3cret@host", "https://me:s3cret@host", "smtp://me:s3cret/x@host", "smtp://me:s3cret#x@host", "smtp://me:1?s3cret@host", "smtp://me:s3cret%@host",
		"smtp://me:s3cret@host:0", "smtp://me:s3cret@host?tls=none", "smtps://me:s3cret@host?tls=none", "smtp://me:s3cret@host?ca=/missing/s3cret",
		"smtp://me:s3cret@host?ca=mail_test.go", "smtp://:s3cret@host", "smtp://me@host", "smtp://host?helo=a%0D%0ARSET", "smtp://host?helo=", "smtp://",
	} {
		if _, err := mail.ParseServer(url, ""); err == nil || strings.Contains(err.Error(), "s3cret") {
			t.Errorf("%s: got %v, want an error without the password", url, err)
		}
	}
}
