package archtest

import (
	"slices"
	"strings"
)

// An ImportPolicy defines the allowed imports. Paths are relative to the module:
// "." is the root, and "x/..." matches x and its subpackages.
type ImportPolicy struct {
	Module         string
	Rows           []ImportRule
	Everyone       []string // may be imported by every package that is not pure
	Homes          []ModuleImportRule
	RootNeverLinks []string // directly or transitively; "./x" is relative to the module
}

// An ImportRule lists what a package, or a tree of packages, may import.
type ImportRule struct {
	Path string
	May  []string // our packages that it may import
	Pure bool     // no I/O, clocks or goroutines; see [CheckPure]
	But  []string // exceptions to purity
}

// A ModuleImportRule is an external module that only the packages in In may import.
type ModuleImportRule struct {
	Module string
	In     []string
	Why    string
}

// Escapement is this module's import policy. Justify any newly allowed import in
// its commit message.
var Escapement = ImportPolicy{
	Module: "github.com/escapement-go/scheduler",

	Rows: []ImportRule{
		// The public API.
		{Path: ".", May: []string{
			"internal/backup", "internal/backup/crypt", "internal/erasure", "internal/runchange", "internal/node/...", "internal/workflow", "internal/workflow/retryplan", "internal/bridge", "internal/schedule/reconcile", "internal/schedule/forecast", "internal/schedule/ledger", "cluster", "worker", "internal/dispatch", "engine/cron", "store", "internal/telemetry",
			"internal/schedule/trigger", "internal/schedule/schedfile", "internal/schedule/triggereval", "internal/schedule/icalendar", "internal/fastjson", "internal/jsonerr", "internal/trailer", "internal/runlog", "internal/runspec", "internal/site/sitestatus", "internal/chainid", "internal/typederr", "internal/workerbridge",
			"internal/breakage", "internal/inputfields", "internal/workflowcheck", "internal/detach",
		}},

		// The node wires the components together.
		{Path: "internal/node", May: []string{
			"internal/objective",
			"internal/certs", "internal/storebridge/...",
			"internal/node/...", "internal/runspec", "internal/site/forward", "internal/site/sitestatus", "cluster", "worker", "internal/dispatch", "engine/cron", "store", "store/boltstore",
			"internal/session", "internal/telemetry", "internal/schedule/trigger", "internal/schedule/triggereval", "internal/memlimit", "internal/postmortem", "internal/stall", "internal/workerbridge",
			"internal/backup", "internal/backup/crypt", "internal/schedule/forecast", "internal/runlog", "internal/backup/archive", "internal/backup/replay",
		}},

		// Its parts never import it, and the two kinds of operations do not import each other.
		{Path: "internal/node/nodeerr", May: []string{"cluster", "dag", "store", "store/boltstore"}},
		{Path: "internal/node/replica", May: []string{
			"internal/node/nodeerr", "cluster", "store", "worker", "internal/backup/parts", "internal/detach", "internal/dispatch", "internal/runcount", "internal/runspec", "internal/suggest",
		}},
		{Path: "internal/node/failing", May: []string{"cluster", "store", "internal/node/replica", "internal/storebridge/..."}},
		{Path: "internal/node/upcoming", May: []string{"store", "internal/dispatch"}},
		{Path: "internal/node/workflowops", May: []string{
			"internal/node/nodeerr", "internal/node/replica", "cluster", "store", "worker", "internal/runspec", "internal/workflow", "internal/workflow/retryplan",
			"internal/telemetry",
		}},
		{Path: "internal/node/storageops", May: []string{
			"internal/standby/socket", "internal/postmortem",
			"internal/node/nodeerr", "internal/node/replica", "cluster", "cluster/seglog", "store", "store/boltstore", "store/memstore",
			"internal/backup", "internal/backup/archive", "internal/backup/crypt", "internal/schedtable", "internal/storebridge/...", "internal/throttle",
		}},

		{Path: "internal/runchange", May: []string{"store", "internal/node", "internal/node/nodeerr", "internal/runspec", "internal/storebridge/..."}},
		{Path: "internal/erasure", May: []string{"store", "internal/node", "internal/node/replica", "internal/runspec", "internal/schedule/reconcile"}},

		// Gives other public packages access to the root's internals.
		{Path: "internal/bridge", May: []string{"engine/cron", "internal/site/sitestatus", "internal/dispatch", "internal/schedule/reconcile", "internal/backup", "internal/backup/crypt", "internal/node", "internal/node/replica", "internal/node/workflowops", "cluster", "store", "worker"}},

		// The handler side of workflows, shared by nodes and remote workers.
		{Path: "internal/workflow", May: []string{"internal/stackdump", "internal/telemetry", "internal/workflow/retryplan", "internal/spawn", "cluster", "store", "worker", "internal/runspec", "internal/typederr", "internal/workerbridge", "internal/storebridge/...", "internal/jsonerr", "internal/breakage"}},
		{Path: "internal/workflowcheck", May: []string{"engine/cron", "store", "worker", "internal/breakage", "internal/node", "internal/runspec", "internal/workflow", "internal/fastjson", "internal/inputfields", "internal/jsonerr", "internal/trailer", "internal/typederr"}},

		// Pure cores.
		{Path: "engine", Pure: true},
		// cron caches immutable time zones in a sync.Map.
		{Path: "engine/cron", Pure: true, But: []string{"sync"}, May: []string{"internal/message", "internal/suggest"}},
		{Path: "dag", Pure: true},
		{Path: "internal/message", Pure: true},
		{Path: "internal/lintgroup", Pure: true},
		{Path: "internal/chainid", Pure: true},
		{Path: "internal/auditfilter", Pure: true},
		{Path: "internal/health", Pure: true, May: []string{"internal/message"}},
		{Path: "internal/format", Pure: true},
		{Path: "internal/edition", Pure: true},
		{Path: "internal/quota", Pure: true},
		{Path: "internal/threshold", Pure: true},
		{Path: "internal/storebridge", Pure: true, May: []string{"internal/objective", "internal/schedtable"}},
		{Path: "internal/storebridge/storeops", Pure: true, May: []string{"store", "internal/storebridge"}},
		{Path: "internal/schedtable", May: []string{"internal/threshold"}},
		{Path: "internal/objective", Pure: true, May: []string{"internal/threshold"}},
		{Path: "internal/attention", May: []string{"internal/schedtable"}},
		{Path: "store", Pure: true, May: []string{"internal/jsonsearch", "internal/objective", "dag", "internal/attention", "internal/schedtable", "internal/auditfilter", "internal/chainid", "internal/closed", "internal/format", "internal/quota", "internal/storebridge", "internal/threshold"}},
		{Path: "internal/runspec", Pure: true, May: []string{"internal/objective", "store", "internal/storebridge/..."}},
		{Path: "internal/workflow/retryplan", Pure: true, May: []string{"store"}},
		{Path: "internal/suggest", Pure: true},
		{Path: "internal/setting", Pure: true},
		{Path: "internal/version"},
		{Path: "internal/jsonsearch", Pure: true},
		{Path: "internal/textparse", Pure: true},
		{Path: "internal/httpbind"},
		{Path: "internal/inputlimit", May: []string{"store"}},

		// Components.
		{Path: "internal/runcount", May: []string{"store"}},
		{Path: "store/boltstore", May: []string{"store", "internal/runcount", "internal/backup/parts", "internal/schedtable", "internal/storebridge/..."}},
		{Path: "store/memstore", May: []string{"store", "store/frames"}},
		{Path: "store/frames", May: []string{"store"}},
		{Path: "store/storetest", May: []string{"internal/format", "internal/test/thorough", "store"}},
		{Path: "cluster", May: []string{"store", "cluster/seglog", "internal/storebridge/...", "internal/telemetry", "internal/throttle"}},
		{Path: "cluster/seglog", May: []string{"internal/storebridge"}},
		{Path: "internal/typederr", May: []string{"store"}},
		{Path: "internal/workerbridge", May: []string{"store"}},
		{Path: "worker", May: []string{"store", "internal/stackdump", "internal/jsonerr", "internal/postmortem", "internal/typederr", "internal/workerbridge", "internal/runlog", "internal/telemetry"}},
		{Path: "internal/dispatch", May: []string{"store", "internal/storebridge/...", "internal/format", "engine", "internal/runspec", "internal/telemetry"}},
		{Path: "internal/backup", May: []string{"cluster", "store", "store/boltstore", "store/frames", "internal/backup/archive", "internal/backup/crypt", "internal/backup/parts", "internal/runspec", "internal/throttle"}},
		{Path: "internal/backup/archive", May: []string{"store", "store/frames", "internal/backup/crypt", "internal/storebridge/..."}},
		{Path: "internal/backup/crypt"},
		{Path: "internal/backup/parts", May: []string{"store"}},
		{Path: "internal/throttle"},
		{Path: "internal/backup/replay", May: []string{"store", "internal/dispatch", "internal/storebridge/..."}},
		{Path: "internal/runlog", May: []string{"store", "internal/fastjson"}},
		{Path: "internal/site/forward"},
		{Path: "internal/site/sitestatus", May: []string{"store"}},
		{Path: "internal/site", May: []string{
			"internal/site/sitestatus", "internal/schedule/reconcile", "internal/schedule/schedfile", "internal/settle", "internal/workflow/retryplan",
			"store", "worker", "internal/node", "internal/node/nodeerr", "internal/node/replica", "internal/runlog", "internal/runspec", "internal/session", "internal/workflow",
		}},
		{Path: "internal/session", May: []string{"store", "worker", "internal/dispatch"}},

		// Schedules.
		{Path: "internal/schedule/trigger", May: []string{"store", "engine/cron", "internal/schedule/icalendar"}},
		{Path: "internal/schedule/icalendar"},

		{Path: "internal/schedule/ledger", Pure: true, May: []string{"internal/message", "store", "internal/schedule/trigger"}},

		{Path: "internal/schedule/forecast", Pure: true, May: []string{"internal/threshold", "internal/health", "internal/message", "store", "engine/cron", "internal/schedule/trigger"}},

		{Path: "internal/schedule/triggereval", May: []string{"internal/stackdump", "store", "engine/cron", "worker", "internal/dispatch", "internal/schedule/trigger"}},

		{Path: "internal/schedule/schedfile", May: []string{"internal/inputlimit", "internal/schedule/yamlblank", "internal/runspec", "internal/schedule/yamllimit", "internal/suggest", "internal/textparse"}},
		{Path: "internal/schedule/yamllimit"},
		{Path: "internal/schedule/reconcile", May: []string{
			"internal/storebridge/...",
			"store", "engine/cron", "cluster", "internal/node", "internal/node/failing", "internal/node/nodeerr", "internal/schedule/triggereval", "internal/dispatch", "internal/schedule/forecast", "internal/schedule/ledger",
			"internal/schedule/schedfile", "internal/schedule/trigger", "internal/schedule/icalendar", "internal/runspec", "dag", "internal/settle", "internal/node/replica", "internal/jsonerr",
			"worker", "internal/breakage", "internal/inputfields", "internal/inputlimit", "internal/threshold",
		}},

		// Shared utilities.
		{Path: "internal/disk"},
		{Path: "internal/dirlock"},
		{Path: "internal/detach", Pure: true, May: []string{"store"}},
		{Path: "internal/fastjson"},
		{Path: "internal/payload", May: []string{"internal/fastjson", "internal/inputfields"}},
		{Path: "internal/usage", May: []string{"store", "internal/storebridge/...", "internal/suggest"}},
		{Path: "internal/jsonerr"},
		{Path: "internal/inputfields", May: []string{"store"}},
		{Path: "internal/breakage", May: []string{"engine/cron"}},
		{Path: "internal/trailer"},
		{Path: "internal/chansync"},
		{Path: "internal/load", May: []string{"internal/memlimit"}},
		{Path: "internal/clock"},
		{Path: "internal/timeskip"},
		{Path: "internal/sandbox"},
		{Path: "internal/closed", Pure: true},
		{Path: "internal/invariant"},
		{Path: "internal/memlimit"},
		{Path: "internal/stackdump"},
		{Path: "internal/spawn", May: []string{"internal/stackdump"}},
		{Path: "internal/postmortem", May: []string{"store", "internal/stackdump", "internal/memlimit"}},
		{Path: "internal/stall"},
		{Path: "internal/dial"},
		{Path: "internal/certs"},
		{Path: "internal/telemetry", May: []string{"store"}},

		// Optional packages, never linked by the root.
		{Path: "cluster/boltlog", May: []string{"cluster", "internal/storebridge"}},
		{Path: "internal/standby", May: []string{
			".", "cluster", "store", "internal/bridge", "internal/node/...", "internal/runspec", "internal/schedule/reconcile", "internal/telemetry",
		}},
		{Path: "internal/standby/socket"},
		{Path: "worker/remote", May: []string{
			"cluster", "internal/standby/...",
			".", "console", "worker", "store", "internal/bridge", "internal/node", "internal/node/nodeerr", "internal/node/workflowops", "internal/workflow", "internal/runlog", "internal/session", "internal/notify", "internal/site", "internal/site/forward", "internal/site/sitestatus", "internal/runspec", "internal/postmortem", "internal/stall", "internal/telemetry", "internal/typederr", "worker/remote/remotepb",
			"internal/inputlimit",
			"internal/schedule/reconcile", "internal/schedule/schedfile", "internal/schedule/trigger", "internal/textparse", "internal/threshold", "internal/trailer", "internal/workerbridge",
		}},
		{Path: "worker/remote/remotepb/..."},
		{Path: "worker/exec", May: []string{".", "store", "worker", "internal/bridge", "internal/runlog", "internal/workerbridge"}},
		// A test in the ai module checks these rows.
		{Path: "ai", May: []string{".", "console", "engine/cron", "records", "ai/stat", "ai/internal/cpubudget", "ai/internal/httpbind", "ai/internal/lintgroup", "ai/internal/overflow", "ai/internal/secret"}}, // never the root's internal packages
		{Path: "ai/internal/...", May: []string{"ai/internal/textparse"}},
		{Path: "ai/stat", Pure: true},
		{Path: "ai/openai", May: []string{"ai", "ai/internal/overflow"}},
		{Path: "ai/mcp", May: []string{".", "ai"}},
		{Path: "ai/cmd/escapement-advisor", May: []string{".", "service", "ai", "ai/mcp", "ai/openai"}},
		{Path: "ai/examples/...", May: []string{".", "ai", "ai/openai", "examples/demo/shop"}},
		{Path: "ai/bench/...", May: []string{".", "ai"}},
		{Path: "internal/notify", May: []string{"records"}},
		{Path: "internal/notify/mail", May: []string{"internal/notify"}},
		{Path: "internal/notify/webhook", May: []string{"internal/notify"}},
		{Path: "internal/taskinfo", May: []string{"store"}},
		{Path: "internal/alerting", May: []string{"internal/objective", "internal/notify/webhook", ".", "records", "store", "internal/bridge", "internal/dispatch", "internal/node", "internal/node/failing", "internal/node/replica", "internal/notify", "internal/site/sitestatus", "internal/storebridge/..."}},
		{Path: "console", May: []string{"internal/jsonsearch", "internal/alerting", "internal/notify/webhook", "internal/runchange", "internal/dispatch", "internal/storebridge/...", "internal/lintgroup", "internal/site/sitestatus", "internal/suggest", ".", "internal/notify", "internal/site/forward", "engine/cron", "dag", "records", "store", "internal/node", "internal/node/failing", "internal/node/replica", "internal/node/workflowops", "internal/bridge", "internal/httpbind", "internal/inputlimit", "internal/runspec", "internal/schedule/reconcile", "internal/schedule/schedfile", "internal/typederr", "internal/telemetry"}},
		{Path: "schedulertest", May: []string{".", "store", "internal/stackdump", "worker", "internal/node", "internal/workerbridge", "internal/bridge", "internal/node/workflowops", "internal/schedule/reconcile", "internal/workflow"}},
		{Path: "outbox", May: []string{".", "store", "worker", "internal/bridge", "internal/node", "internal/telemetry"}},
		{Path: "recovery", May: []string{
			"cluster", "cluster/boltlog", "store", "store/boltstore", "internal/backup", "internal/node/nodeerr", "internal/node/storageops", "internal/runspec",
			"internal/backup/archive", "internal/backup/crypt", "internal/backup/crypt/agecipher", "internal/backup/objstore", "internal/backup/s3",
		}},
		{Path: "offsite", May: []string{".", "internal/bridge", "internal/backup", "internal/backup/objstore", "internal/backup/s3"}},
		{Path: "encryption", May: []string{".", "internal/bridge", "internal/backup/crypt/agecipher"}},
		{Path: "internal/backup/crypt/agecipher", May: []string{"store", "internal/backup/crypt"}},
		{Path: "internal/backup/objstore", May: []string{"internal/backup/crypt", "cluster", "store", "store/boltstore", "internal/backup", "internal/backup/archive", "internal/backup/parts"}},
		{Path: "internal/backup/s3", May: []string{"store", "internal/backup/objstore"}},
		{Path: "records", May: []string{".", "store", "internal/bridge", "internal/node", "internal/node/nodeerr"}},
		{Path: "docs/...", May: []string{".", "cluster", "console", "schedulertest", "worker/exec", "worker/remote"}},
		{Path: "examples/...", May: []string{
			".", "offsite", "cluster", "worker", "worker/remote", "worker/exec", "console", "schedulertest",
			"engine/cron", "dag", "store", "examples/demo/shop", "service",
		}},

		// The command-line tool.
		{Path: "cmd/escapement", May: []string{"internal/cli", "internal/cli/process"}},
		{Path: "service", May: []string{".", "console", "internal/cli/cmdline", "internal/cli/serve", "internal/cli/process", "internal/service"}},
		{Path: "internal/cli/process", May: []string{"internal/cli/cmdline", "internal/postmortem"}},
		{Path: "internal/cli/exit", May: []string{"."}},
		{Path: "internal/cli/cmdline", May: []string{".", "internal/cli/exit", "internal/textparse"}},
		{Path: "internal/cli/serve", May: []string{ // not recovery, which links raft-boltdb
			".", "internal/bridge", "internal/cli/cmdline", "internal/cli/exit", "internal/commandfile", "internal/reload", "internal/service",
			"internal/otlp", "internal/notify", "internal/notify/mail", "internal/postmortem",
		}},
		{Path: "internal/cli", May: []string{
			".", "console", "recovery", "engine/cron", "internal/bridge", "internal/textparse", "internal/schedule/importer", "internal/schedule/reconcile",
			"internal/commandfile", "internal/lintgroup", "internal/reload", "internal/runspec",
			"internal/cli/cmdline", "internal/cli/exit", "internal/cli/serve",
		}},
		{Path: "internal/schedule/importer", May: []string{"engine/cron", "internal/commandfile", "internal/schedule/schedfile", "internal/schedule/yamllimit"}},
		{Path: "internal/reload", May: []string{"store", ".", "internal/bridge", "internal/commandfile", "internal/node", "internal/settle"}},
		{Path: "internal/settle"},
		{Path: "internal/secret"},
		{Path: "internal/redact"},
		{Path: "internal/queuespec", May: []string{"internal/suggest"}},
		{Path: "internal/schedule/yamlblank"},
		{Path: "internal/commandfile", May: []string{"internal/runspec", "internal/schedule/schedfile", ".", "internal/bridge", "worker/exec", "internal/schedule/yamlblank", "internal/schedule/yamllimit"}},
		{Path: "internal/otlp", May: []string{".", "worker", "internal/runlog", "internal/telemetry", "internal/workerbridge"}},
		{Path: "internal/service", May: []string{".", "internal/certs", "internal/otlp", "internal/bridge", "cluster", "console", "offsite", "encryption", "worker/remote"}},

		// Test support.
		{Path: "internal/test/archtest"},
		{Path: "internal/test/thorough"},
		{Path: "internal/test/stress", May: []string{"internal/test/thorough"}},
		{Path: "internal/test/typecheck"},
		{Path: "internal/test/bolttest", May: []string{"cluster", "cluster/boltlog"}},
		{Path: "internal/test/golden"},
		{Path: "internal/test/prereq"},
		{Path: "internal/test/migration", May: []string{"."}},
		{Path: "internal/test/s3test", May: []string{"internal/test/harness", "internal/test/prereq", "internal/test/thorough"}},
		{Path: "internal/test/smtptest", May: []string{"internal/test/prereq"}},
		{Path: "internal/test/releasedata"},
		{Path: "internal/test/soak"},
		{Path: "internal/test/conformance"},
		{Path: "internal/test/testmain", May: []string{"internal/test/thorough"}},
		{Path: "internal/test/apitest/...", May: []string{
			".", "cluster", "cluster/boltlog", "worker", "dag", "engine/cron", "store", "internal/test/apitest", "internal/bridge", "internal/node/replica",
			"internal/test/harness", "internal/test/prereq", "internal/runlog", "internal/test/sim", "internal/test/apitest/remotetest", "schedulertest", "worker/remote", "console", "records",
		}},
		{Path: "internal/test/apitarget", May: []string{".", "console"}}, // must not link offsite or worker/exec, which reach other hosts
		{Path: "internal/test/crashtest", May: []string{"."}},
		{Path: "internal/test/simnet"},
		{Path: "internal/test/sim", May: []string{
			"internal/test/simnet",
			".", "cluster", "cluster/seglog", "worker", "internal/dispatch", "engine", "engine/cron", "dag", "store",
			"store/boltstore", "store/memstore", "internal/telemetry",
		}},
		{Path: "internal/test/harness", May: []string{
			".", "cluster", "cluster/seglog", "worker", "worker/remote", "worker/exec", "internal/dispatch", "engine",
			"engine/cron", "dag", "store", "store/boltstore", "store/memstore", "internal/telemetry",
			"internal/test/crashtest",
		}},
	},

	Everyone: []string{"internal/setting", "internal/payload", "internal/usage", "internal/timeskip", "internal/sandbox", "internal/attention", "internal/version", "internal/quota", "internal/queuespec", "internal/secret", "internal/redact", "internal/load", "internal/auditfilter", "internal/health", "internal/invariant", "internal/format", "internal/edition", "internal/threshold", "internal/textparse", "internal/chansync", "internal/clock", "internal/closed", "internal/dial", "internal/dirlock", "internal/disk", "internal/message", "internal/taskinfo"},

	Homes: []ModuleImportRule{
		{"github.com/hashicorp/raft", []string{"cluster", "cluster/seglog", "cluster/boltlog", "internal/test/sim"}, "Raft is confined to cluster and the simulator"},
		{"github.com/hashicorp/raft-boltdb", []string{"cluster/boltlog"}, "confined to cluster/boltlog"},
		{"go.etcd.io/bbolt", []string{"store/boltstore", "cluster/boltlog", "internal/runlog"}, "confined to the storage packages"},
		{"go.yaml.in/yaml/v3", []string{"internal/schedule/schedfile", "internal/schedule/importer", "internal/schedule/yamlblank", "internal/schedule/yamllimit", "internal/commandfile"}, "confined to the file parsers"},
		{"mvdan.cc/sh/v3", []string{"internal/schedule/importer"}, "parses the commands of crontabs"},
		{"github.com/spf13", []string{"internal/cli/..."}, "confined to the command-line tool"},
		{"github.com/emersion/go-ical", []string{"internal/schedule/icalendar"}, "confined to the iCalendar reader"},
		{"github.com/teambition/rrule-go", []string{"internal/schedule/icalendar"}, "confined to the iCalendar reader"},
		{"google.golang.org/grpc", []string{"worker/remote/...", "examples/...", "internal/service", "internal/test/apitest/remotetest"}, "confined to worker/remote"},
		{"google.golang.org/protobuf", []string{"worker/remote/..."}, "confined to worker/remote"},
		{"github.com/minio/minio-go", []string{"internal/backup/s3", "offsite", "recovery", "internal/test/s3test"}, "confined to off-site backups"},
		{"github.com/klauspost/compress", []string{"internal/backup/objstore", "store/boltstore"}, "confined to off-site backups and history files"},
		{"filippo.io/age", []string{"internal/backup/crypt/agecipher"}, "confined to backup encryption"},
		{"github.com/wneessen/go-mail", []string{"internal/notify/mail"}, "confined to the mail sender"},
		{"github.com/emersion/go-smtp", []string{"internal/test/smtptest"}, "for tests"},
		{"github.com/emersion/go-sasl", []string{"internal/test/smtptest"}, "for tests"},
		{"code.dny.dev/ssrf", []string{"worker/exec"}, "confined to worker/exec"},
		{"github.com/openai/openai-go", []string{"ai/openai", "ai/examples/agent"}, "confined to ai/openai"},
		{"github.com/modelcontextprotocol/go-sdk", []string{"ai/mcp"}, "confined to ai/mcp"},
		// Raft itself links both template packages, through its codec and net/rpc, so the root's dependencies cannot
		// be free of them; our own code can.
		{"html/template", []string{"console"}, "confined to console"},
		{"text/template", []string{"console"}, "confined to console"},
		{"go.opentelemetry.io/otel/sdk", []string{"examples/...", "internal/service", "internal/otlp"}, "library code may import only the OpenTelemetry API; the application supplies the SDK"},
		{"testing", testKits, "library code must not link package testing into its users' programs"},
		{"github.com/anishathalye/porcupine", []string{"internal/test/sim"}, "the linearizability checker is confined to the simulator"},
		{"github.com/google/go-cmp", testKits, "for tests"},
		{"go.uber.org/goleak", testKits, "for tests"},
		{"github.com/robfig/cron", nil, "only for tests and benchmarks"},
	},

	RootNeverLinks: []string{
		"google.golang.org/grpc", "google.golang.org/protobuf", "github.com/openai/openai-go",
		"github.com/modelcontextprotocol/go-sdk", "go.opentelemetry.io/otel/sdk",
		"github.com/hashicorp/raft-boltdb", "github.com/boltdb/bolt", "github.com/minio/minio-go", "filippo.io/age",
		"github.com/klauspost/compress/zstd", "github.com/klauspost/compress/s2",
		"./cluster/boltlog", "./worker/remote", "./worker/exec", "./ai", "./console", "./records", "./outbox", "./schedulertest", "./internal/test/sim", "./internal/test/harness",
	},
}

var testKits = []string{"internal/test/s3test", "internal/test/smtptest", "internal/test/testmain", "internal/test/golden", "internal/test/apitest/...", "store/storetest", "schedulertest", "internal/test/sim", "internal/test/harness"}

func (t ImportPolicy) rel(path string) (rel string, ours bool) {
	if path == t.Module {
		return ".", true
	}
	return strings.CutPrefix(path, t.Module+"/")
}

// row returns a package's import rule, preferring an exact match to a wildcard.
func (t ImportPolicy) row(rel string) (ImportRule, bool) {
	var tree ImportRule
	var ok bool
	for _, r := range t.Rows {
		if r.Path == rel {
			return r, true
		}
		if !ok && match(r.Path, rel) {
			tree, ok = r, true
		}
	}
	return tree, ok
}

func match(pattern, rel string) bool {
	tree, ok := strings.CutSuffix(pattern, "/...")
	return pattern == rel || ok && (rel == tree || strings.HasPrefix(rel, tree+"/"))
}

func matchAny(patterns []string, rel string) bool {
	return slices.ContainsFunc(patterns, func(p string) bool { return match(p, rel) })
}
