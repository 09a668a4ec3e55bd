package main

import (
	"context"
	"database/sql"
	"errors"
	"os"
	"path/filepath"

	_ "github.com/jackc/pgx/v5/stdlib"
	_ "modernc.org/sqlite"

	"github.com/escapement-go/scheduler/outbox"
)

const schema = `
CREATE TABLE IF NOT EXISTS accounts (email TEXT PRIMARY KEY, plan TEXT NOT NULL, joined TEXT NOT NULL);
CREATE TABLE IF NOT EXISTS reports (day TEXT PRIMARY KEY, signups INTEGER NOT NULL)`

// openDatabase opens PostgreSQL at url, or SQLite in dir if url is empty, and creates the tables.
func openDatabase(ctx context.Context, url, dir string) (*sql.DB, *outbox.Box, error) {
	driver, box := "pgx", outbox.New(outbox.Postgres, outbox.Edition(2027))
	if url == "" {
		if err := os.MkdirAll(dir, 0o700); err != nil {
			return nil, nil, err
		}
		driver, box = "sqlite", outbox.New(outbox.SQLite, outbox.Edition(2027))
		url = filepath.Join(dir, "app.db") + "?_pragma=busy_timeout(5000)&_pragma=journal_mode(WAL)&_txlock=immediate"
	}

	db, err := sql.Open(driver, url)
	if err != nil {
		return nil, nil, err
	}
	db.SetMaxOpenConns(10)

	if _, err := db.ExecContext(ctx, schema); err != nil {
		return nil, nil, errors.Join(err, db.Close())
	}
	if err := box.Migrate(ctx, db); err != nil {
		return nil, nil, errors.Join(err, db.Close())
	}
	return db, box, nil
}
