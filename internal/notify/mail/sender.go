package mail

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"time"

	gomail "github.com/wneessen/go-mail"

	"github.com/escapement-go/scheduler/internal/notify"
	"github.com/escapement-go/scheduler/internal/taskinfo"
)

const (
	// sessionTimeout limits one connection. Some servers delay their greeting on purpose.
	sessionTimeout = 30 * time.Second

	// The pause after a failure doubles within these limits, because servers ban
	// clients that keep repeating a wrong password or address.
	minPause = 5 * time.Second
	maxPause = 5 * time.Minute

	keyRecipient = "recipient"
	keyError     = "error"
)

// A Config specifies the mail server, sender and recipients.
type Config struct {
	Server   *Server
	From     string
	To       []string          // default recipients
	Commands *taskinfo.Catalog // may name other recipients for a task; may be nil
	MinPause time.Duration     // after a first failure; 0 means 5 s
}

// NewSender returns a function that mails each recipient a separate copy of a message,
// so that one bad address does not affect the others.
func (c *Config) NewSender(log *slog.Logger) notify.SendFunc {
	return (&sender{Config: c, log: log, unfinished: make(map[string]*progress)}).send
}

func (c *Config) recipients(task string) []string {
	if command := c.Commands.All()[task]; command.NoMail || len(command.MailTo) > 0 {
		return command.MailTo
	}
	return c.To
}

type sender struct {
	*Config
	log        *slog.Logger
	connection backoff
	unfinished map[string]*progress // by message ID
}

// A progress is the state of a message that has not reached all its recipients.
type progress struct {
	backoff
	accepted []string
}

func (s *sender) send(ctx context.Context, m notify.Message) error {
	to := s.recipients(m.Task)
	if len(to) == 0 {
		return nil
	}

	p := s.unfinished[m.ID]
	if p == nil {
		if len(s.unfinished) >= 2*notify.MaxIncidents { // most of them have expired
			clear(s.unfinished)
		}
		p = new(progress)
		s.unfinished[m.ID] = p
	}
	for _, b := range []*backoff{&s.connection, &p.backoff} {
		if time.Now().Before(b.until) {
			return b.err
		}
	}

	ctx, cancel := context.WithTimeout(ctx, sessionTimeout)
	defer cancel()
	client, err := s.Server.newClient(ctx)
	if err != nil {
		return err
	}
	session, err := client.DialToSMTPClientWithContext(ctx)
	if err != nil {
		if ctx.Err() != nil { // err would report the closed connection
			err = fmt.Errorf("no response from the mail server: %w", ctx.Err())
		}
		return s.fail(&s.connection, fmt.Errorf("%w, so %w", err, notify.ErrPaused))
	}
	defer client.CloseWithSMTPClient(session) //nolint:errcheck // the server has accepted or rejected each copy
	s.connection = backoff{}

	err = s.sendCopies(ctx, &m, to, p, func(msg *gomail.Msg) error { return client.SendWithSMTPClient(session, msg) })
	if err != nil {
		return s.fail(&p.backoff, err)
	}
	delete(s.unfinished, m.ID)
	return nil
}

// sendCopies sends m to the recipients that do not have it yet. A permanent rejection is
// an error only if no recipient got m: otherwise it would hold back the others' later mail.
func (s *sender) sendCopies(ctx context.Context, m *notify.Message, to []string, p *progress, transmit func(*gomail.Msg) error) error {
	var temporary, permanent error
	refused := make(map[string]error)
	for _, address := range to {
		if slices.Contains(p.accepted, address) {
			continue
		}
		msg, err := compose(m, s.From, address)
		if err == nil {
			err = transmit(msg)
		}

		reply, _ := errors.AsType[*gomail.SendError](err)
		switch {
		case msg.IsDelivered():
			p.accepted = append(p.accepted, address)
		case reply != nil && reply.ErrorCode() >= 500:
			refused[address], permanent = err, err
		default:
			temporary = err
		}
	}

	switch {
	case temporary != nil:
		return temporary
	case len(p.accepted) == 0:
		return fmt.Errorf("mail server %w: %w", notify.ErrRejected, permanent)
	}
	for address, err := range refused {
		s.log.WarnContext(ctx, "mail server refused a recipient", keyRecipient, address, keyError, err)
	}
	return nil
}

// compose returns m as a plain text mail. The message is never nil.
func compose(m *notify.Message, from, to string) (*gomail.Msg, error) {
	subject := "[escapement] " + m.Title
	if m.Resolved {
		subject = "[escapement] Resolved: " + m.Title
	}

	msg := gomail.NewMsg(gomail.WithNoDefaultUserAgent())
	msg.Subject(fmt.Sprintf("%.200s", strings.Join(strings.Fields(subject), " ")))
	msg.SetMessageIDWithValue(m.ID + "@escapement.invalid")
	msg.SetGenHeader(gomail.HeaderReferences, "<"+m.Incident+"@escapement.invalid>") // makes a thread
	msg.SetGenHeader("Auto-Submitted", "auto-generated")                             // suppresses vacation replies
	msg.SetBodyString(gomail.TypeTextPlain, m.Body+"\n")
	return msg, errors.Join(msg.From(from), msg.To(to))
}

// A backoff repeats an error until the next attempt is due.
type backoff struct {
	err   error
	pause time.Duration
	until time.Time
}

func (c *Config) fail(b *backoff, err error) error {
	b.pause = min(max(2*b.pause, cmp.Or(c.MinPause, minPause)), maxPause)
	b.err, b.until = err, time.Now().Add(b.pause)
	return err
}
