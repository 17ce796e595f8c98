package loads

import (
	"fmt"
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
	if w.Route() == history.Gateway { // on the way to a node, the packets of two connections may overtake each other
		w.run.newWorker(w.load, w.number+2*Clients, clients.Timeout).start(&w.run.workers, func(w *worker) {
			for w.rests(500) {
				w.do(history.Op{Kind: "await", Value: w.newValue()}, func(op *history.Op) error {
					if err := w.awaitResult(op); err != nil {
						return fmt.Errorf("%w: %v", history.ErrGaveUp, err)
					}
					return nil
				})
			}
		})
	}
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

// awaitResult subscribes twice without waiting for the replies, and publishes on another connection. When the subscriptions are
// confirmed, it publishes a 0. op.Seen gets the first message that arrives.
func (w *worker) awaitResult(op *history.Op) error {
	listener, channel := w.twin(clients.Timeout).redis(), fmt.Sprint("result:", op.Value)
	defer listener.Close()
	if _, err := listener.Read("PING"); err != nil {
		return err
	}
	w.rests(300)
	listener.Send("SUBSCRIBE", channel+":other")
	listener.Send("SUBSCRIBE", channel)
	time.Sleep(50 * time.Millisecond)
	_, err := w.redis().Write("PUBLISH", channel, op.Value)
	for i := 0; i < 2 && err == nil; i++ {
		_, err = listener.Receive(clients.Timeout)
	}
	if err == nil {
		_, err = w.redis().Write("PUBLISH", channel, 0)
	}
	if err != nil {
		return err
	}
	message, err := redis.Values(listener.Receive(clients.Timeout))
	if err == nil {
		op.Seen, err = redis.Int(message[2], nil)
	}
	return err
}

func (l *messages) finish(w *worker) error {
	l.last.Store(int64(w.newValue()))
	w.publish("all", int(l.last.Load()))
	l.subscribers.Wait()
	return nil
}
