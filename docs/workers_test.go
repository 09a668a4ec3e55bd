package docs_test

import (
	"context"
	"fmt"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/worker/remote"
)

var Thumbnail = scheduler.NewTask[string, string]("thumbnail", scheduler.Timeout(time.Minute))

func thumbnail(_ context.Context, image string) (string, error) { return "small " + image, nil }

func _(s *scheduler.Scheduler, serverCreds credentials.TransportCredentials) {
	server := grpc.NewServer(grpc.Creds(serverCreds))
	remote.Register(server, s)
}

func _(ctx context.Context, creds credentials.TransportCredentials) error {
	w, err := remote.NewWorker(remote.Config{
		Addresses: []string{"dns:///nodes.internal:7443"},
		Dial:      []grpc.DialOption{grpc.WithTransportCredentials(creds)},
	}, scheduler.WithEdition(2027), scheduler.WithHandler(Thumbnail, thumbnail), scheduler.WithConcurrency(8))
	if err != nil {
		return err
	}
	return w.Run(ctx)
}

func _(ctx context.Context, dial []grpc.DialOption) error {
	c, err := remote.NewClient(remote.Config{Addresses: []string{"dns:///nodes.internal:7443"}, Dial: dial, Edition: 2027})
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

var Measure = scheduler.NewTask[string, Reading]("measure", scheduler.Timeout(time.Minute))

func measure(context.Context, string) (Reading, error) { return Reading{21.5}, nil }

func _(ctx context.Context, dial []grpc.DialOption) error {
	w, err := remote.NewWorker(remote.Config{
		Addresses: []string{"dns:///nodes.example.com:7443"},
		Dial:      dial,
		Patience:  time.Hour,         // keep leases this long while disconnected
		Dir:       "/var/lib/sensor", // persists the worker's name and undelivered results
	}, scheduler.WithEdition(2027), scheduler.WithHandler(Measure, measure))
	if err != nil {
		return err
	}
	return w.Run(ctx)
}

func _(ctx context.Context, server *grpc.Server, hub *scheduler.Scheduler, addresses []string, dial []grpc.DialOption, order Order) error {
	ship := func(context.Context, Order) (string, error) { return "shipped", nil }
	remote.Register(server, hub, remote.AcceptSites("sites"))

	site, err := scheduler.New(scheduler.WithEdition(2027), scheduler.WithDataDir("data"), scheduler.WithHandler(Ship, ship),
		remote.WithHub(remote.Config{Addresses: addresses, Dial: dial, Name: "berlin"}))
	if err != nil {
		return err
	}
	if err := site.Start(ctx); err != nil {
		return err
	}

	run, err := Ship.Enqueue(ctx, hub, order, scheduler.Requires("site", "berlin"))
	if err == nil {
		_, err = run.Wait(ctx)
	}
	return err
}

func _(appOf func(context.Context) string) remote.ServerOption {
	return remote.AuthorizeDeclarations(func(ctx context.Context, d remote.Declaration) error {
		if d.App != appOf(ctx) { // such as the name in the caller's certificate
			return fmt.Errorf("worker %q may not declare for %q", d.Worker, d.App)
		}
		return nil
	})
}
