// Shop demonstrates the outbox: each order and the run that ships it are written in
// one transaction.
package main

import (
	"context"
	"database/sql"
	"errors"
	"flag"
	"fmt"
	"log"
	"os"
	"os/signal"
	"path/filepath"
	"time"

	_ "modernc.org/sqlite"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/outbox"
)

type Order struct {
	ID   int64
	Item string
}

var (
	Box  = outbox.New(outbox.SQLite, outbox.Edition(2027)) // or Postgres, or MySQL
	Ship = scheduler.NewTask[Order, string]("ship", scheduler.Timeout(time.Minute))
)

func buy(ctx context.Context, db *sql.DB, item string, pays bool) (id scheduler.RunID, err error) {
	tx, err := db.BeginTx(ctx, nil)
	if err != nil {
		return id, err
	}
	defer tx.Rollback()

	row, err := tx.ExecContext(ctx, "INSERT INTO orders (item) VALUES (?)", item)
	if err != nil {
		return id, err
	}
	number, err := row.LastInsertId()
	if err != nil {
		return id, err
	}
	if id, err = Box.Enqueue(ctx, tx, Ship.With(Order{number, item})); err != nil {
		return id, err
	}

	if !pays {
		return id, errors.New("card declined") // the order is rolled back, and so is the run
	}
	if err := tx.Commit(); err != nil {
		return id, err
	}
	Box.Wake() // optional: skips the polling delay
	return id, nil
}

// reserveStock decrements the stock exactly once per order.
func reserveStock(ctx context.Context, db *sql.DB, o Order) (string, error) {
	return outbox.Once(ctx, Box, db, "take", func(ctx context.Context, tx *sql.Tx) (string, error) {
		_, err := tx.ExecContext(ctx, "UPDATE stock SET left = left - 1 WHERE item = ?", o.Item)
		return fmt.Sprintf("order %d: a %s is on its way", o.ID, o.Item), err
	})
}

func ship(db *sql.DB, shipped chan<- string) func(context.Context, Order) (string, error) {
	return func(ctx context.Context, o Order) (string, error) {
		text, err := reserveStock(ctx, db, o)
		if err != nil {
			return "", err
		}
		select {
		case shipped <- text:
		case <-ctx.Done():
		}
		return text, nil
	}
}

func run(ctx context.Context, dir string, once bool) error {
	db, err := sql.Open("sqlite", "file:"+filepath.Join(dir, "shop.db")+"?_pragma=busy_timeout(10000)&_pragma=journal_mode(wal)&_txlock=immediate")
	if err != nil {
		return err
	}
	defer db.Close()
	tables := `CREATE TABLE IF NOT EXISTS orders (id integer PRIMARY KEY, item text);
		CREATE TABLE IF NOT EXISTS stock (item text PRIMARY KEY, left integer);
		INSERT OR IGNORE INTO stock VALUES ('lamp', 100)`
	if _, err := db.ExecContext(ctx, tables); err != nil {
		return err
	}
	if err := Box.Migrate(ctx, db); err != nil {
		return err
	}

	shipped := make(chan string)
	s, err := scheduler.New(
		scheduler.WithEdition(2027),
		scheduler.WithDataDir(filepath.Join(dir, "runs")),
		scheduler.WithHandler(Ship, ship(db, shipped)),
		scheduler.WithBackground(func(ctx context.Context, s *scheduler.Scheduler) error { return Box.Relay(ctx, db, s) }),
	)
	if err != nil {
		return err
	}
	if err := s.Start(ctx); err != nil {
		return err
	}
	placeOrders(ctx, db, shipped, once)

	shutdownCtx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 10*time.Second)
	defer cancel()
	return s.Shutdown(shutdownCtx)
}

// placeOrders places orders in a loop. Every other payment fails and is rolled back.
func placeOrders(ctx context.Context, db *sql.DB, shipped <-chan string, once bool) {
	for pays := true; ctx.Err() == nil; pays = !pays {
		if _, err := buy(ctx, db, "lamp", pays); err != nil {
			fmt.Println("no order:", err)
			if once {
				break
			}
			continue
		}
		select {
		case text := <-shipped:
			fmt.Println(text)
		case <-ctx.Done():
			return
		}
		if !once {
			time.Sleep(time.Second)
		}
	}
}

func main() {
	once := flag.Bool("once", false, "take two orders and exit")
	dir := flag.String("dir", "", "data directory (default: temporary)")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()

	dataDir := *dir
	if dataDir == "" {
		var err error
		if dataDir, err = os.MkdirTemp("", "shop"); err != nil {
			log.Fatal(err)
		}
	}
	err := run(ctx, dataDir, *once)
	if *dir == "" {
		os.RemoveAll(dataDir)
	}
	if err != nil && ctx.Err() == nil {
		log.Fatal(err)
	}
}
