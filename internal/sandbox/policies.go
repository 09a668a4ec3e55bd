package sandbox

// A Policy is what a test does with an option.
type Policy string

// The policies. Most options are kept anyway if their destination is the test's own.
const (
	Kept       Policy = "kept"
	Redirected Policy = "redirected"
	Dropped    Policy = "dropped"
)

// Policies has a row for each public function that returns a scheduler.Option; a test
// of package archtest fails otherwise. An option that makes the library write
// files or open connections must not be kept. Build it with the bridge's Sandboxed.
var Policies = map[string]Policy{
	"scheduler.WithDataDir": Redirected,
	"scheduler.WithBackups": Redirected,

	"scheduler.WithAutoRestore": Dropped,
	"scheduler.WithCluster":     Dropped,
	"console.WithWebhook":       Dropped,
	"offsite.WithBackups":       Dropped,
	"remote.WithStandby":        Dropped,
	"remote.WithHub":            Dropped,

	// The application's code, which is what the test exercises.
	"scheduler.WithBackground":     Kept,
	"scheduler.WithBatch":          Kept,
	"scheduler.WithCodec":          Kept,
	"scheduler.WithCron":           Kept,
	"scheduler.WithFunc":           Kept,
	"scheduler.WithGraph":          Kept,
	"scheduler.WithHandler":        Kept,
	"scheduler.WithLogger":         Kept,
	"scheduler.WithMeterProvider":  Kept,
	"scheduler.WithMiddleware":     Kept,
	"scheduler.WithOnFailed":       Kept,
	"scheduler.WithOnMissed":       Kept,
	"scheduler.WithOnRecovered":    Kept,
	"scheduler.WithRouter":         Kept,
	"scheduler.WithScheduleSource": Kept,
	"scheduler.WithTracerProvider": Kept,
	"scheduler.WithTrigger":        Kept,
	"scheduler.WithWorkflow":       Kept,
	"exec.WithCommand":             Kept,
	"exec.WithContainer":           Kept,
	"exec.WithHTTP":                Kept,

	// These write only to directories that are redirected.
	"scheduler.WithCrashReports":         Kept,
	"scheduler.WithLog":                  Kept,
	"scheduler.WithSelfContainedBackups": Kept,
	"encryption.WithBackupKeys":          Kept,

	// Settings and declarations.
	"scheduler.WithAcceptedFindings":    Kept,
	"scheduler.WithApp":                 Kept,
	"scheduler.WithCalendar":            Kept,
	"scheduler.WithConcurrency":         Kept,
	"scheduler.WithDiskReserve":         Kept,
	"scheduler.WithDrainTimeout":        Kept,
	"scheduler.WithEdition":             Kept,
	"scheduler.WithLabel":               Kept,
	"scheduler.WithMaxPayload":          Kept,
	"scheduler.WithNodeID":              Kept,
	"scheduler.WithPrune":               Kept,
	"scheduler.WithQueue":               Kept,
	"scheduler.WithResource":            Kept,
	"scheduler.WithRetention":           Kept,
	"scheduler.WithRunCache":            Kept,
	"scheduler.WithSchedule":            Kept,
	"scheduler.WithScheduleFile":        Kept,
	"scheduler.WithStrictInputs":        Kept,
	"scheduler.WithStrictScheduleFiles": Kept,
	"scheduler.WithStrictValues":        Kept,
	"scheduler.WithTasks":               Kept,
	"scheduler.WithoutDataDir":          Kept,
	"scheduler.WithoutOvertaking":       Kept,
	"scheduler.WithTenant":              Kept,
	"scheduler.WithWorkflowCheck":       Kept,
	"scheduler.WithZone":                Kept,
}
