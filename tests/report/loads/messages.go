package loads

import (
	"math/rand"
	"sync"
	"sync/atomic"
	"time"

	"github.com/gomodule/redigo/redis"

	"report/clients"
	"report/history"
)

// messages has a publisher and a subscriber for each client. One channel is for all. Another one is only for those who
// connect in the same way, because kvd has shorter paths for that.
type messages struct {
	needsNoData
	subscribers sync.WaitGroup
	last        atomic.Int64 // the message that ends the subscribers
}

func (w *worker) publish(channel string, value int) {
	w.do(history.Op{Kind: "publish", Key: channel, Value: value}, func(*history.Op) error {
		_, err := w.redis().Write("PUBLISH", channel, value)
		return err
	})
}

func (l *messages) work(w *worker) {
	w.twin(clients.Timeout).start(&l.subscribers, func(w *worker) {
		for w.rests(50) {
			l.subscribe(w)
		}
	})
	for w.rests(200) {
		w.publish([]string{"all", w.Route()}[rand.Intn(2)], w.newValue())
	}
}

// subscribe records one operation with all that a connection has received. Losing the connection is no error.
func (l *messages) subscribe(w *worker) {
	defer w.Close()
	if _, err := w.redis().Read("SUBSCRIBE", "all", w.Route()); err != nil {
		return
	}
	if _, err := w.redis().Receive(clients.Timeout); err != nil {
		return
	}
	w.do(history.Op{Kind: "listen"}, func(op *history.Op) error {
		for {
			message, err := redis.Values(w.redis().Receive(20 * time.Second))
			if err != nil {
				op.Error = err.Error()
				return nil
			}
			value, _ := redis.Int(message[2], nil)
			if op.List = append(op.List, value); int64(value) == l.last.Load() {
				return nil
			}
		}
	})
}

func (l *messages) finish(w *worker) error {
	l.last.Store(int64(w.newValue()))
	w.publish("all", int(l.last.Load()))
	l.subscribers.Wait()
	return nil
}
