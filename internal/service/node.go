package service

import (
	"context"
	"errors"
	"net/http"
	"slices"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/encryption"
	"github.com/escapement-go/scheduler/internal/edition"
	"github.com/escapement-go/scheduler/internal/setting"
	"github.com/escapement-go/scheduler/offsite"
	"github.com/escapement-go/scheduler/worker/remote"
)

// runNode runs a scheduler node until ctx is done. The servers start first, so
// that liveness probes pass while the node waits for its peers.
func (app *App) runNode(ctx context.Context, cfg *Config, mux *http.ServeMux, opts []scheduler.Option) error {
	site, err := cfg.siteOptions()
	if err != nil {
		return err
	}
	opts = slices.Concat(opts, site, app.nodeOptions(cfg), app.Handlers, app.Declarations)
	effective, _ := root.Inspect(opts...)
	if effective.Slots == scheduler.NoWorkers && !cfg.Observer() {
		app.warnOfNodeOnlyHandlers()
	}

	web := app.newWebServer(ctx, effective.DrainTimeout)
	defer web.Close() //nolint:errcheck // the process is exiting
	opts = append(opts, scheduler.WithBackground(func(ctx context.Context, _ *scheduler.Scheduler) error {
		<-ctx.Done() // the handlers have drained
		web.drain(ctx)
		return nil
	}))
	if cfg.statefulSet != nil {
		cfg.statefulSet.web = web
		opts = append(opts, cfg.statefulSet.options(ctx, cfg.cluster, app.Logger)...)
	}
	s, err := scheduler.New(opts...)
	if err != nil {
		return setting.Relabel(err, cfg.env)
	}

	mux.Handle("GET /readyz", builtinRoute{s.ReadinessHandler()})
	mux.Handle("GET /livez", builtinRoute{s.LivenessHandler()})
	if app.Name != "escapement" { // the console already shows that name
		cfg.Console.Title = app.Name
	}
	if err := app.Setup(ctx, &Process{Client: s, Mux: mux, Scheduler: s, Console: &cfg.Console, ConsoleURL: cfg.ConsoleURL}); err != nil {
		return err
	}

	if !HasConsoleAccess(&cfg.Console) && root.Node(s).Follows(edition.ExplicitConsoleAccess) {
		return errors.New("the console has no credentials: set CONSOLE_PASSWORD or CONSOLE_TOKEN, or pass --console-allow-local for development")
	}
	if err := mountConsole(mux, cfg.ConsolePath(), console.New(s, cfg.Console)); err != nil {
		return err
	}
	if routes := routesHidingConsole(mux, cfg.ConsolePath()); len(routes) > 0 {
		app.Logger.Warn("routes hide part of the console or its API; move it with Process.Console.Path", keyRoutes, routes)
	}
	if cfg.site.access != console.HubNone { // otherwise a grant by Setup stands
		if err := console.GrantHub(s, cfg.site.access, cfg.Console); err != nil {
			return err
		}
	}
	if cfg.autoscalerToken != "" { // grants access to this route only
		api := console.New(s, console.Config{Path: "/autoscaler", Token: cfg.autoscalerToken, ReadOnly: true})
		mux.Handle("GET /autoscaler/api/v1/demand", builtinRoute{api})
	}

	web.Handler = app.Telemetry.ExtractTrace(holdUntilStarted(mux, s.Ready()))
	endpoints := []serverEndpoint{{cfg.HTTPAddr, web.Serve}}
	if cfg.grpc.addr != "" {
		creds, stopReloading, err := cfg.grpc.serverCredentials(ctx, s)
		if err != nil {
			return err
		}
		defer stopReloading()
		server := newGRPCServer(&cfg.grpc, &cfg.site, s, creds)
		defer server.Stop()
		endpoints = append(endpoints, serverEndpoint{cfg.grpc.addr, server.Serve})
	}

	run := s.Run
	if cfg.statefulSet != nil {
		run = func(ctx context.Context) error { return cfg.statefulSet.run(ctx, s) }
	}
	return app.serveDuring(ctx, run, endpoints...)
}

// HasConsoleAccess reports whether c states who may use the console.
func HasConsoleAccess(c *console.Config) bool {
	return c.Password != "" || c.Token != "" || c.Authorize != nil || c.AllowLocal
}

func (app *App) nodeOptions(cfg *Config) []scheduler.Option {
	opts := []scheduler.Option{scheduler.WithDataDir(cfg.dataDir)}
	if cfg.standby {
		opts = append(opts, remote.WithStandby())
	}
	if cfg.retention != (scheduler.Retention{}) {
		opts = append(opts, scheduler.WithRetention(cfg.retention))
	}
	if cfg.schedules != "" {
		opts = append(opts, scheduler.WithScheduleFile(cfg.schedules))
	}
	if cfg.maxPayload > 0 {
		opts = append(opts, scheduler.WithMaxPayload(cfg.maxPayload))
	}
	if cfg.noOvertaking {
		opts = append(opts, scheduler.WithoutOvertaking())
	}
	if app.Background != nil {
		opts = append(opts, scheduler.WithBackground(func(ctx context.Context, s *scheduler.Scheduler) error {
			if root.Node(s).BecomesOwner(ctx) {
				app.Background(ctx, s)
			}
			return nil
		}))
	}
	if len(cfg.tasks) > 0 {
		opts = append(opts, scheduler.WithTasks(cfg.tasks...))
	}
	if cfg.nodeID != "" {
		opts = append(opts, scheduler.WithNodeID(cfg.nodeID))
	}
	if cfg.cluster.Bind != "" {
		opts = append(opts, scheduler.WithCluster(cfg.cluster))
	}
	if cfg.backup.dir != "" {
		opts = append(opts, scheduler.WithBackups(cfg.backup.dir, cfg.backup.interval, cfg.backup.keep))
	}
	if cfg.backup.selfContained {
		opts = append(opts, scheduler.WithSelfContainedBackups())
	}
	if cfg.backup.url != "" {
		opts = append(opts, offsite.WithBackups(offsite.Config{URL: cfg.backup.url}))
	}
	if cfg.backup.keys != "" {
		opts = append(opts, encryption.WithBackupKeys(cfg.backup.keys))
	}
	if cfg.backup.autoRestore {
		opts = append(opts, scheduler.WithAutoRestore())
	}
	for _, hook := range cfg.webhooks {
		hook.Source = app.Name
		opts = append(opts, console.WithWebhook(hook))
	}
	return opts
}

const (
	grpcStreamWindow  = 4 << 20  // bytes; the largest request
	grpcConnWindow    = 16 << 20 // bytes; the limit of a dynamic window
	grpcStreamWorkers = 16       // further concurrent calls get new goroutines
)

func newGRPCServer(cfg *grpcConfig, sites *siteConfig, s *scheduler.Scheduler, creds credentials.TransportCredentials) *grpc.Server {
	opts := []grpc.ServerOption{
		// Dynamic windows add a bandwidth probe to every request.
		grpc.StaticStreamWindowSize(grpcStreamWindow),
		grpc.StaticConnWindowSize(grpcConnWindow),
		// A reused goroutine does not have to grow its stack again.
		grpc.NumStreamWorkers(grpcStreamWorkers),
	}
	if creds != nil {
		opts = append(opts, grpc.Creds(creds))
	}
	access := []remote.ServerOption{remote.RequireToken(append([]string{cfg.token}, cfg.acceptTokens...)...)}
	if cfg.insecure {
		access = append(access, remote.Insecure())
	}
	if cfg.allowSchedules {
		access = append(access, remote.AllowSchedules())
	}
	if sites.accept {
		access = append(access, remote.AcceptSites(sites.schedules))
	}

	server := grpc.NewServer(opts...)
	remote.Register(server, s, access...)
	return server
}
