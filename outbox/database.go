package outbox

import (
	"context"
	"database/sql"
	"fmt"
	"strconv"
	"strings"
	"time"
)

// A Database selects the SQL dialect.
type Database uint8

// Supported databases.
const (
	_        Database = iota
	Postgres          // 9.5 or later
	MySQL             // MySQL 8.0 or later, MariaDB 10.6 or later; binlog_format ROW or MIXED
	SQLite            // 3.32 or later
)

// schemas holds the DDL. The first table has one row per undelivered call, with
// times in Unix milliseconds on the database's clock:
//
//	id     run ID
//	body   encoded call; a debounced call has timestamps appended
//	due    when a relay may next claim the row; neverDue once retries are exhausted
//	tried  time of the first delivery that may have created the run; 0 if none
//	tries  how many times the scheduler rejected the call
//	reason error message of the last rejection
//
// The second table holds the results of [Once].
//
// PostgreSQL indexes are declared as constraints. CREATE INDEX IF NOT EXISTS locks
// the table even if the index exists, so a starting process would block all writers
// behind the longest open transaction.
var schemas = map[Database][]string{
	Postgres: {
		`CREATE TABLE IF NOT EXISTS {box} (
	id     uuid PRIMARY KEY,
	task   text NOT NULL,
	body   bytea NOT NULL,
	due    bigint NOT NULL DEFAULT 0,
	tried  bigint NOT NULL DEFAULT 0,
	tries  integer NOT NULL DEFAULT 0,
	reason text NOT NULL DEFAULT '',
	UNIQUE (due, id)
)`,
		`CREATE TABLE IF NOT EXISTS {box}_done (
	run    uuid NOT NULL,
	name   text NOT NULL,
	done   bigint NOT NULL,
	result text NOT NULL,
	PRIMARY KEY (run, name),
	UNIQUE (done, run, name)
)`,
	},
	MySQL: {
		`CREATE TABLE IF NOT EXISTS {box} (
	id     char(36) CHARACTER SET ascii COLLATE ascii_bin NOT NULL PRIMARY KEY,
	task   varchar(255) CHARACTER SET utf8mb4 NOT NULL,
	body   longblob NOT NULL,
	due    bigint NOT NULL DEFAULT 0,
	tried  bigint NOT NULL DEFAULT 0,
	tries  integer NOT NULL DEFAULT 0,
	reason varchar(1000) CHARACTER SET utf8mb4 NOT NULL DEFAULT '',
	INDEX {name}_due (due, id)
) ENGINE=InnoDB`,
		`CREATE TABLE IF NOT EXISTS {box}_done (
	run    char(36) CHARACTER SET ascii COLLATE ascii_bin NOT NULL,
	name   varchar(255) CHARACTER SET utf8mb4 COLLATE utf8mb4_bin NOT NULL,
	done   bigint NOT NULL,
	result longtext CHARACTER SET utf8mb4 NOT NULL,
	PRIMARY KEY (run, name),
	INDEX {name}_done_done (done)
) ENGINE=InnoDB`,
	},
	SQLite: {
		`CREATE TABLE IF NOT EXISTS {box} (
	id     text PRIMARY KEY,
	task   text NOT NULL,
	body   blob NOT NULL,
	due    integer NOT NULL DEFAULT 0,
	tried  integer NOT NULL DEFAULT 0,
	tries  integer NOT NULL DEFAULT 0,
	reason text NOT NULL DEFAULT ''
)`,
		`CREATE INDEX IF NOT EXISTS {box}_due ON {name} (due, id)`, // SQLite qualifies the index name, not the table
		`CREATE TABLE IF NOT EXISTS {box}_done (
	run    text NOT NULL,
	name   text NOT NULL,
	done   integer NOT NULL,
	result text NOT NULL,
	PRIMARY KEY (run, name)
)`,
		`CREATE INDEX IF NOT EXISTS {box}_done_done ON {name}_done (done)`,
	},
}

// Schema returns idempotent statements that create the tables, for use in your own
// migrations.
func (b *Box) Schema() string {
	if b.err != nil {
		return "-- " + b.err.Error()
	}
	var text strings.Builder
	for _, statement := range schemas[b.database] {
		text.WriteString(b.expandSQL(statement) + ";\n")
	}
	return text.String()
}

// Migrate creates any missing tables. Several processes may call it concurrently.
func (b *Box) Migrate(ctx context.Context, db *sql.DB) error {
	if b.err != nil {
		return b.err
	}
	for _, statement := range schemas[b.database] {
		_, err := db.ExecContext(ctx, b.expandSQL(statement))
		if err != nil { // PostgreSQL fails if another process is creating the same table
			_, err = db.ExecContext(ctx, b.expandSQL(statement))
		}
		if err != nil {
			return fmt.Errorf("outbox: migrate: %w", err)
		}
	}
	return nil
}

// nowExpr returns SQL for the database's current time in Unix milliseconds.
func (b *Box) nowExpr() string {
	switch b.database {
	case Postgres:
		return "CAST(extract(epoch FROM now()) * 1000 AS bigint)"
	case MySQL:
		return "UNIX_TIMESTAMP() * 1000" // fractional forms use local time, which is ambiguous under DST
	default:
		return strconv.FormatInt(time.Now().UnixMilli(), 10)
	}
}

// expandSQL expands table names and {now}, and converts placeholders to the dialect.
func (b *Box) expandSQL(statement string) string {
	statement = strings.NewReplacer("{box}", b.table, "{name}", b.table[strings.LastIndexByte(b.table, '.')+1:], "{now}", b.nowExpr()).Replace(statement)
	if b.database != Postgres {
		return statement
	}

	var text strings.Builder
	for n := 1; ; n++ {
		before, after, more := strings.Cut(statement, "?")
		text.WriteString(before)
		if !more {
			return text.String()
		}
		text.WriteString("$" + strconv.Itoa(n))
		statement = after
	}
}

func (b *Box) beginClaimTx(ctx context.Context, db *sql.DB) (*sql.Tx, error) {
	opts := &sql.TxOptions{Isolation: sql.LevelReadCommitted} // stricter levels take MySQL gap locks, which block inserts
	if b.database == SQLite {
		opts = nil
	}
	return b.begin(ctx, db, opts)
}

// explainClaimError adds a hint to a failure to claim outbox rows if MySQL uses
// binlog_format=STATEMENT, which forbids InnoDB writes at READ COMMITTED.
func (b *Box) explainClaimError(ctx context.Context, db *sql.DB, err error) error {
	if b.database != MySQL {
		return err
	}
	var unsupported bool
	if db.QueryRowContext(ctx, "SELECT @@log_bin AND @@binlog_format = 'STATEMENT'").Scan(&unsupported) == nil && unsupported {
		return fmt.Errorf("binlog_format must be ROW or MIXED, got STATEMENT: %w", err)
	}
	return err
}

func (b *Box) begin(ctx context.Context, db *sql.DB, opts *sql.TxOptions) (*sql.Tx, error) {
	tx, err := db.BeginTx(ctx, opts)
	if err != nil || b.database != SQLite {
		return tx, err
	}

	// Take SQLite's write lock now: upgrading from a read fails after a concurrent write.
	if _, err = tx.ExecContext(ctx, b.expandSQL("UPDATE {box} SET due = due WHERE id = ''")); err != nil {
		_ = tx.Rollback() // report the original error
		return nil, err
	}
	return tx, nil
}

func (b *Box) lockClause() string {
	if b.database == SQLite {
		return ""
	}
	return " FOR UPDATE SKIP LOCKED"
}

// idCondition returns a SQL IN condition on the outbox rows' IDs. It pads the list
// to a power of two to limit the number of distinct prepared statements.
func idCondition(rows []claimedRow) (condition string, args []any) {
	size := 1
	for size < len(rows) {
		size *= 2
	}
	for i := range size {
		args = append(args, rows[min(i, len(rows)-1)].id)
	}
	return "id IN (" + strings.Repeat(", ?", size)[2:] + ")", args
}
