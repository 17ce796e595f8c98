// go-redis with its default settings; a third argument is the number of MaxRetries.
package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"

	"applications/protocol"

	"github.com/redis/go-redis/v9"
)

func read(ctx context.Context, client redis.UniversalClient, key string) (string, error) {
	role, err := client.Do(ctx, "role").Slice()
	if err != nil {
		return "", err
	}
	value, err := client.Get(ctx, key).Result()
	return fmt.Sprintf("%s %s", value, role[0]), err
}

func multi(ctx context.Context, client redis.UniversalClient, first, second string) (string, error) {
	var a, b *redis.IntCmd
	_, err := client.TxPipelined(ctx, func(pipe redis.Pipeliner) error {
		a, b = pipe.Incr(ctx, first), pipe.Incr(ctx, second)
		return nil
	})
	return fmt.Sprint(a.Val(), b.Val()), err
}

func script(ctx context.Context, client redis.UniversalClient, path, key, token string) (string, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return "", err
	}
	answer, err := redis.NewScript(string(text)).Run(ctx, client, []string{key}, token).Int()
	return strconv.Itoa(answer), err
}

// unlessEmpty drops the error that stands for an empty queue.
func unlessEmpty(err error) error {
	if errors.Is(err, redis.Nil) {
		return nil
	}
	return err
}

// secure encrypts the connections, and logs in.
func secure(options *redis.UniversalOptions) {
	authority, err := os.ReadFile(os.Getenv("TEST_CA"))
	if err != nil {
		panic(err)
	}
	trusted := x509.NewCertPool()
	trusted.AppendCertsFromPEM(authority)
	options.TLSConfig = &tls.Config{RootCAs: trusted}
	options.Username, options.Password = os.Getenv("TEST_USER"), os.Getenv("TEST_PASSWORD")
}

func main() {
	options := &redis.UniversalOptions{Addrs: []string{protocol.Address()}}
	if nodes := os.Getenv("TEST_NODES"); nodes != "" { // several: a cluster
		options.Addrs = strings.Split(nodes, ",")
	}
	if sentinels := os.Getenv("TEST_SENTINELS"); sentinels != "" {
		options.Addrs, options.MasterName = strings.Split(sentinels, ","), "mymaster"
		options.ReadOnly = os.Getenv("TEST_REPLICA") != ""
		options.SentinelPassword = os.Getenv("TEST_SENTINEL_PASSWORD")
	}
	if os.Getenv("TEST_CA") != "" {
		secure(options)
	}
	if len(os.Args) > 3 {
		options.MaxRetries, _ = strconv.Atoi(os.Args[3])
	}
	client, ctx := redis.NewUniversalClient(options), context.Background()
	protocol.Serve(func(operation string, words []string) (string, error) {
		switch operation {
		case "incr":
			answer, err := client.Incr(ctx, words[0]).Result()
			return strconv.FormatInt(answer, 10), err
		case "read":
			return read(ctx, client, words[0])
		case "set":
			return client.Set(ctx, words[0], words[1], 0).Result()
		case "pop":
			job, err := client.RPop(ctx, words[0]).Result()
			return job, unlessEmpty(err)
		case "wait":
			reply, err := client.BRPop(ctx, time.Second, words[0]).Result()
			if err != nil {
				return "", unlessEmpty(err)
			}
			return reply[1], nil
		case "multi":
			return multi(ctx, client, words[0], words[1])
		default:
			return script(ctx, client, words[0], words[1], words[2])
		}
	})
}
