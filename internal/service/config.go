package service

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/internal/edition"
	"github.com/escapement-go/scheduler/internal/otlp"
	"github.com/escapement-go/scheduler/worker/remote"
)

// A Config holds the settings of a service.
type Config struct {
	Worker   bool // it is a stateless worker, not a node
	Edition  edition.Edition
	HTTPAddr string
	LogLevel slog.Level
	Console  console.Config
	OTLP     otlp.Config

	ConsoleURL string // for links in notifications

	env          *Env
	generation   uint64
	concurrency  int
	drainTimeout time.Duration
	capacity     capacityConfig
	grpc         grpcConfig

	// These apply only to workers.
	patience  time.Duration // 0 for the default
	workerDir string

	// The remaining fields apply only to nodes.
	nodeID          string
	standby         bool
	dataDir         string
	autoscalerToken string
	schedules       string
	tasks           []string
	maxPayload      int // 0 for the default
	noOvertaking    bool
	retention       scheduler.Retention
	webhooks        []console.Webhook
	cluster         cluster.Config
	statefulSet     *statefulSetMember // nil unless the node follows one
	backup          backupConfig
	site            siteConfig
}

// grpcConfig configures both ends of the connection between workers and nodes.
type grpcConfig struct {
	addr                      string
	nodes                     []string
	token                     string
	acceptTokens              []string
	certFile, keyFile, caFile string
	insecure                  bool
	allowSchedules            bool
}

type backupConfig struct {
	url           string
	keys          string
	autoRestore   bool
	dir           string
	interval      time.Duration
	keep          int
	selfContained bool
}

// LoadConfig reads the environment and reports all invalid variables together.
func LoadConfig(env *Env) (*Config, error) {
	mode := cmp.Or(env.Get("MODE"), "node")
	cfg := &Config{
		Worker:          mode == "worker",
		Edition:         parseEnv(env, "EDITION", edition.None, parseEdition),
		HTTPAddr:        cmp.Or(env.Get("HTTP_ADDR"), "localhost:8080"),
		LogLevel:        parseEnv(env, "LOG_LEVEL", slog.LevelInfo, parseLevel),
		OTLP:            otlp.Config{Enabled: env.flag("OTEL"), RunLogs: env.flag("OTEL_RUN_LOGS")},
		env:             env,
		generation:      uint64(env.count("GENERATION", 1)),
		concurrency:     env.count("CONCURRENCY", 32),
		drainTimeout:    env.duration("DRAIN_TIMEOUT", 5*time.Second),
		nodeID:          env.Get("NODE_ID"),
		dataDir:         cmp.Or(env.Get("DATA_DIR"), "data"),
		autoscalerToken: env.Get("AUTOSCALER_TOKEN"),
		schedules:       env.Get("SCHEDULES"),
		tasks:           splitList(env.Get("TASKS")),
		maxPayload:      parseEnv(env, "MAX_PAYLOAD", 0, parsePayloadLimit),
		patience:        parseEnv(env, "PATIENCE", 0, parsePatience),
		workerDir:       env.Get("WORKER_DIR"),
		standby:         env.flag("STANDBY"),
		noOvertaking:    env.flag("WITHOUT_OVERTAKING"),
		capacity:        loadCapacity(env),
		retention:       loadRetention(env),
		Console: console.Config{
			Password:     env.Get("CONSOLE_PASSWORD"),
			Token:        env.Get("CONSOLE_TOKEN"),
			AllowLocal:   env.flag("CONSOLE_ALLOW_LOCAL"),
			AllowBackup:  env.flag("CONSOLE_ALLOW_BACKUP"),
			AllowDelete:  env.flag("CONSOLE_ALLOW_DELETE"),
			AllowResolve: env.flag("CONSOLE_ALLOW_RESOLVE"),
		},
		cluster: cluster.Config{
			Bind:          env.Get("CLUSTER_ADDR"),
			Advertise:     env.Get("CLUSTER_ADVERTISE"),
			Peers:         parseEnv(env, "CLUSTER_PEERS", nil, parsePeers),
			Join:          splitList(env.Get("CLUSTER_JOIN")),
			Secret:        env.Get("CLUSTER_SECRET"),
			AcceptSecrets: splitList(env.Get("CLUSTER_ACCEPT_SECRETS")),
			Observer:      env.flag("CLUSTER_OBSERVER"),
			Handover:      env.flag("CLUSTER_HANDOVER"),
		},
		grpc: grpcConfig{
			addr:         env.Get("GRPC_ADDR"),
			nodes:        splitList(env.Get("NODES")),
			token:        env.Get("WORKER_TOKEN"),
			acceptTokens: splitList(env.Get("WORKER_ACCEPT_TOKENS")),
			certFile:     env.Get("GRPC_TLS_CERT"),
			keyFile:      env.Get("GRPC_TLS_KEY"),
			caFile:       env.Get("GRPC_TLS_CA"),
			insecure:     env.flag("GRPC_INSECURE"),

			allowSchedules: env.flag("GRPC_ALLOW_SCHEDULES"),
		},
		backup: backupConfig{
			url:           env.Get("BACKUP_URL"),
			keys:          env.Get("BACKUP_KEYS"), // also read by the command-line tool
			autoRestore:   env.flag("RESTORE_IF_EMPTY"),
			dir:           env.Get("BACKUP_DIR"),
			interval:      env.duration("BACKUP_INTERVAL", time.Hour),
			keep:          env.count("BACKUP_KEEP", 48),
			selfContained: env.flag("BACKUP_SELF_CONTAINED"),
		},
	}

	cfg.ConsoleURL = cmp.Or(env.Get("CONSOLE_URL"), guessConsoleURL(cfg.HTTPAddr))
	cfg.webhooks = loadWebhooks(env, cfg.ConsoleURL)

	switch {
	case mode != "node" && mode != "worker":
		env.errorf("%s must be node or worker, got %q", env.Label("MODE"), mode)
	case mode == "worker" && len(cfg.grpc.nodes) == 0:
		env.errorf("%s=worker requires %s", env.Label("MODE"), env.labelBeside("NODES", "MODE"))
	}
	cfg.statefulSet = loadStatefulSetMember(env, cfg)
	cfg.site = loadSite(env, cfg)
	checkNodeID(env, cfg)
	if cfg.Observer() {
		env.requiredBy("CLUSTER_JOIN", "CLUSTER_OBSERVER")
		cfg.concurrency = scheduler.NoWorkers
		cfg.capacity.fixedSlots = true
	}
	if cfg.standby && !cfg.Worker && cfg.cluster.Bind != "" {
		env.errorf("%s cannot be combined with %s; restart a cluster one node at a time", env.Label("STANDBY"), env.Label("CLUSTER_ADDR"))
	}
	if cfg.OTLP.RunLogs {
		env.requiredBy("OTEL", "OTEL_RUN_LOGS")
	}
	if cfg.cluster.Handover {
		env.requiredBy("CLUSTER_ADDR", "CLUSTER_HANDOVER")
	}
	// Without CLUSTER_ADDR, each node would execute every schedule on its own.
	env.requiredBy("CLUSTER_ADDR", "CLUSTER_PEERS", "CLUSTER_JOIN", "CLUSTER_ADVERTISE")
	env.requiredBy("WORKER_TOKEN", "GRPC_ADDR", "NODES")
	env.requiredBy("GRPC_TLS_CERT", "GRPC_TLS_KEY")
	return cfg, env.Err()
}

// Observer reports whether the process is a node that never votes or executes runs.
func (c *Config) Observer() bool { return c.cluster.Observer && !c.Worker }

// ConsolePath returns the mount path of the console, which ends in a slash.
func (c *Config) ConsolePath() string {
	return strings.TrimSuffix(path.Join("/", c.Console.Path), "/") + "/"
}

// loadRetention returns the default limits of the history, with the configured ages. It
// returns the zero value if neither is set.
func loadRetention(env *Env) scheduler.Retention {
	if env.Get("RETENTION") == "" && env.Get("RETENTION_FAILED") == "" {
		return scheduler.Retention{}
	}
	return scheduler.Retention{
		MaxAge: env.duration("RETENTION", 7*24*time.Hour), FailedMaxAge: env.duration("RETENTION_FAILED", 0),
		MaxRuns: 10_000_000, MaxTicks: 20_000_000, MaxBytes: 8 << 30,
	}
}

// guessConsoleURL returns the URL of a console that listens on addr, or "" if the port
// is not known yet.
func guessConsoleURL(addr string) string {
	host, port, err := net.SplitHostPort(addr)
	if err != nil || port == "0" {
		return ""
	}
	if host == "" || net.ParseIP(host).IsUnspecified() {
		name, _ := os.Hostname() // empty on error
		host = cmp.Or(name, "localhost")
	}
	return "http://" + net.JoinHostPort(host, port) + "/"
}

func parseEdition(text string) (edition.Edition, error) {
	year, _ := strconv.Atoi(text) // 0 is no edition's year
	e, err := edition.Parse(year)
	if err != nil {
		return e, fmt.Errorf("must be one of %v", edition.Known())
	}
	return e, nil
}

// editionOptions returns the option that selects the edition, if there is one.
func (c *Config) editionOptions() []scheduler.Option {
	if c.Edition == edition.None {
		return nil
	}
	return []scheduler.Option{scheduler.WithEdition(int(c.Edition))}
}

// EditionWith returns the edition of a process that also has the options of an application.
func (c *Config) EditionWith(opts ...scheduler.Option) edition.Edition {
	effective, _ := root.Inspect(opts...)
	return cmp.Or(effective.Edition, c.Edition)
}

func parseLevel(text string) (level slog.Level, err error) {
	if level.UnmarshalText([]byte(text)) != nil {
		return 0, errors.New("must be debug, info, warn or error")
	}
	return level, nil
}

func parsePayloadLimit(text string) (int, error) {
	n, err := strconv.Atoi(text)
	if err != nil || n < 0 || n > 1<<20 {
		return 0, errors.New("must be a number of bytes up to 1048576")
	}
	return n, nil
}

func parsePatience(text string) (time.Duration, error) {
	d, err := time.ParseDuration(text)
	if err != nil || d < 10*time.Second || d > remote.MaxPatience {
		return 0, errors.New("must be a duration from 10s to 24h")
	}
	return d, nil
}

// StatePath returns the path of a file in the node's or worker's directory, or "" if the
// worker has none.
func (c *Config) StatePath(name string) string {
	switch {
	case !c.Worker:
		return filepath.Join(c.dataDir, name)
	case c.workerDir != "":
		return filepath.Join(c.workerDir, name)
	}
	return ""
}

// checkNodeID requires a new node to be one of its peers. Otherwise it would store a
// generated ID in its data directory before it fails, and then refuse the right one.
func checkNodeID(env *Env, cfg *Config) {
	var ids []string
	for _, peer := range cfg.cluster.Peers {
		ids = append(ids, peer.ID)
	}
	if cfg.Worker || cfg.statefulSet != nil || len(ids) == 0 || slices.Contains(ids, cfg.nodeID) {
		return
	}
	if cfg.nodeID != "" {
		env.errorf("node %q is not in %s (%s): to add it to the cluster, list it there or use %s instead; otherwise correct NODE_ID (--node-id)",
			cfg.nodeID, env.Label("CLUSTER_PEERS"), strings.Join(ids, ", "), env.labelBeside("CLUSTER_JOIN", "CLUSTER_PEERS"))
		return
	}

	entries, err := os.ReadDir(cfg.dataDir)
	entries = slices.DeleteFunc(entries, func(e os.DirEntry) bool { return e.Name() == "lost+found" })
	if isNew := errors.Is(err, os.ErrNotExist) || err == nil && len(entries) == 0; isNew {
		env.errorf("set NODE_ID (--node-id) to this node's ID in %s, one of %s", env.Label("CLUSTER_PEERS"), strings.Join(ids, ", "))
	}
}

func parsePeers(text string) (peers []cluster.Peer, err error) {
	for _, item := range splitList(text) {
		id, address, ok := strings.Cut(item, "=")
		if !ok {
			return nil, errors.New("must be a comma-separated list of id=host:port")
		}
		peers = append(peers, cluster.Peer{ID: strings.TrimSpace(id), Address: strings.TrimSpace(address)})
	}
	return peers, nil
}
