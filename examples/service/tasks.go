package main

import (
	"context"
	"errors"
	"time"

	"github.com/escapement-go/scheduler"
)

// EchoInput can simulate slow and failing work, to try out a deployment.
type EchoInput struct {
	Message string `json:"message"`
	Sleep   string `json:"sleep,omitempty"` // a duration such as "2s"
	Fail    bool   `json:"fail,omitempty"`
}

// Echo returns its input's message.
var Echo = scheduler.NewTask[EchoInput, string]("echo", scheduler.Timeout(24*time.Hour))

func handlers() []scheduler.Option {
	return []scheduler.Option{scheduler.WithEdition(2027), scheduler.WithHandler(Echo, echo)}
}

// declarations returns the service's schedules. Remote workers do not use them.
func declarations() []scheduler.Option {
	return []scheduler.Option{
		scheduler.WithSchedule("heartbeat", scheduler.Every(time.Hour), Echo.With(EchoInput{Message: "heartbeat"})),
	}
}

func echo(ctx context.Context, in EchoInput) (string, error) {
	if in.Sleep != "" {
		d, err := time.ParseDuration(in.Sleep)
		if err != nil {
			return "", scheduler.Permanent(err)
		}
		select {
		case <-time.After(d):
		case <-ctx.Done():
			return "", context.Cause(ctx)
		}
	}
	if in.Fail {
		return "", errors.New("simulated failure")
	}
	return in.Message, nil
}
