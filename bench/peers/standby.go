package main

import (
	"context"
	"fmt"

	"github.com/jackc/pgx/v5/pgxpool"
)

// startReplicatedPostgres starts a primary whose commits wait until a standby has synced them.
func startReplicatedPostgres(ctx context.Context, dir string) (_ *databaseServer, err error) {
	primary, err := startPostgres(ctx, dir)
	if err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			primary.stop()
		}
	}()

	command, err := postgresCommands(dir, "standby")
	if err != nil {
		return nil, err
	}
	backup := command("pg_basebackup", "--host", dir, "--username=postgres", "--checkpoint=fast", "--write-recovery-conf", "--no-sync")
	if err := prepare(backup); err != nil {
		return nil, err
	}

	pool, err := pgxpool.New(ctx, postgresDSN(dir))
	if err != nil {
		return nil, err
	}
	defer pool.Close()
	for _, statement := range []string{"ALTER SYSTEM SET synchronous_standby_names = '*'", "SELECT pg_reload_conf()"} {
		if _, err := pool.Exec(ctx, statement); err != nil {
			return nil, fmt.Errorf("%s: %w", statement, err)
		}
	}

	primary.standby, err = startServer(ctx, command("postgres", postgresSettings(dir, 5433)...), func() (synchronous bool) {
		const query = "SELECT true FROM pg_stat_replication WHERE sync_state = 'sync' AND state = 'streaming'"
		return pool.QueryRow(ctx, query).Scan(&synchronous) == nil
	})
	return primary, err
}
