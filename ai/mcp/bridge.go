package mcp

import (
	"context"
	"errors"
	"fmt"
	"net/http"

	"github.com/modelcontextprotocol/go-sdk/mcp"
)

// Bridge serves MCP over standard input and output by forwarding to the [Handler]
// at url. It returns when the agent disconnects or ctx is done.
func Bridge(ctx context.Context, url, token string) error {
	return bridge(ctx, url, token, &mcp.StdioTransport{})
}

func bridge(ctx context.Context, url, token string, agent mcp.Transport) (err error) {
	client := mcp.NewClient(&mcp.Implementation{Name: "escapement-bridge", Version: "1"}, nil)
	session, err := client.Connect(ctx, &mcp.StreamableClientTransport{
		Endpoint: url, HTTPClient: &http.Client{Transport: bearerTransport(token)}, DisableStandaloneSSE: true,
	}, nil)
	if err != nil {
		return fmt.Errorf("mcp: connect to %s: %w", url, err)
	}
	defer func() { err = errors.Join(err, session.Close()) }()
	tools, err := session.ListTools(ctx, nil)
	if err != nil {
		return fmt.Errorf("mcp: list tools at %s: %w", url, err)
	}

	s := newServer()
	s.AddResourceTemplate(&proposals, func(ctx context.Context, r *mcp.ReadResourceRequest) (*mcp.ReadResourceResult, error) {
		return session.ReadResource(ctx, &mcp.ReadResourceParams{URI: r.Params.URI})
	})
	for _, t := range tools.Tools {
		s.AddTool(t, func(ctx context.Context, r *mcp.CallToolRequest) (*mcp.CallToolResult, error) {
			return session.CallTool(ctx, &mcp.CallToolParams{Name: t.Name, Arguments: r.Params.Arguments})
		})
	}
	return s.Run(ctx, agent)
}

type bearerTransport string

func (b bearerTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	r = r.Clone(r.Context())
	r.Header.Set("Authorization", "Bearer "+string(b))
	return http.DefaultTransport.RoundTrip(r)
}
