package scheduler_test

import (
	"context"
	"crypto/aes"
	"crypto/cipher"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"time"

	"github.com/escapement-go/scheduler"
)

// Customers is a codec with one encryption key per customer, selected by
// [scheduler.Meta]. Deleting a key erases that customer's data, even in backups.
type Customers struct{ keys sync.Map } // customer name to cipher.AEAD

func (c *Customers) Add(customer string) {
	key := make([]byte, 32)
	rand.Read(key)
	block, _ := aes.NewCipher(key)
	aead, _ := cipher.NewGCMWithRandomNonce(block)
	c.keys.Store(customer, aead)
}

func (c *Customers) Forget(customer string) { c.keys.Delete(customer) }

func (c *Customers) Encode(_ context.Context, r scheduler.Run, plain []byte) ([]byte, error) {
	customer := r.Meta["customer"]
	key, ok := c.keys.Load(customer)
	if !ok { // retrying would repeat the work and fail to encode the result again
		return nil, scheduler.Permanent(fmt.Errorf("customer %q has no key", customer))
	}
	return key.(cipher.AEAD).Seal([]byte(customer+"\n"), nil, plain, nil), nil
}

func (c *Customers) Decode(_ context.Context, _ scheduler.Run, data []byte) ([]byte, error) {
	customer, secret, _ := strings.Cut(string(data), "\n")
	key, ok := c.keys.Load(customer)
	if !ok {
		return nil, scheduler.Permanent(fmt.Errorf("key for customer %q was deleted", customer))
	}
	return key.(cipher.AEAD).Open(nil, nil, []byte(secret), nil)
}

func ExampleWithCodec() {
	Pay := scheduler.NewTask[int, string]("pay", scheduler.Timeout(time.Minute))
	customers := new(Customers)
	customers.Add("ann")
	customers.Add("bob")
	s, err := scheduler.New(
		scheduler.WithEdition(2027),
		scheduler.WithoutDataDir(),
		scheduler.WithCodec(customers),
		scheduler.WithHandler(Pay, func(_ context.Context, salary int) (string, error) { return fmt.Sprint("paid ", salary), nil }),
		scheduler.WithLogger(slog.New(slog.DiscardHandler)), // a run will fail
	)
	if err != nil {
		panic(err)
	}
	ctx := context.Background()
	if err := s.Start(ctx); err != nil {
		panic(err)
	}
	defer s.Shutdown(ctx)

	ann, err := Pay.Enqueue(ctx, s, 5000, scheduler.Meta("customer", "ann"))
	if err != nil {
		panic(err)
	}
	fmt.Println(ann.Wait(ctx))
	run, err := s.Get(ctx, ann.ID())
	fmt.Println(strings.Contains(string(run.Input), "5000"), err)

	if err := s.PauseQueue(ctx, scheduler.DefaultQueue); err != nil {
		panic(err)
	}
	bob, err := Pay.Enqueue(ctx, s, 6000, scheduler.Meta("customer", "bob"))
	if err != nil {
		panic(err)
	}
	customers.Forget("bob")
	if err := s.ResumeQueue(ctx, scheduler.DefaultQueue); err != nil {
		panic(err)
	}
	_, err = bob.Wait(ctx)
	failed, _ := errors.AsType[*scheduler.RunError](err)
	fmt.Println(failed.Err)

	// Output:
	// paid 5000 <nil>
	// false <nil>
	// decode input: codec: key for customer "bob" was deleted
}
