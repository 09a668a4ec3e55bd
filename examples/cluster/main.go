//go:build unix

// Command cluster runs a three-node cluster as separate processes that you can
// kill, freeze and restart.
//
//	go run ./examples/cluster
//
// Enter one command per line, where N is a, b or c: kill N, stop N (graceful),
// start N, pause N, resume N, enqueue N, nodes N, ticks N, quit. With -once, it
// kills and restarts the leader, prints the tick ledger and exits.
package main

import (
	"bufio"
	"context"
	"errors"
	"flag"
	"fmt"
	"log"
	"os"
	"os/signal"
	"strings"
	"syscall"
)

var ids = []string{"a", "b", "c"}

func main() {
	dir := flag.String("dir", "cluster-data", "data directory")
	once := flag.Bool("once", false, "demonstrate one failover and exit")
	id := flag.String("node", "", "internal: run as this node")
	peers := flag.String("peers", "", "internal: peer addresses")
	flag.Parse()
	var err error
	if *id != "" {
		err = runNode(*id, *dir, strings.Split(*peers, ","))
	} else {
		ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
		context.AfterFunc(ctx, stop) // a second Ctrl-C exits immediately
		err = run(ctx, *dir, *once)
	}
	if err != nil && !errors.Is(err, context.Canceled) {
		log.Fatal(err)
	}
}

func run(ctx context.Context, dir string, once bool) error {
	sup, err := newNodeSupervisor(dir)
	if err != nil {
		return err
	}
	defer sup.close()

	for _, id := range ids {
		if err := sup.start(id); err != nil {
			return err
		}
	}

	if once {
		return demo(ctx, sup)
	}

	fmt.Println("kill N, stop N, start N, pause N, resume N, enqueue N, nodes N, ticks N, quit")
	lines := make(chan string)
	go func() { // exits at the end of input
		defer close(lines)
		for in := bufio.NewScanner(os.Stdin); in.Scan(); {
			lines <- in.Text()
		}
	}()

	for {
		select {
		case line, more := <-lines:
			if !more || strings.TrimSpace(line) == "quit" {
				return nil
			}
			if err := sup.do(line); err != nil {
				fmt.Println(err)
			}
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// demo shows a failover by killing the leader node and restarting it.
func demo(ctx context.Context, sup *nodeSupervisor) error {
	leader, err := sup.await(ctx, "became leader", "")
	if err != nil {
		return err
	}

	for range 3 {
		if _, err := sup.await(ctx, "tick", ""); err != nil {
			return err
		}
	}

	steps := []struct{ do, then, by string }{
		{"kill " + leader, "became leader", ""},
		{"enqueue " + otherNode(leader), "result", ""},
		{"", "tick", ""},
		{"start " + leader, "started", leader},
		{"enqueue " + leader, "result", ""},
		{"nodes " + leader, "end of nodes", leader},
		{"ticks " + leader, "end of ledger", leader},
	}

	for _, s := range steps {
		if s.do != "" {
			fmt.Println("> " + s.do)
			if err := sup.do(s.do); err != nil {
				return err
			}
		}
		if _, err := sup.await(ctx, s.then, s.by); err != nil {
			return err
		}
	}

	fmt.Printf("leader %s was killed; the schedule continued, and every tick has one outcome\n", leader)
	return nil
}

func otherNode(id string) string {
	if id == ids[0] {
		return ids[1]
	}
	return ids[0]
}
