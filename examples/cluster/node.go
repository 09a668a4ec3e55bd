//go:build unix

package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"strings"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/cluster"
)

// Greet is enqueued on request, and Tick by a schedule.
var (
	Greet = scheduler.NewTask[string, string]("greet", scheduler.Timeout(time.Minute))
	Tick  = scheduler.NewJob[int]("tick", scheduler.Timeout(time.Minute))
)

const everySecond = "every-second"

func runNode(id, dir string, peers []string) error {
	signal.Ignore(os.Interrupt) // the parent handles it and stops the nodes
	conf := cluster.Config{ID: id, Secret: "only for this example; see openssl rand -hex 32"}
	for _, w := range peers {
		peer, address, _ := strings.Cut(w, "=")
		conf.Peers = append(conf.Peers, cluster.Peer{ID: peer, Address: address})
		if peer == id {
			conf.Bind = address
		}
	}

	s, err := scheduler.New(
		scheduler.WithEdition(2027),
		scheduler.WithDataDir(filepath.Join(dir, id)),
		scheduler.WithCluster(conf),
		scheduler.WithHandler(Greet, func(ctx context.Context, name string) (string, error) {
			printLine("running %v, attempt %d", scheduler.Current(ctx).ID(), scheduler.Current(ctx).Attempt())
			return "hello " + name + " from " + id, nil
		}),
		scheduler.WithFunc(Tick, func(ctx context.Context, _ int) error {
			printLine("tick %s", scheduler.Current(ctx).ScheduledAt().Local().Format("15:04:05.0"))
			return nil
		}),
		// The default, OverlapSkip, would skip ticks for ten seconds, until a
		// killed node's lease expires.
		scheduler.WithSchedule(everySecond, scheduler.Every(time.Second), Tick.With(0), scheduler.Overlap(scheduler.OverlapAllow)),
	)
	if err != nil {
		return err
	}

	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	if err := s.Start(ctx); err != nil {
		return err
	}

	printLine("started")
	go watchLeadership(ctx, s)
	for in := bufio.NewScanner(os.Stdin); in.Scan() && in.Text() != "stop"; {
		if err := runCommand(ctx, s, in.Text()); err != nil {
			printLine("%s: %v", in.Text(), err)
		}
	}

	drain, cancel := context.WithTimeout(ctx, 3*time.Second)
	defer cancel()
	return s.Shutdown(drain)
}

func printLine(format string, args ...any) { fmt.Printf(format+"\n", args...) }

func watchLeadership(ctx context.Context, s *scheduler.Scheduler) {
	ticker := time.NewTicker(20 * time.Millisecond)
	defer ticker.Stop()
	wasLeader := false
	for ctx.Err() == nil {
		isLeader := s.Health(ctx).Role == "leader"
		switch {
		case isLeader && !wasLeader:
			printLine("became leader")
		case wasLeader && !isLeader:
			printLine("lost leadership")
		}
		wasLeader = isLeader
		select {
		case <-ticker.C:
		case <-ctx.Done():
		}
	}
}

func runCommand(ctx context.Context, s *scheduler.Scheduler, command string) error {
	ctx, cancel := context.WithTimeout(ctx, 30*time.Second)
	defer cancel()
	switch command {
	case "enqueue":
		return enqueue(ctx, s)
	case "nodes":
		nodes, err := s.Nodes(ctx)
		for _, n := range nodes {
			printLine("node %s at %s, leader: %v, voter: %v", n.ID, n.Address, n.Leader, n.Voter)
		}
		printLine("end of nodes")
		return err
	case "ticks":
		return printTicks(ctx, s)
	}
	return errors.New("unknown command")
}

func enqueue(ctx context.Context, s *scheduler.Scheduler) error {
	futures, err := Greet.EnqueueMany(ctx, s, []string{"Ada", "Bob", "Eve"})
	if err != nil {
		return err
	}
	for _, sup := range futures {
		result, err := sup.Wait(ctx)
		if err != nil {
			return err
		}
		printLine("result of %v: %s", sup.ID(), result)
	}
	return nil
}

func printTicks(ctx context.Context, s *scheduler.Scheduler) error {
	var last time.Time
	for tick, err := range s.Ticks(scheduler.Linearizable(ctx), everySecond, time.Now().Add(-time.Minute), time.Now()) {
		if err != nil {
			return err
		}
		at := tick.Nominal.Local()
		printLine("ledger %s  %-7v %s", at.Format("15:04:05.0"), tick.Outcome, tick.Reason)
		if !last.IsZero() && !at.Equal(last.Add(time.Second)) {
			return fmt.Errorf("schedule history has a gap between %v and %v", last, at)
		}
		last = at
	}
	printLine("end of ledger")
	return nil
}
