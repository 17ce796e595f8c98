package loads

import (
	"fmt"
	"math/rand"

	"github.com/gomodule/redigo/redis"

	"report/clients"
	"report/history"
)

// groups has a stream with one consumer group. Each client adds entries, takes some, and acknowledges most of them.
type groups struct{}

func (groups) prepare(w *worker) error {
	_, err := w.redis().Pipeline(true, clients.Command{"DEL", "orders"}, clients.Command{"XGROUP", "CREATE", "orders", "group", 0, "MKSTREAM"})
	return err
}

// readGroup reads entries that are new (">") or pending ("0").
func (w *worker) readGroup(consumer, from string, options ...any) (ids []any, values []int, err error) {
	reply, err := w.redis().Write(redis.Args{"XREADGROUP", "GROUP", "group", consumer}.Add(options...).Add("STREAMS", "orders", from)...)
	if reply == nil {
		return nil, nil, err
	}
	second := func(pair any) any { return pair.([]any)[1] }
	for _, entry := range second(reply.([]any)[0]).([]any) {
		value, err := redis.Int(second(second(entry)), nil)
		if err != nil {
			return nil, nil, err
		}
		ids, values = append(ids, entry.([]any)[0]), append(values, value)
	}
	return ids, values, nil
}

func (groups) work(w *worker) {
	for w.rests(150) {
		if rand.Intn(100) < 45 {
			w.do(history.Op{Kind: "add", Value: w.newValue()}, func(op *history.Op) error {
				_, err := w.redis().Write("XADD", "orders", "*", "n", op.Value)
				return err
			})
			continue
		}
		var ids []any
		taken := w.do(history.Op{Kind: "take", Key: fmt.Sprint("consumer:", w.number)}, func(op *history.Op) (err error) {
			ids, op.List, err = w.readGroup(op.Key, ">", "COUNT", 1, "BLOCK", 300)
			return err
		})
		if len(ids) > 0 && rand.Intn(10) > 0 {
			w.do(history.Op{Kind: "ack", Value: taken.List[0]}, func(op *history.Op) (err error) {
				op.Seen, err = redis.Int(w.redis().Write("XACK", "orders", "group", ids[0]))
				return err
			})
		}
	}
}

// finish gives all new entries to the consumer "rest", and reads what is pending for each consumer.
func (groups) finish(w *worker) error {
	return w.final(append(numbered("consumer:", Clients), "rest"), func(op *history.Op) (err error) {
		if _, _, err = w.readGroup("rest", ">"); err == nil {
			_, op.List, err = w.readGroup(op.Key, "0")
		}
		return err
	})
}
