//go:build unix

package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/escapement-go/scheduler/bench/internal/program"
)

// nodeVariable is set in the environment of the child process, to the number of resident
// bytes above which it exits.
const nodeVariable = "BENCH_CUSTOMERS_NODE"

// A nodeProcess controls a [measuredNode].
type nodeProcess struct {
	executable, dir, token, webhookURL string

	httpAddr, grpcAddr string
	cmd                *exec.Cmd
	log                bytes.Buffer // may be read after kill
}

func (p *nodeProcess) start(ctx context.Context) error {
	for _, addr := range []*string{&p.httpAddr, &p.grpcAddr} {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			return err
		}
		*addr = l.Addr().String()
		l.Close()
	}

	p.cmd = exec.Command(p.executable, "--data-dir", filepath.Join(p.dir, "data"), "--http-addr", p.httpAddr, "--grpc-addr", p.grpcAddr, "--log-level", "error")
	p.cmd.Env = []string{
		fmt.Sprint(nodeVariable, "=", *maxMemory*1e9), "GOMEMLIMIT=" + os.Getenv("GOMEMLIMIT"),
		"CONSOLE_TOKEN=" + p.token, "CONSOLE_PASSWORD=" + p.token, "WORKER_TOKEN=" + p.token, "WEBHOOK_URL=" + p.webhookURL,
	}
	p.cmd.Stderr = &p.log
	if err := p.cmd.Start(); err != nil {
		return err
	}

	ctx, cancel := context.WithTimeout(ctx, 10*time.Minute)
	defer cancel()
	return program.Poll(ctx, 20*time.Millisecond, func() (bool, error) {
		_, err := p.get(ctx, "/readyz")
		return err == nil, nil
	})
}

func (p *nodeProcess) kill() {
	if p.cmd != nil && p.cmd.Process != nil {
		_ = p.cmd.Process.Kill() // it may have exited
		_ = p.cmd.Wait()
	}
}

// get fetches a path. A relative one is of the HTTP API.
func (p *nodeProcess) get(ctx context.Context, path string) ([]byte, error) {
	if !strings.HasPrefix(path, "/") {
		path = "/api/v1/" + path
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+p.httpAddr+path, nil)
	if err != nil {
		return nil, err
	}
	req.Header.Set("Authorization", "Bearer "+p.token)
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	if err == nil && resp.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s: %.100q", resp.Status, body)
	}
	return body, err
}

// do returns when the node has completed a.
func (p *nodeProcess) do(ctx context.Context, a action) error {
	encoded, err := json.Marshal(a)
	if err == nil {
		_, err = p.get(ctx, "/bench/do?action="+url.QueryEscape(string(encoded)))
	}
	return err
}

func (p *nodeProcess) usage(ctx context.Context) (u usage, err error) {
	body, err := p.get(ctx, "/bench/usage")
	if err == nil {
		err = json.Unmarshal(body, &u)
	}
	return u, err
}

// observe makes the requests of a metrics server and an open console until stop is called.
func (p *nodeProcess) observe(ctx context.Context) (stop func()) {
	if !*observed {
		return func() {}
	}
	ctx, cancel := context.WithCancel(ctx)
	var wg sync.WaitGroup
	for path, seconds := range map[string]time.Duration{"/metrics": 15, "overview": 3, "pulse": 5, schedulePage: 4, "forecast": 60, "events?topics=health,schedules": 1} {
		wg.Go(func() {
			for program.Pause(ctx, seconds*time.Second) == nil {
				_, _ = p.get(ctx, path) // like a browser, try again later
			}
		})
	}
	return func() {
		cancel()
		wg.Wait()
	}
}

// profile saves CPU and heap profiles of the node, in parts, until stop is called.
func (p *nodeProcess) profile(ctx context.Context, prefix string) (stop func()) {
	running, cancel := context.WithCancel(ctx)
	var wg sync.WaitGroup
	wg.Go(func() {
		for part := 0; running.Err() == nil; part++ {
			for kind, path := range map[string]string{"cpu": "/bench/cpu?seconds=4", "heap": "/bench/heap"} {
				body, err := p.get(ctx, path)
				if err == nil {
					err = os.WriteFile(fmt.Sprintf("%s.%03d.%s", prefix, part, kind), body, 0o600)
				}
				if err != nil {
					fmt.Println("profile:", err)
					return
				}
			}
		}
	})
	return func() {
		cancel()
		wg.Wait()
	}
}
