// Command escapement-advisor is "escapement serve" with the advisor, its console pages and
// its MCP server. Run it with --help for usage.
package main

import (
	"cmp"
	"context"
	"crypto/subtle"
	"errors"
	"log/slog"
	"net/http"
	"os"
	"strings"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/ai"
	"github.com/escapement-go/scheduler/ai/mcp"
	"github.com/escapement-go/scheduler/service"
)

const help = `This is "escapement serve" with the advisor, which uses only its rules unless
--model-url and --model are set. To add it to a cluster as a non-voter that
executes no runs, pass --cluster-observer, --cluster-addr and --cluster-join.

It has two more credentials:
  ESCAPEMENT_MODEL_KEY               API key of the model's server
  ESCAPEMENT_MCP_TOKEN               bearer token of /mcp, which is closed without one`

func main() {
	s := &server{settings: newSettings()}
	service.Main(context.Background(), service.App{
		Help:         help,
		Flags:        s.settings.flags,
		Setup:        s.setUp,
		Declarations: []scheduler.Option{scheduler.WithBackground(s.run)},
	})
}

// A server attaches the advisor to a node.
type server struct {
	settings *settings
	advisor  *ai.Advisor
}

func (s *server) setUp(_ context.Context, p *service.Process) error {
	if p.Scheduler == nil {
		return nil // a worker has no history to analyze
	}
	config, err := s.settings.load()
	if err != nil {
		return err
	}
	if p.ConsoleURL != "" {
		config.ReviewURL = func(string) string { return strings.TrimSuffix(p.ConsoleURL, "/") + "/advisor" }
	}
	s.advisor, err = ai.New(p.Scheduler, config)
	if err != nil {
		return err
	}

	p.Console.Advisor = s.advisor.Handler(consoleCaller)
	p.Mux.Handle("/mcp", mcp.Handler(s.advisor, s.agentCaller))
	return nil
}

func (s *server) run(ctx context.Context, _ *scheduler.Scheduler) error {
	s.logMCPStatus(ctx, slog.Default())
	_ = s.advisor.Run(ctx) // it returns only the cause of the shutdown
	return nil
}

// logMCPStatus reports whether agents can connect. MCP_TOKEN does not open the endpoint,
// because it may be a job's credential for another server.
func (s *server) logMCPStatus(ctx context.Context, log *slog.Logger) {
	switch {
	case getenv("MCP_TOKEN") != "":
		log.InfoContext(ctx, "MCP is open", "path", "/mcp", "right", s.settings.mcpRight)
	case os.Getenv("MCP_TOKEN") != "":
		log.WarnContext(ctx, "MCP is closed and MCP_TOKEN is ignored; set ESCAPEMENT_MCP_TOKEN to open it")
	default:
		log.InfoContext(ctx, "MCP is closed; set ESCAPEMENT_MCP_TOKEN to open it")
	}
}

func (s *server) agentCaller(_ context.Context, token string) (ai.Caller, error) {
	want := getenv("MCP_TOKEN")
	if want == "" || subtle.ConstantTimeCompare([]byte(token), []byte(want)) != 1 {
		return ai.Caller{}, errors.New("unknown token")
	}
	return ai.Caller{Name: "agent:mcp", Right: agentRights[s.settings.mcpRight]}, nil
}

// consoleCaller names the user of a request that the console has authorized.
func consoleCaller(r *http.Request) (ai.Caller, error) {
	name, _, basic := r.BasicAuth()
	if !basic {
		name = "token"
	}
	return ai.Caller{Name: cmp.Or(name, "anonymous"), Right: ai.Decide}, nil
}
