package mcp_test

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/modelcontextprotocol/go-sdk/mcp"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/ai"
	advisor "github.com/escapement-go/scheduler/ai/mcp"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// start starts a scheduler, and returns its advisor.
func start(t *testing.T) *ai.Advisor {
	t.Helper()
	nightly := scheduler.WithCron("nightly", "0 3 * * *", func(context.Context) error { return nil })
	a, err := ai.New(apitest.StartRealTime(t, nightly), ai.Config{})
	if err != nil {
		t.Fatal(err)
	}

	return a
}

// serve starts an MCP server and returns its URL.
func serve(t *testing.T) string {
	t.Helper()
	a := start(t)
	rights := map[string]ai.Right{"reads": ai.Read, "proposes": ai.Propose}
	server := httptest.NewServer(advisor.Handler(a, func(_ context.Context, token string) (ai.Caller, error) {
		right, known := rights[token]
		if !known {
			return ai.Caller{}, errors.New("unknown token")
		}
		return ai.Caller{Name: "agent:" + token, Right: right}, nil
	}))
	t.Cleanup(server.Close)
	return server.URL
}

func connect(t *testing.T, url, token string) (*mcp.ClientSession, error) {
	t.Helper()
	return connectVersion(t, url, token, "")
}

// connectVersion uses the given protocol version, or the latest if it is empty.
func connectVersion(t *testing.T, url, token, version string) (*mcp.ClientSession, error) {
	t.Helper()
	client := mcp.NewClient(&mcp.Implementation{Name: "test", Version: "1"}, nil)
	session, err := client.Connect(t.Context(), &mcp.StreamableClientTransport{
		Endpoint: url, HTTPClient: &http.Client{Transport: advisor.Bearer(token)}, MaxRetries: -1, DisableStandaloneSSE: true,
	}, &mcp.ClientSessionOptions{ProtocolVersion: version})
	if err == nil {
		t.Cleanup(func() { session.Close() })
	}
	return session, err
}

func TestHandler_ServesToolsByRight(t *testing.T) {
	t.Parallel()
	url := serve(t)
	if _, err := connect(t, url, "other"); err == nil {
		t.Error("unknown token was accepted")
	}

	for token, want := range map[string]int{"reads": 13, "proposes": 17} {
		session, err := connect(t, url, token)
		if err != nil {
			t.Fatal(err)
		}
		list, err := session.ListTools(t.Context(), nil)
		if err != nil || len(list.Tools) != want {
			t.Fatalf("token %s sees %+v, %v; want %d tools", token, list, err, want)
		}
		for _, tool := range list.Tools {
			writes := strings.HasPrefix(tool.Name, "propose_") || tool.Name == "withdraw_proposal"
			if tool.Annotations.ReadOnlyHint == writes {
				t.Errorf("tool %s: read only is %v", tool.Name, tool.Annotations.ReadOnlyHint)
			}
		}
	}

	session, err := connect(t, url, "proposes")
	if err != nil {
		t.Fatal(err)
	}
	for _, x := range []struct {
		tool   string
		input  map[string]any
		failed bool
		want   string
	}{
		{"get_schedule", map[string]any{"id": "nightly"}, false, "0 3 * * *"},
		{"get_schedule", map[string]any{"id": 5}, true, "cannot unmarshal number"},
		{"propose_change", map[string]any{"schedule": "nightly", "version": 1, "set": map[string]any{"timeout": "2h"}, "why": "x"}, false, `"state":"open"`},
		{"propose_change", map[string]any{"schedule": "nightly", "version": 1, "set": map[string]any{"task": "x"}, "why": "x"}, true, "cannot change field task"},
	} {
		res, err := session.CallTool(t.Context(), &mcp.CallToolParams{Name: x.tool, Arguments: x.input})
		if err != nil {
			t.Fatal(err)
		}
		text, ok := res.Content[0].(*mcp.TextContent)
		if !ok || res.IsError != x.failed || !strings.Contains(text.Text, x.want) {
			t.Errorf("%s %v: %+v; want %q", x.tool, x.input, res.Content[0], x.want)
		}
	}
}

func TestHandler_SupportsAllProtocolVersions(t *testing.T) {
	t.Parallel()
	url := serve(t)
	for _, version := range mcp.SupportedProtocolVersions() {
		session, err := connectVersion(t, url, "reads", version)
		if err != nil {
			t.Errorf("version %s: %v", version, err)
			continue
		}
		res, err := session.CallTool(t.Context(), &mcp.CallToolParams{Name: "get_schedule", Arguments: map[string]any{"id": "nightly"}})
		if err != nil || res.IsError {
			t.Errorf("version %s: %+v, %v", version, res, err)
		}
		if got := session.InitializeResult().ProtocolVersion; got != version {
			t.Errorf("requested version %s, negotiated %s", version, got)
		}
	}
}

func TestHandler_ExposesProposalResources(t *testing.T) {
	t.Parallel()
	session, err := connect(t, serve(t), "proposes")
	if err != nil {
		t.Fatal(err)
	}
	res, err := session.CallTool(t.Context(), &mcp.CallToolParams{
		Name: "propose_change", Arguments: map[string]any{"schedule": "nightly", "version": 1, "set": map[string]any{"timeout": "2h"}, "why": "x"},
	})
	if err != nil {
		t.Fatal(err)
	}
	var made struct{ Proposal struct{ ID string } }
	if err := json.Unmarshal([]byte(res.Content[0].(*mcp.TextContent).Text), &made); err != nil {
		t.Fatal(err)
	}
	for id, known := range map[string]bool{made.Proposal.ID: true, "p-none": false} {
		read, err := session.ReadResource(t.Context(), &mcp.ReadResourceParams{URI: "escapement://proposals/" + id})
		if (err == nil) != known || known && !strings.Contains(read.Contents[0].Text, `"to":"2h0m0s"`) {
			t.Errorf("proposal %q: %+v, %v", id, read, err)
		}
	}
}

func TestHandler_CancelsCallsOnDisconnect(t *testing.T) {
	t.Parallel()
	request, leave := context.WithCancel(t.Context())
	here, there := mcp.NewInMemoryTransports()
	if _, err := advisor.ServerOf(request, start(t), ai.Caller{Name: "agent"}).Connect(t.Context(), there, nil); err != nil {
		t.Fatal(err)
	}
	session, err := mcp.NewClient(&mcp.Implementation{Name: "test", Version: "1"}, nil).Connect(t.Context(), here, nil)
	if err != nil {
		t.Fatal(err)
	}
	get := &mcp.CallToolParams{Name: "get_schedule", Arguments: map[string]any{"id": "nightly"}}
	if res, err := session.CallTool(t.Context(), get); err != nil || res.IsError {
		t.Errorf("before disconnect: %+v, %v", res, err)
	}
	leave()
	if res, err := session.CallTool(t.Context(), get); err != nil || !res.IsError || !strings.Contains(res.Content[0].(*mcp.TextContent).Text, "context canceled") {
		t.Errorf("after disconnect: %+v, %v", res, err)
	}
}

func TestBridge_ForwardsTools(t *testing.T) {
	t.Parallel()
	url := serve(t)
	if err := advisor.Bridge(t.Context(), url, "other"); err == nil {
		t.Error("unknown token was accepted")
	}

	here, there := mcp.NewInMemoryTransports()
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan error)
	go func() { done <- advisor.BridgeTo(ctx, url, "reads", there) }()
	client := mcp.NewClient(&mcp.Implementation{Name: "test", Version: "1"}, nil)
	session, err := client.Connect(t.Context(), here, nil)
	if err != nil {
		t.Fatal(err)
	}
	list, err := session.ListTools(t.Context(), nil)
	if err != nil || len(list.Tools) != 13 {
		t.Errorf("ListTools = %+v, %v, want 13 read-only tools", list, err)
	}
	res, err := session.CallTool(t.Context(), &mcp.CallToolParams{Name: "get_schedule", Arguments: map[string]any{"id": "nightly"}})
	if err != nil || !strings.Contains(res.Content[0].(*mcp.TextContent).Text, "0 3 * * *") {
		t.Errorf("%+v, %v", res, err)
	}
	cancel()
	if err := <-done; !errors.Is(err, context.Canceled) {
		t.Logf("bridge exited with %v", err) // the agent may have disconnected first
	}
}
