package encryption_test

import (
	"context"
	"log"
	"os"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/encryption"
)

// The variable holds a key from age-keygen, followed by any earlier ones.
func ExampleWithBackupKeys() { //nolint:testableexamples // needs a key
	s, err := scheduler.New(
		scheduler.WithEdition(2027),
		scheduler.WithDataDir("data"),
		scheduler.WithBackups("backups", time.Hour, 48),
		encryption.WithBackupKeys(os.Getenv("ESCAPEMENT_BACKUP_KEYS")),
	)
	if err != nil {
		log.Fatal(err)
	}
	if err := s.Run(context.Background()); err != nil {
		log.Print(err)
	}
}
