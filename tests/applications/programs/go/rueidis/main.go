// rueidis with its defaults. Each line names a key; the answer is its value, through the cache.
package main

import (
	"bufio"
	"context"
	"fmt"
	"log"
	"os"
	"time"

	"github.com/redis/rueidis"
)

func main() {
	client, err := rueidis.NewClient(rueidis.ClientOption{InitAddress: []string{os.Args[1] + ":" + os.Args[2]}})
	if err != nil {
		log.Fatal(err)
	}
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		ctx, cancel := context.WithTimeout(context.Background(), 3*time.Second)
		value, err := client.DoCache(ctx, client.B().Get().Key(lines.Text()).Cache(), time.Hour).ToString()
		cancel()
		if err != nil && !rueidis.IsRedisNil(err) {
			fmt.Println("error", err)
		} else {
			fmt.Println("ok", value)
		}
	}
}
