// redsync's lock, on one server.
package main

import (
	"errors"
	"time"

	"applications/protocol"

	"github.com/go-redsync/redsync/v4"
	"github.com/go-redsync/redsync/v4/redis/goredis/v9"
	"github.com/redis/go-redis/v9"
)

func main() {
	client := redis.NewClient(&redis.Options{Addr: protocol.Address()})
	mutex := redsync.New(goredis.NewPool(client)).NewMutex("redsync", redsync.WithExpiry(5*time.Second))
	protocol.Serve(func(operation string, _ []string) (string, error) {
		if operation == "unlock" {
			_, err := mutex.Unlock()
			return "", err
		}
		err := mutex.Lock()
		if _, ok := errors.AsType[*redsync.ErrTaken](err); ok {
			return "0", nil
		}
		return "1", err
	})
}
