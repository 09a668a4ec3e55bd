// Command demo is a shop that lives: three nodes of one cluster, orders that come in, schedules, a nightly workflow, a person
// who has to approve, and a payment partner that fails now and then. Its console is at the address that it prints.
//
//	go run ./examples/demo
//
// Ctrl-C ends all of it, and nothing stays behind. With -once it shows that everything works and ends by itself.
package main

import (
	"context"
	"crypto/rand"
	"errors"
	"flag"
	"fmt"
	"log"
	"net"
	"net/http"
	"os"
	"os/signal"
	"syscall"
	"time"
)

func main() {
	listen := flag.String("listen", "127.0.0.1:8080", "address of the console; port 0 takes any that is free")
	once := flag.Bool("once", false, "ask the console whether the shop works, and end")
	password := flag.String("password", rand.Text(), "console password, random by default; empty disables authentication")
	flag.Parse()
	if *once {
		*listen = "127.0.0.1:0"
	}

	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	context.AfterFunc(ctx, stop) // a second Ctrl-C ends the process at once, which is safe
	if err := run(ctx, *listen, *password, *once); err != nil && ctx.Err() == nil {
		log.Fatal(err)
	}
}

func run(ctx context.Context, listen, password string, once bool) (err error) {
	dir, err := os.MkdirTemp("", "escapement-demo-")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()

	shop, err := open(ctx, dir, password)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, shop.close()) }()

	ln, err := net.Listen("tcp", listen)
	if err != nil {
		return err
	}
	server := &http.Server{Handler: shop.handler(), ReadHeaderTimeout: 10 * time.Second}
	served := make(chan error, 1)
	go func() { served <- server.Serve(ln) }() // ends with the server
	defer func() {
		end, cancel := context.WithTimeout(context.WithoutCancel(ctx), 3*time.Second)
		defer cancel()
		err = errors.Join(err, server.Shutdown(end))
	}()

	address := "http://" + ln.Addr().String() + "/"
	if once {
		return check(ctx, shop, address)
	}
	fmt.Print(welcome(address, password))
	live, cancel := context.WithCancel(ctx)
	defer cancel()
	go shop.commands(live) // ends with the process: it reads from the terminal
	go func() {
		if err := <-served; !errors.Is(err, http.ErrServerClosed) {
			log.Print(err)
			cancel()
		}
	}()
	shop.customers(live)
	fmt.Println("\nclosing the shop …")
	return nil
}

func welcome(address, password string) string {
	if password != "" {
		address += "\nSign in with any user name and the password " + password
	}
	return `
The shop is open. Its console:  ` + address + `

Try this:
  stop a     stops node a, or the one that leads: "stop leader". The others go on
  start a    starts it again
  break      the payment partner's certificate expires: see what the console makes of it
  fix        it is renewed: retry what has failed
  flood      a customer sends 2,000 pictures at once
  deploy     a careless release deletes two schedules. Pull the brass hand of the console back to before, open one, and bring it back
In the console, open the schedule invoice.sync. Its partner hangs now and then, and ticks are skipped: ask why one did not run.
Workers in processes of their own, to kill and start again:  go run ./examples/remote
Ctrl-C closes the shop, and nothing stays behind.

`
}
