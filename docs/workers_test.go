package docs_test

import (
	"context"
	"errors"
	"fmt"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/worker/remote"
)

var Thumbnail = scheduler.NewTask[string, string]("thumbnail")

func thumbnail(_ context.Context, image string) (string, error) { return "small " + image, nil }

func _(s *scheduler.Scheduler, serverCreds credentials.TransportCredentials) {
	server := grpc.NewServer(grpc.Creds(serverCreds))
	remote.Register(server, s)
}

func _(ctx context.Context, creds credentials.TransportCredentials) error {
	w, err := remote.NewWorker(remote.Config{
		Addresses: []string{"dns:///nodes.internal:7443"},
		Dial:      []grpc.DialOption{grpc.WithTransportCredentials(creds)},
	}, scheduler.WithHandler(Thumbnail, thumbnail), scheduler.WithConcurrency(8))
	if err != nil {
		return err
	}
	return w.Run(ctx)
}

func _(ctx context.Context, dial []grpc.DialOption) error {
	c, err := remote.NewClient(remote.Config{Addresses: []string{"dns:///nodes.internal:7443"}, Dial: dial})
	if err != nil {
		return err
	}
	image, err := Thumbnail.Enqueue(ctx, c, "cat.png")
	if err != nil {
		return err
	}
	for line, err := range c.Logs(ctx, image.ID(), scheduler.LogFilter{Follow: true}) {
		if err != nil {
			return err
		}
		fmt.Println(line.Text)
	}
	return nil
}

type Reading struct{ Celsius float64 }

var Measure = scheduler.NewTask[string, Reading]("measure")

func measure(context.Context, string) (Reading, error) { return Reading{21.5}, nil }

func _(ctx context.Context, dial []grpc.DialOption) error {
	w, err := remote.NewWorker(remote.Config{
		Addresses: []string{"dns:///nodes.example.com:7443"},
		Dial:      dial,
		Patience:  time.Hour,         // keep leases this long while disconnected
		Dir:       "/var/lib/sensor", // persists the worker's name and undelivered results
	}, scheduler.WithHandler(Measure, measure))
	if err != nil {
		return err
	}
	return w.Run(ctx)
}

func _(ctx context.Context, global []string, dial []grpc.DialOption, region scheduler.Client) error {
	w, err := remote.NewWorker(remote.Config{Addresses: global, Dial: dial, Name: "europe"},
		scheduler.WithHandler(Ship, func(ctx context.Context, o Order) (string, error) {
			id := scheduler.Current(ctx).ID() // stable across attempts, so the region gets one run
			run, err := Ship.Enqueue(ctx, region, o, scheduler.WithID(id))
			if errors.Is(err, scheduler.ErrConflict) { // an earlier attempt already forwarded it
				run, err = Ship.Future(region, id), nil
			}
			if err != nil {
				return "", err
			}
			result, err := run.Wait(ctx)
			if _, ended := errors.AsType[*scheduler.RunError](err); ended {
				err = scheduler.Permanent(err) // the region has exhausted its retries
			}
			return result, err
		}))
	if err != nil {
		return err
	}
	return w.Run(ctx)
}

func _(appOf func(context.Context) string) remote.ServerOption {
	return remote.AuthorizeDeclarations(func(ctx context.Context, d remote.Declaration) error {
		if d.App != appOf(ctx) { // such as the name in the caller's certificate
			return fmt.Errorf("worker %q may not declare for %q", d.Worker, d.App)
		}
		return nil
	})
}
