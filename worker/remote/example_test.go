package remote_test

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log"
	"net"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/peer"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/worker/remote"
)

var Thumbnail = scheduler.NewTask[string, string]("thumbnail", scheduler.Timeout(time.Minute))

func thumbnail(_ context.Context, image string) (string, error) { return "small " + image, nil }

// startNode starts a scheduler with a gRPC server and returns its address.
func startNode(ctx context.Context) (address string, stop func()) {
	s, err := scheduler.New(scheduler.WithEdition(2027), scheduler.WithoutDataDir(), scheduler.WithTasks(Thumbnail.Name()))
	if err != nil {
		log.Fatal(err)
	}
	if err := s.Start(ctx); err != nil {
		log.Fatal(err)
	}
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		log.Fatal(err)
	}

	server := grpc.NewServer()
	remote.Register(server, s)
	served := make(chan error, 1)
	go func() { served <- server.Serve(listener) }()
	return listener.Addr().String(), func() {
		if err := s.Shutdown(ctx); err != nil { // before the server, so that workers fail over
			log.Print(err)
		}
		server.Stop()
		if err := <-served; err != nil && !errors.Is(err, grpc.ErrServerStopped) {
			log.Print(err)
		}
	}
}

// In production, the worker and the client are separate processes.
func Example() {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	address, stop := startNode(ctx)
	defer stop()

	w, err := remote.NewWorker(remote.Config{Addresses: []string{address}}, scheduler.WithEdition(2027), scheduler.WithHandler(Thumbnail, thumbnail))
	if err != nil {
		log.Fatal(err)
	}
	workerCtx, end := context.WithCancel(ctx)
	ended := make(chan error, 1)
	go func() { ended <- w.Run(workerCtx) }()

	c, err := remote.NewClient(remote.Config{Addresses: []string{address}, Edition: 2027})
	if err != nil {
		log.Fatal(err)
	}
	defer c.Close()
	image, err := Thumbnail.Enqueue(ctx, c, "cat.png")
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(image.Wait(ctx))

	end()
	fmt.Println(<-ended)
	// Output:
	// small cat.png <nil>
	// <nil>
}

// A client follows the log of a run on a remote worker.
func ExampleClient_Logs() {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	address, stop := startNode(ctx)
	defer stop()

	w, err := remote.NewWorker(remote.Config{Addresses: []string{address}},
		scheduler.WithEdition(2027),
		scheduler.WithHandler(Thumbnail, func(ctx context.Context, image string) (string, error) {
			_, err := fmt.Fprintln(scheduler.Current(ctx).Output(), "reading", image)
			return "small " + image, err
		}))
	if err != nil {
		log.Fatal(err)
	}
	workerCtx, end := context.WithCancel(ctx)
	ended := make(chan error, 1)
	go func() { ended <- w.Run(workerCtx) }()

	c, err := remote.NewClient(remote.Config{Addresses: []string{address}, Edition: 2027})
	if err != nil {
		log.Fatal(err)
	}
	defer c.Close()
	image, err := Thumbnail.Enqueue(ctx, c, "cat.png")
	if err != nil {
		log.Fatal(err)
	}
	for line, err := range c.Logs(ctx, image.ID(), scheduler.LogFilter{Follow: true}) { // until the run finishes
		if err != nil {
			log.Fatal(err)
		}
		fmt.Println(line.Source+":", line.Text)
	}

	end()
	fmt.Println(<-ended)
	// Output:
	// output: reading cat.png
	// <nil>
}

// Require each worker's name to match its client certificate.
func ExampleAuthorize() {
	s, err := scheduler.New(scheduler.WithEdition(2027), scheduler.WithoutDataDir())
	if err != nil {
		log.Fatal(err)
	}
	server := grpc.NewServer(grpc.Creds(credentials.NewTLS(&tls.Config{ClientAuth: tls.RequireAndVerifyClientCert})))
	remote.Register(server, s, remote.Authorize(func(ctx context.Context, a remote.Access) error {
		p, _ := peer.FromContext(ctx)
		info, ok := p.AuthInfo.(credentials.TLSInfo)
		if !ok || info.State.PeerCertificates[0].Subject.CommonName != a.Worker {
			return errors.New("certificate does not match the worker name")
		}
		return nil
	}))
	fmt.Println("registered:", len(server.GetServiceInfo()) > 0)
	// Output: registered: true
}

// Use Insecure only on a trusted network.
func ExampleInsecure() {
	s, err := scheduler.New(scheduler.WithEdition(2027), scheduler.WithoutDataDir())
	if err != nil {
		log.Fatal(err)
	}
	server := grpc.NewServer()
	remote.Register(server, s, remote.Insecure())
	fmt.Println("registered:", len(server.GetServiceInfo()) > 0)
	// Output: registered: true
}
