// Command remote runs a scheduler and two remote worker processes. See worker.py
// for a third in Python.
//
//	go run ./examples/remote
//
// Enter one command per line, where N is a or b: kill N, stop N (graceful), start
// N, enqueue, quit. With -once, it kills a worker mid-run, restarts it, prints the
// result and exits.
package main

import (
	"bufio"
	"context"
	"errors"
	"flag"
	"fmt"
	"log"
	"net"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"time"

	"google.golang.org/grpc"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/worker/remote"
)

// Resize is handled only by the remote workers.
var Resize = scheduler.NewTask[string, string]("image.resize", scheduler.Timeout(time.Minute))

func main() {
	once := flag.Bool("once", false, "kill and restart a worker, then exit")
	name := flag.String("worker", "", "internal: run as this worker")
	address := flag.String("node", "", "internal: scheduler address")
	flag.Parse()

	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	context.AfterFunc(ctx, stop) // a second Ctrl-C exits immediately
	var err error
	if *name != "" {
		err = runWorker(ctx, *name, *address)
	} else {
		err = serve(ctx, *once)
	}
	if err != nil && !errors.Is(err, context.Canceled) {
		log.Fatal(err)
	}
}

func runWorker(ctx context.Context, name, address string) error {
	w, err := remote.NewWorker(remote.Config{Addresses: []string{address}, Name: name},
		scheduler.WithEdition(2027),
		scheduler.WithHandler(Resize, func(ctx context.Context, image string) (string, error) {
			fmt.Printf("[%s] resizing %s, attempt %d\n", name, image, scheduler.Current(ctx).Attempt())
			select {
			case <-time.After(time.Second):
				return "small " + image + ", by " + name, nil
			case <-ctx.Done():
				return "", ctx.Err()
			}
		}))
	if err != nil {
		return err
	}

	ctx, stop := context.WithCancel(ctx)
	go func() { // exits with the process
		_, _ = bufio.NewReader(os.Stdin).ReadString('\n')
		stop() // the parent closed the pipe or exited
	}()
	return w.Run(ctx)
}

func serve(ctx context.Context, once bool) error {
	// In production, use WithDataDir so that runs survive a restart.
	s, err := scheduler.New(
		scheduler.WithEdition(2027),
		scheduler.WithoutDataDir(),
		scheduler.WithConcurrency(scheduler.NoWorkers),
		scheduler.WithTasks(Resize.Name()),
	)
	if err != nil {
		return err
	}
	if err := s.Start(ctx); err != nil {
		return err
	}
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return err
	}
	server := grpc.NewServer()
	remote.Register(server, s)
	go func() { _ = server.Serve(listener) }() // exits on Stop
	fmt.Println("listening for workers on", listener.Addr())

	sup := &workerSupervisor{address: listener.Addr().String(), workers: make(map[string]*workerProcess)}
	for _, name := range []string{"a", "b"} {
		if err := sup.do("start " + name); err != nil {
			return err
		}
	}
	if once {
		err = demo(ctx, s, sup)
	} else {
		err = readCommands(ctx, s, sup)
	}

	sup.close()
	end, cancel := context.WithTimeout(context.WithoutCancel(ctx), 5*time.Second)
	defer cancel()
	err = errors.Join(err, s.Shutdown(end)) // first, so that workers disconnect from the server
	server.Stop()
	return err
}

func readCommands(ctx context.Context, s *scheduler.Scheduler, sup *workerSupervisor) error {
	fmt.Println("kill N, stop N, start N, enqueue, quit")
	lines := make(chan string)
	go func() { // exits at the end of input
		defer close(lines)
		for in := bufio.NewScanner(os.Stdin); in.Scan(); {
			lines <- strings.TrimSpace(in.Text())
		}
	}()

	for {
		select {
		case line, more := <-lines:
			switch {
			case !more || line == "quit":
				return nil
			case line == "enqueue":
				go func() { // exits when the run finishes
					if err := resize(ctx, s); err != nil {
						fmt.Println(err)
					}
				}()
			default:
				if err := sup.do(line); err != nil {
					fmt.Println(err)
				}
			}
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

func resize(ctx context.Context, s *scheduler.Scheduler) error {
	image, err := Resize.Enqueue(ctx, s, "cat.png")
	if err != nil {
		return err
	}
	result, err := image.Wait(ctx)
	if err != nil {
		return err
	}
	fmt.Println("result:", result)
	return nil
}

// demo kills a worker mid-run and restarts it under the same name, which
// immediately releases the killed worker's leases.
func demo(ctx context.Context, s *scheduler.Scheduler, sup *workerSupervisor) error {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	if err := sup.do("stop b"); err != nil { // ensure that worker a gets the run
		return err
	}

	image, err := Resize.Enqueue(ctx, s, "cat.png")
	if err != nil {
		return err
	}
	for run, err := s.Get(ctx, image.ID()); run.State != scheduler.Running; run, err = s.Get(ctx, image.ID()) {
		if err != nil {
			return err
		}
		time.Sleep(10 * time.Millisecond)
	}
	for _, do := range []string{"kill a", "start a"} {
		fmt.Println("> " + do)
		if err := sup.do(do); err != nil {
			return err
		}
	}

	result, err := image.Wait(ctx)
	if err != nil {
		return err
	}
	fmt.Println("result:", result)
	return nil
}
