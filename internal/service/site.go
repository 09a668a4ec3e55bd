package service

import (
	"cmp"
	"fmt"
	"os"
	"slices"

	"google.golang.org/grpc"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/worker/remote"
)

// siteConfig makes a node part of a site or of a hub.
type siteConfig struct {
	name   string
	hub    []string
	token  string
	access console.HubAccess

	accept    bool
	schedules string
}

func loadSite(env *Env, cfg *Config) siteConfig {
	c := siteConfig{
		name:      env.Get("SITE"),
		hub:       splitList(env.Get("HUB")),
		token:     cmp.Or(env.Get("HUB_TOKEN"), cfg.grpc.token),
		access:    cmp.Or(console.HubAccess(env.Get("HUB_ACCESS")), console.HubNone),
		accept:    env.flag("ACCEPT_SITES"),
		schedules: env.Get("SITE_SCHEDULES"),
	}
	if cfg.Worker { // it may share the nodes' environment
		return siteConfig{}
	}

	env.requiredBy("SITE", "HUB")
	env.requiredBy("HUB", "SITE")
	env.requiredBy("HUB", "HUB_ACCESS")
	if !slices.Contains([]console.HubAccess{console.HubNone, console.HubRead, console.HubOperate}, c.access) {
		env.errorf("%s must be none, read or operate, got %q", env.Label("HUB_ACCESS"), c.access)
	}
	switch {
	case c.accept && c.name != "":
		env.errorf("a site cannot also be a hub: set either %s or %s", env.labelBeside("HUB", "SITE"), env.Label("ACCEPT_SITES"))
	case c.accept:
		env.requiredBy("GRPC_ADDR", "ACCEPT_SITES")
	case c.schedules != "":
		env.errorf("%s requires %s", env.Label("SITE_SCHEDULES"), env.labelBeside("ACCEPT_SITES", "SITE_SCHEDULES"))
	case c.token == "":
		env.requiredBy("WORKER_TOKEN", "HUB")
	}

	if c.schedules != "" {
		if info, err := os.Stat(c.schedules); err == nil && !info.IsDir() {
			env.errorf("%s must be a directory with NAME.yaml or default.yaml, but %q is a file", env.Label("SITE_SCHEDULES"), c.schedules)
		}
	}
	return c
}

// siteOptions attaches the node to its hub, if it has one, with the node's own labels.
func (c *Config) siteOptions() ([]scheduler.Option, error) {
	if c.site.name == "" {
		return nil, nil
	}
	dial, err := c.grpc.dialOptions()
	if err != nil {
		return nil, err
	}

	var labels []scheduler.Option
	for name, value := range c.capacity.labels {
		if name != "site" {
			labels = append(labels, scheduler.WithLabel(name, value))
		}
	}
	hub := remote.Config{Addresses: c.site.hub, Name: c.site.name, Token: c.site.token, Dial: dial}
	return []scheduler.Option{remote.WithHub(hub, labels...)}, nil
}

// dialOptions returns the options with which a worker or site connects to nodes.
func (c *grpcConfig) dialOptions() ([]grpc.DialOption, error) {
	if c.caFile == "" {
		return nil, nil
	}
	creds, err := loadCAFile(c.caFile)
	if err != nil {
		return nil, fmt.Errorf("GRPC_TLS_CA: %w", err)
	}
	return []grpc.DialOption{grpc.WithTransportCredentials(creds)}, nil
}
