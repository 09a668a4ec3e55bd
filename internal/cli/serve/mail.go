package serve

import (
	"cmp"
	"fmt"
	"log/slog"
	"net/url"
	"os"
	"strings"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/bridge"
	"github.com/escapement-go/scheduler/internal/cli/exit"
	"github.com/escapement-go/scheduler/internal/commandfile"
	"github.com/escapement-go/scheduler/internal/notify"
	"github.com/escapement-go/scheduler/internal/notify/mail"
	"github.com/escapement-go/scheduler/internal/service"
	"github.com/escapement-go/scheduler/internal/taskinfo"
)

var smtpCredential = service.Variable{Name: "SMTP_PASSWORD", Usage: "password of the user in --smtp-url"}

var mailVariables = []service.Variable{
	{Name: "SMTP_URL", Usage: "`URL` of the mail server for alerts, such as smtp://user@host:587; see ESCAPEMENT_SMTP_PASSWORD"},
	{Name: "MAIL_TO", Usage: "`addresses` that get alerts, unless a command has mail_to"},
	{Name: "MAIL_FROM", Usage: "sender's `address` (default escapement@ and the host name)"},
}

// mailOptions returns the options that make a node mail its alerts. It warns
// of settings with which expected mail would not be sent.
func (a *app) mailOptions(cfg *service.Config, env *service.Env, commands *taskinfo.Catalog, log *slog.Logger) ([]scheduler.Option, error) {
	rawURL := env.Get("SMTP_URL")
	hasRecipients := env.Get("MAIL_TO") != ""
	for _, c := range commands.All() {
		hasRecipients = hasRecipients || len(c.MailTo) > 0
	}
	if cfg.Worker || rawURL == "" {
		switch {
		case cfg.Worker && (hasRecipients || rawURL != ""):
			log.Warn("a worker sends no mail; give its mail settings and commands file to the nodes")
		case hasRecipients:
			log.Warn("mail has recipients but no server, so none is sent; pass --smtp-url")
		}
		return nil, nil
	}

	_, isFlag := env.Flags["SMTP_URL"]
	if u, err := url.Parse(rawURL); err == nil && isFlag {
		if _, set := u.User.Password(); set {
			return nil, exit.Errorf(exit.Usage, "--smtp-url must not contain a password, since any user can read the arguments of a process; set ESCAPEMENT_SMTP_PASSWORD")
		}
	}
	server, err := mail.ParseServer(rawURL, env.Get("SMTP_PASSWORD"))
	if err != nil {
		env.Reject("SMTP_URL", err)
	}
	config := &mail.Config{Server: server, From: mailSender(env), To: mailRecipients(env), Commands: commands}
	if err := env.Err(); err != nil {
		return nil, exit.WithCode(err, exit.Usage)
	}
	if server == nil {
		log.Warn("the mail server is unusable, so no mail is sent; pass --smtp-url")
		return nil, nil
	}
	if len(config.To) == 0 {
		log.Warn("only commands with mail_to get mail; pass --mail-to for all other alerts")
	}

	withMail := bridge.Lookup[bridge.Console[notify.MailChannel, scheduler.Option, *scheduler.Scheduler]]().WithMail
	return []scheduler.Option{withMail(notify.MailChannel{ConsoleURL: cfg.ConsoleURL, Recipients: config.Recipients, NewSender: config.NewSender})}, nil
}

func mailSender(env *service.Env) string {
	if sender := env.Get("MAIL_FROM"); sender != "" {
		if from, invalid := commandfile.ParseRecipients(sender); len(from) == 1 && len(invalid) == 0 {
			return strings.Trim(sender, ", ")
		}
		env.Reject("MAIL_FROM", fmt.Errorf("must be one address such as cron@example.com, got %q", sender))
	}
	host, _ := os.Hostname() // empty on error
	return "escapement@" + cmp.Or(host, "localhost")
}

func mailRecipients(env *service.Env) []string {
	to, invalid := commandfile.ParseRecipients(env.Get("MAIL_TO"))
	if len(invalid) > 0 {
		env.Reject("MAIL_TO", fmt.Errorf("must list addresses such as ops@example.com, got %q", invalid[0]))
		return nil
	}
	return to
}
