// With the argument "work" this is a worker of asynq; else it pushes jobs.
package main

import (
	"bufio"
	"context"
	"fmt"
	"log"
	"net"
	"os"
	"strings"
	"time"

	"github.com/hibiken/asynq"
)

func run(_ context.Context, task *asynq.Task) error {
	desk, err := net.Dial("unix", os.Getenv("TEST_DESK"))
	if err != nil {
		return err
	}
	defer desk.Close()
	fmt.Fprintf(desk, "%s\n", task.Payload())
	_, err = desk.Read(make([]byte, 1))
	return err
}

func main() {
	server := asynq.RedisClientOpt{Addr: "127.0.0.1:" + os.Getenv("TEST_PORT")}
	if os.Args[1] == "work" {
		var config asynq.Config
		if os.Getenv("TEST_DEFAULTS") == "" {
			config.Concurrency = 4
			config.RetryDelayFunc = func(int, error, *asynq.Task) time.Duration { return time.Second }
		}
		log.Fatal(asynq.NewServer(server, config).Run(asynq.HandlerFunc(run)))
	}
	client := asynq.NewClient(server)
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		if _, err := client.Enqueue(asynq.NewTask("run", []byte(strings.Fields(lines.Text())[1]))); err != nil {
			fmt.Println("error", err)
		} else {
			fmt.Println("ok")
		}
	}
}
