// Package clients speaks to the systems under test. No client repeats a request by itself.
package clients

import (
	"fmt"
	"time"

	"report/history"
)

// Timeout is how long a client waits for a reply, unless it is behind a gateway.
const Timeout = 2500 * time.Millisecond

const connectTimeout = 500 * time.Millisecond

// Client has the operations that all systems have. It is for one goroutine.
type Client interface {
	Route() string
	Connection() int
	Close()

	Get(key string) (int, error)
	Set(key, value string) error
	CompareAndSet(key string, expected, value int) (seen int, err error)
	// Transact fills in what the steps read.
	Transact(steps []history.Step) error
	Balances(accounts []string) ([]int, error)
	// Transfer does nothing if the amount is not there.
	Transfer(from, to string, amount int) error
	// Lock and Unlock return who held the lock before.
	Lock(key string, token int, duration time.Duration) (holder int, err error)
	Unlock(key string, token int) (holder int, err error)
}

func notDone(reason any) error { return fmt.Errorf("%w: %v", history.ErrNotDone, reason) }

var errConflict = notDone("another client changed the keys")

func listKey(step history.Step) string { return fmt.Sprint("list:", step.Key) }
