package service

import "strings"

// A Variable describes an environment variable that [LoadConfig] reads.
type Variable struct {
	Name  string // without [Prefix]
	Usage string // a word in backquotes names the value; a Boolean has none
}

// Flag returns the name of the variable's flag, without the leading dashes.
func (v Variable) Flag() string { return strings.ToLower(strings.ReplaceAll(v.Name, "_", "-")) }

// Variables lists the settings that may also be flags. It omits credentials, since any
// user can read the arguments of a process.
var Variables = []Variable{
	{"MODE", "`role` of this process: node (default) or worker"},
	{"EDITION", "`year` of the edition, a set of safer defaults: 2027 (default none)"},
	{"HTTP_ADDR", "listen `address` of the console, metrics and probes (default localhost:8080)"},
	{"DATA_DIR", "data `directory` (default data)"},
	{"SCHEDULES", "schedule `file`, or a directory of them; changes are reloaded"},
	{"TASKS", "`names` of tasks that may be enqueued before any worker has connected"},
	{"CONCURRENCY", "`number` of runs that this process executes at once (default 32, plus each max_running)"},
	{"WORKER_LABELS", "`labels` of this process, each as name=value, for commands with requires"},
	{"WORKER_RESOURCES", "`resources` of this process, each as name=amount, for commands with uses"},
	{"MAX_PAYLOAD", "limit in `bytes` of a run's input or result, up to 1048576 (default 262144)"},
	{"WITHOUT_OVERTAKING", "do not let urgent runs overtake a backlog; set it on every node"},
	{"DRAIN_TIMEOUT", "`time` that running tasks get at shutdown (default 5s)"},
	{"GENERATION", "release `number`, for rolling deploys (default 1)"},
	{"RETENTION", "`time` for which finished runs are kept (default 168h)"},
	{"RETENTION_FAILED", "`time` for which unsuccessful runs are kept instead"},
	{"LOG_LEVEL", "log `level`: debug, info (default), warn or error"},
	{"OTEL", "export traces, metrics and logs over OTLP, as set by the OTEL_* variables"},
	{"OTEL_RUN_LOGS", "with --otel, also export the logs and output of runs"},
	{"STANDBY", "start while another process owns the data directory, and take over when it exits"},
	{"NODE_ID", "permanent `ID` of this node (default generated)"},
	{"CONSOLE_ALLOW_LOCAL", "without credentials, serve the console to local clients; for development"},
	{"CONSOLE_ALLOW_BACKUP", "let console users download backups"},
	{"CONSOLE_ALLOW_DELETE", "let console users delete finished runs and purge their data"},
	{"CONSOLE_ALLOW_RESOLVE", "let console users record the result of a failed run"},
	{"CONSOLE_URL", "`URL` of the console, for links in notifications"},
	{"WEBHOOK_FORMAT", "`format` for WEBHOOK_URL: json (default), slack, alertmanager, pagerduty, feishu or dingtalk"},
	{"WEBHOOK_OMIT_OUTPUT", "keep a failed job's command, output and error out of webhooks"},
	{"CLUSTER_ADDR", "Raft listen `address`; without it, this is a single node"},
	{"CLUSTER_ADVERTISE", "Raft `address` that peers dial"},
	{"CLUSTER_PEERS", "initial `members`, each as id=host:port"},
	{"CLUSTER_JOIN", "`addresses` of a cluster to join"},
	{"CLUSTER_OBSERVER", "join as a non-voter that executes no runs"},
	{"CLUSTER_HANDOVER", "hand a single node's data over to its replacement"},
	{"STATEFULSET", "`name` of the Kubernetes StatefulSet whose pods are the cluster's nodes"},
	{"GRPC_ADDR", "listen `address` for workers; needs WORKER_TOKEN"},
	{"NODES", "`addresses` that a worker connects to"},
	{"PATIENCE", "`time` for which a disconnected worker keeps its runs, from 10s to 24h (default 10s, or 2m for runs that cannot be repeated)"},
	{"WORKER_DIR", "`directory` in which a worker keeps its name and undelivered results across a restart"},
	{"HUB", "`addresses` of the hub that this node's cluster attaches to as a site"},
	{"SITE", "`name` of this site at its hub"},
	{"HUB_ACCESS", "`level` of access that the hub's users have to this site: none (default), read or operate"},
	{"ACCEPT_SITES", "be a hub: let sites attach at GRPC_ADDR"},
	{"SITE_SCHEDULES", "`directory` of schedule files for sites: NAME.yaml, or else default.yaml"},
	{"GRPC_TLS_CERT", "PEM `file` with the node's certificate"},
	{"GRPC_TLS_KEY", "PEM `file` with the node's key"},
	{"GRPC_TLS_CA", "PEM `file` with the CA that a worker or site trusts"},
	{"GRPC_ALLOW_SCHEDULES", "let clients and handlers on workers manage undeclared schedules"},
	{"GRPC_INSECURE", "accept workers from other machines without TLS"},
	{"BACKUP_DIR", "`directory` for local backups"},
	{"BACKUP_INTERVAL", "`time` between local backups (default 1h)"},
	{"BACKUP_KEEP", "`number` of local backups to keep (default 48)"},
	{"BACKUP_SELF_CONTAINED", "write each local backup as one file, not incrementally"},
	{"BACKUP_URL", "s3:// `URL` for off-site backups"},
	{"RESTORE_IF_EMPTY", "restore from the backups instead of starting an empty cluster"},
}

// Credentials lists the settings that are read only from the environment.
var Credentials = []Variable{
	{"CONSOLE_PASSWORD", "password of the console"},
	{"CONSOLE_TOKEN", "bearer token of the console and the HTTP API"},
	{"AUTOSCALER_TOKEN", "bearer token of /autoscaler/api/v1/demand"},
	{"WEBHOOK_URL", "URL that receives failures and other alerts"},
	{"WEBHOOK_SIGNING_KEY", "key that signs the requests to that URL"},
	{"WEBHOOK_HEADER", "header of those requests, as Name: value"},
	{"SLACK_WEBHOOK_URL", "Slack incoming webhook that receives the same alerts"},
	{"CLUSTER_SECRET", "secret of at least 16 bytes that all nodes share"},
	{"CLUSTER_ACCEPT_SECRETS", "other secrets to accept during a rotation"},
	{"WORKER_TOKEN", "token that nodes and workers share"},
	{"WORKER_ACCEPT_TOKENS", "other tokens to accept during a rotation"},
	{"HUB_TOKEN", "the hub's WORKER_TOKEN, if this site has a different one"},
	{"BACKUP_KEYS", "keys that encrypt backups"},
}

// These variables are also read without [Prefix]. Never add one: an existing deployment
// may use the name for its jobs.
var (
	strictAliases = []string{
		"AUTOSCALER_TOKEN", "BACKUP_DIR", "BACKUP_INTERVAL", "BACKUP_KEEP", "BACKUP_URL",
		"CLUSTER_ACCEPT_SECRETS", "CLUSTER_ADDR", "CLUSTER_ADVERTISE", "CLUSTER_HANDOVER", "CLUSTER_JOIN",
		"CLUSTER_PEERS", "CLUSTER_SECRET", "COMMANDS", "CONCURRENCY", "CONSOLE_ALLOW_BACKUP",
		"CONSOLE_ALLOW_DELETE", "CONSOLE_PASSWORD", "CONSOLE_TOKEN", "CONSOLE_URL", "DATA_DIR",
		"DRAIN_TIMEOUT", "GENERATION", "GRPC_ADDR", "GRPC_INSECURE", "GRPC_TLS_CA", "GRPC_TLS_CERT",
		"GRPC_TLS_KEY", "HTTP_ADDR", "LOG_LEVEL", "MODE", "NODES", "NODE_ID", "RESTORE_IF_EMPTY",
		"RETENTION", "RETENTION_FAILED", "SCHEDULES", "SLACK_WEBHOOK_URL", "TASKS", "WEBHOOK_URL",
		"WORKER_ACCEPT_TOKENS", "WORKER_TOKEN",
	}

	// Earlier releases left these names to jobs, so an unusable value is only a warning.
	lenientAliases = []string{
		"BACKUP_SELF_CONTAINED", "CONSOLE_ALLOW_RESOLVE", "MAIL_FROM", "MAIL_TO", "MAX_PAYLOAD",
		"SMTP_PASSWORD", "SMTP_URL", "WORKER_LABELS", "WORKER_RESOURCES",
	}
)
