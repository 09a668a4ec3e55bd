// The worker of the network scenarios or, with the argument "client", their Go client.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"strings"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/service"
	"github.com/escapement-go/scheduler/worker/remote"
)

var (
	record = scheduler.NewJob[string]("record")
	flow   = scheduler.NewJob[string]("flow")
	tick   = scheduler.NewJob[string]("tick")
)

func main() {
	if len(os.Args) > 1 && os.Args[1] == "client" {
		enqueue()
		return
	}
	service.Main(context.Background(), service.App{Name: "app", Handlers: []scheduler.Option{
		scheduler.WithFunc(record, func(_ context.Context, key string) error {
			time.Sleep(500 * time.Millisecond) // so that each fault finds runs in progress
			return appendLine("go-worker.journal", key)
		}),
		scheduler.WithFunc(tick, func(ctx context.Context, _ string) error {
			x := scheduler.Current(ctx)
			return appendLine("ticks.journal", fmt.Sprint(x.ScheduledAt().Unix(), " ", x.ID()))
		}),
		scheduler.WithFunc(flow, func(ctx context.Context, key string) error {
			if _, err := record.Step(ctx, "first", key+"/first").Wait(ctx); err != nil {
				return err
			}
			_, err := record.Step(ctx, "second", key, scheduler.AtMostOnce()).Wait(ctx)
			return err
		}),
	}})
}

func enqueue() {
	creds, err := credentials.NewClientTLSFromFile("ca.pem", "")
	if err != nil {
		log.Fatal(err)
	}
	client, err := remote.NewClient(remote.Config{
		Addresses: strings.Split(os.Getenv("NODES"), ","), Token: os.Getenv("WORKER_TOKEN"),
		Dial: []grpc.DialOption{grpc.WithTransportCredentials(creds)},
	})
	if err != nil {
		log.Fatal(err)
	}

	for i := range 3000 {
		kind := []string{"plain", "once", "flow"}[i%3]
		key := fmt.Sprintf("%s-%d-%d", kind, os.Getpid(), i)
		calls := map[string]scheduler.Call{"plain": record.With(key), "once": record.With(key, scheduler.AtMostOnce()), "flow": flow.With(key)}

		ctx, cancel := context.WithTimeout(context.Background(), 2*time.Second)
		id, err := client.Enqueue(ctx, calls[kind])
		cancel()
		if err != nil {
			log.Print(err)
		} else if err := appendLine("go-client.journal", key+" "+id.String()); err != nil {
			log.Fatal(err)
		}
		time.Sleep(200 * time.Millisecond)
	}
}

func appendLine(file, text string) error {
	f, err := os.OpenFile(file, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	defer f.Close()
	_, err = fmt.Fprintln(f, time.Now().UnixMilli(), text)
	return err
}
